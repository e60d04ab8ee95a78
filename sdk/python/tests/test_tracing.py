"""The hook around a call, with the manual's recipe for OpenTelemetry."""

import asyncio
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from conftest import Proxy, lose_answer
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

import ballast
from ballast.testing import Cluster

PAGE = Path(__file__).parents[3] / "docs/recipes/tracing.md"


def test_each_call_is_a_child_of_its_callers_span(proxy: Proxy, alice: str, monkeypatch: pytest.MonkeyPatch) -> None:
    provider, exporter = TracerProvider(), InMemorySpanExporter()
    provider.add_span_processor(SimpleSpanProcessor(exporter))
    trace.set_tracer_provider(provider)
    monkeypatch.setenv("BALLAST_URL", proxy.url)
    recipe: dict[str, Any] = {}
    exec(PAGE.read_text().split("```python\n")[1].split("```")[0], recipe)
    request = recipe["tracer"].start_as_current_span

    async def pay(client: ballast.AsyncBallast, name: str) -> None:
        with request(name):
            await client.debit(alice, "1.00")

    async def pay_together() -> None:
        async with ballast.AsyncBallast(around_call=recipe["traced"]) as client:
            await asyncio.gather(pay(client, "a"), pay(client, "b"))

    proxy.script = [lose_answer]
    asyncio.run(pay_together())
    assert {seen.path for seen in proxy.seen[:1]} == {"/v1/batch"}
    with request("c"), recipe["client"].hold(alice, "1.00") as hold:
        hold.charge("0.40")
    with request("d"), pytest.raises(ballast.InsufficientFundsError):
        recipe["client"].debit(alice, "99.00", id=alice)

    spans = exporter.get_finished_spans()
    names = {span.context.span_id: span.name for span in spans}
    assert sorted((names[span.parent.span_id], span.name, span.status.is_ok) for span in spans if span.parent) == [
        ("a", "ballast debit", True),
        ("b", "ballast debit", True),
        ("c", "ballast create_charge", True),
        ("c", "ballast create_hold", True),
        ("d", "ballast debit", False),
    ]
    assert spans[-2].attributes == {"ballast.id": alice, "ballast.account": alice}


def test_a_hook_cannot_hide_a_refusal(cluster: Cluster, alice: str) -> None:
    with pytest.raises(ballast.InsufficientFundsError):
        ballast.Ballast(cluster.url, around_call=lambda _: suppress(Exception)).debit(alice, "99.00")
