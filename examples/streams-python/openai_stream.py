from collections.abc import Iterator
from decimal import Decimal

import ballast
from openai import OpenAI

PRICE = Decimal("0.000015")  # for one token
openai = OpenAI()


def answer(customer: str, prompt: str) -> Iterator[str]:
    with (
        ballast.meter(customer, "0.10") as meter,
        openai.chat.completions.create(
            model="gpt-5",
            messages=[{"role": "user", "content": prompt}],
            stream=True,
            stream_options={"include_usage": True},
        ) as stream,
    ):
        tokens = 0
        for chunk in stream:
            if chunk.choices and (text := chunk.choices[0].delta.content):
                tokens += 1  # a chunk has at least one token
                meter.add(round(tokens * PRICE, 6) - meter.total)
                yield text
            if chunk.usage:
                tokens = max(tokens, chunk.usage.total_tokens)
                meter.add(round(tokens * PRICE, 6) - meter.total, overrun=True)
