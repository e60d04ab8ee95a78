"""Counts what a client sends when it has more work than the cluster can do."""

import asyncio
import json
import time
from collections.abc import Callable
from dataclasses import dataclass
from types import SimpleNamespace
from typing import Any

import pytest

from ballast import AsyncBallast, UnavailableError, UnknownOutcomeError, _backlog, _batch
from ballast._members import Members
from ballast._request import Reply, Request

URL = "http://127.0.0.1:1"


@dataclass
class Sent:
    """A request that waits until the test answers it."""

    paths: list[str]
    reply: asyncio.Future[Reply]
    overtake: Callable[[], None]

    def answer(self, status: int = 200, code: str = "") -> None:
        body = {"operation": "x", "code": code, "detail": code}
        answers = [{"status": status, "body": body, "replayed": False}] * len(self.paths)
        self.reply.set_result(Reply(status, body | {"answers": answers}))


@pytest.fixture
def sent(monkeypatch: pytest.MonkeyPatch) -> list[Sent]:
    requests: list[Sent] = []

    async def send(_: Members, request: Request, on_overtaken: Callable[[], None] = lambda: None) -> Reply:
        items = json.loads(request.body)["requests"] if request.path == "/v1/batch" else [{"path": request.path}]
        requests.append(Sent([item["path"] for item in items], asyncio.Future(), on_overtaken))
        return await requests[-1].reply

    monkeypatch.setattr(Members, "send", send)
    return requests


async def settle() -> None:
    """Lets all tasks run that wait for no timer."""
    for _ in range(20):
        await asyncio.sleep(0)


def test_finishing_overtakes_all_but_its_own_hold(sent: list[Sent]) -> None:
    async def run() -> None:
        client = AsyncBallast(URL)
        asyncio.gather(*(client.get_clock() for _ in range(100)), return_exceptions=True)
        asyncio.gather(*(client.create_hold("ann", "1", id=f"job-{i}") for i in range(300)), return_exceptions=True)
        asyncio.gather(client.void_hold("job-0"), client.void_hold("old"), return_exceptions=True)
        await settle()
        assert [len(request.paths) for request in sent] == [1] * 32 + [128, 128, 1]
        assert sent[-1].paths == ["/v1/holds/old/void"]
        sent[32].answer()
        await settle()
        assert sent[-1].paths == ["/v1/holds/job-0/void"]

    asyncio.run(run())


def test_a_group_keeps_its_place_between_holds_and_their_changes(sent: list[Sent]) -> None:
    async def run() -> None:
        client = AsyncBallast(URL)
        hold = {"hold": {"account": "ann", "amount": "1"}}
        group: list[Any] = [hold, hold, {"void_hold": {"hold": "first"}}, {"extend_hold": {"hold": "job"}}]
        asyncio.gather(
            client.create_hold("ann", "1", id="first"),
            client.submit_group(group, id="job"),
            client.void_hold("job"),
            client.create_charge("ann", "1", hold="job/2"),
            return_exceptions=True,
        )
        for paths in ["/v1/holds"], ["/v1/groups"], ["/v1/holds/job/void", "/v1/charges"]:
            await settle()
            assert [request.paths[0] for request in sent] == paths
            sent.pop().answer()

    asyncio.run(run())


def test_waiting_charges_halve_the_batches_of_new_work(sent: list[Sent]) -> None:
    async def run() -> None:
        client = AsyncBallast(URL)
        for method in client.create_charge, client.create_hold:
            asyncio.gather(*(method("ann", "1") for _ in range(600)), return_exceptions=True)
        await settle()
        assert [len(request.paths) for request in sent] == [128, 128, 64, 64]

    asyncio.run(run())


@pytest.mark.parametrize(("react", "count"), [(lambda r: r.overtake(), 8), (lambda r: r.answer(429, "busy"), 2)])
def test_a_slow_or_busy_member_does_not_get_the_backlog(
    sent: list[Sent], monkeypatch: pytest.MonkeyPatch, react: Callable[[Sent], None], count: int
) -> None:
    async def run() -> None:
        client = AsyncBallast(URL)
        asyncio.gather(*(client.debit("ann", "1") for _ in range(1500)), return_exceptions=True)
        await settle()
        for request in sent:
            react(request)
            await settle()
            assert len(sent) <= count
        assert len(sent) == count

    monkeypatch.setattr(_batch, "BUSY_PAUSE", 60)
    asyncio.run(run())


def test_a_cancelled_read_passes_on_its_slot(sent: list[Sent]) -> None:
    async def run() -> None:
        client = AsyncBallast(URL)
        reads = [asyncio.create_task(client.get_clock()) for _ in range(35)]
        await settle()
        reads[0].cancel()
        await asyncio.sleep(0)
        reads[32].cancel()  # it has the slot, but has not run yet
        await settle()
        assert len(sent) == 33

    asyncio.run(run())


def test_a_shed_call_is_not_done_only_if_no_try_was_sent(sent: list[Sent], monkeypatch: pytest.MonkeyPatch) -> None:
    async def run() -> None:
        client = AsyncBallast(URL)
        calls = [asyncio.create_task(client.debit("ann", "1")) for _ in range(400)]
        await settle()
        sent[0].answer(504, "outcome_unknown")
        await settle()
        clock = time.monotonic
        monkeypatch.setattr(time, "monotonic", lambda: clock() + 30)
        errors = await asyncio.wait_for(asyncio.gather(*calls[:128], *calls[384:], return_exceptions=True), 30)
        assert list(map(type, errors)) == [UnknownOutcomeError] * 128 + [UnavailableError] * 16
        assert len(sent) == 3

    asyncio.run(run())


@pytest.mark.parametrize(
    ("calls", "seconds", "next_call"),
    [(280, range(1, 27), 260), (80, range(20, 27), 70), (400, range(1, 5), 40), (400, range(1, 6), 389)],
    ids=["a burst that fits", "a stall", "too early", "an overload"],
)
def test_the_newest_goes_first_only_if_the_backlog_does_not_fit(
    monkeypatch: pytest.MonkeyPatch, calls: int, seconds: range, next_call: int
) -> None:
    async def run() -> None:
        backlog = _backlog.Backlog(0)
        for i in range(calls):
            backlog.add(Request("GET", str(i), b"", deadline=30, try_timeout=4))
        for clock.now in seconds:
            backlog.note_replies([Reply(200, {})] * 10)
            backlog._review()
            backlog.take(10, 1000)
        assert backlog.take(1)[0].request.path == str(next_call)

    clock: SimpleNamespace = SimpleNamespace(now=0, monotonic=lambda: clock.now)
    monkeypatch.setattr(_backlog, "time", clock)
    asyncio.run(run())
