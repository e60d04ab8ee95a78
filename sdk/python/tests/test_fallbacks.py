"""What a client learns from an answer. Nothing is sent."""

import asyncio

import httpx

from ballast._members import Members
from ballast._token import Token


def test_no_url_is_learned_that_would_expose_the_token() -> None:
    own, beside = "http://127.0.0.1:7431", "http://127.0.0.1:7432/cluster/id.0"
    learned: list[str] = []

    async def learn() -> None:
        members = Members([own], learned, Token("secret", None), None, 1)
        named = {"Ballast-Other-Members": f"http://bank-2.example:7431/cluster/id.0,{beside}"}
        members.fallbacks.note(own, httpx.Response(200, headers=named))
        await members.close()

    asyncio.run(learn())
    assert learned == [beside]
