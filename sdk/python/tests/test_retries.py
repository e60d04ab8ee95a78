"""What a call says of its outcome, and how calls share requests. A proxy before a real cluster makes the faults."""

import asyncio
import contextlib
import json
import socket
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import Any

import pytest
from conftest import Answer, Proxy, Seen, lose_answer, problem

import ballast
from ballast import AsyncBallast, Ballast
from ballast.testing import Cluster


@pytest.fixture
def nobody() -> Any:
    """An address that refuses connections."""
    with socket.socket() as bound:
        bound.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{bound.getsockname()[1]}"


def test_a_retry_has_the_same_id_and_goes_to_the_next_member(proxy: Proxy, nobody: str, alice: str) -> None:
    proxy.script = [lose_answer, lambda _: problem(429, "busy"), lambda _: (200, {"status": "ok"})]
    applied = Ballast([nobody, proxy.url]).debit(alice, "1.00")
    assert (applied.replayed, applied.available) == (True, 9)
    debits = [request.headers for request in proxy.seen if request.path == "/v1/debits"]
    assert debits == [{"Idempotency-Key": applied.operation}] * 4


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        (problem(400, "invalid"), ballast.InvalidRequestError),
        (problem(401, "unauthenticated"), ballast.AuthenticationError),
        (problem(403, "permission_denied"), ballast.PermissionDeniedError),
        (problem(404, "unknown_account"), ballast.UnknownAccountError),
        (problem(501, "not_implemented"), ballast.NotDoneError),
    ],
)
def test_not_done_is_unknown_after_a_lost_answer(proxy: Proxy, answer: Answer, error: type[Exception]) -> None:
    client = Ballast(proxy.url)
    proxy.script, proxy.then = (
        [lambda _: problem(429, "disk_low"), lambda _: problem(503, "unavailable")],
        lambda _: answer,
    )
    with pytest.raises(error):
        client.debit("alice", "1.00")

    proxy.script = [lambda _: None]
    with pytest.raises(ballast.UnknownOutcomeError) as second:
        client.debit("alice", "1.00", id="inv-17")
    assert second.value.id == "inv-17"
    assert isinstance(second.value.__cause__, error)


@pytest.mark.parametrize(
    "answer", [(503, "upstream reset"), (502, "<html>"), problem(503, "upstream_reset"), problem(408, "timeout")]
)
def test_a_proxys_error_does_not_mean_not_done(proxy: Proxy, client: Ballast, alice: str, answer: Answer) -> None:
    def pass_on_and_fail(request: Seen) -> Answer:
        request.forward()
        return answer

    proxy.script, proxy.then = [pass_on_and_fail], lambda _: problem(401, "unauthenticated")
    with pytest.raises(ballast.UnknownOutcomeError) as caught:
        Ballast(proxy.url).debit(alice, "1.00")
    assert caught.value.id
    applied = client.debit(alice, "1.00", id=caught.value.id)
    assert (applied.replayed, applied.available) == (True, 9)


def test_no_late_try_makes_the_outcome_unknown(proxy: Proxy, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse_just_before_the_deadline(_: Seen) -> Answer:
        monkeypatch.setattr("ballast._session.time", SimpleNamespace(monotonic=lambda: time.monotonic() + 29.1))
        return problem(503, "unavailable")

    proxy.script, proxy.then = [refuse_just_before_the_deadline], lambda _: None
    with pytest.raises(ballast.UnavailableError):
        Ballast(proxy.url, timeout=30).debit("alice", "1.00")
    assert proxy.count("/v1/debits") == 1


def test_a_refusal_settles_a_lost_answer(proxy: Proxy, alice: str) -> None:
    proxy.script = [lose_answer]
    with pytest.raises(ballast.InsufficientFundsError):
        Ballast(proxy.url).debit(alice, "11.00")


def test_a_refusal_that_is_newer_than_the_library(proxy: Proxy) -> None:
    proxy.then = lambda _: problem(422, "moon_is_full", attempt=1)
    with pytest.raises(ballast.RefusedError) as caught:
        Ballast(proxy.url).debit("alice", "1.00")
    assert caught.value.code == "moon_is_full"


def test_without_a_connection_nothing_is_done(nobody: str) -> None:
    with pytest.raises(ballast.UnavailableError):
        Ballast(nobody, timeout=0.2).debit("alice", "1.00")


def test_a_timeout_after_a_lost_answer_is_unknown(proxy: Proxy) -> None:
    proxy.script, proxy.then = [lambda _: None], lambda _: problem(503, "unavailable")
    with pytest.raises(ballast.UnknownOutcomeError):
        Ballast(proxy.url, timeout=1).debit("alice", "1.00")


def test_a_list_continues_after_an_error(proxy: Proxy, alice: str) -> None:
    proxy.script = [lambda request: request.forward(), lambda _: None, lambda _: problem(401, "unauthenticated")]
    entries = Ballast(proxy.url).get_statement(alice, page_size=1)
    assert next(entries).kind == "credit"
    with pytest.raises(ballast.AuthenticationError):
        next(entries)
    assert [entry.kind for entry in entries] == ["account_created"]


def debit_together(url: str, account: str, amounts: list[str], **options: Any) -> list[Any]:
    async def debit() -> list[Any]:
        async with AsyncBallast(url) as client:
            calls = [client.debit(account, amount, id=f"{account}/{i}", **options) for i, amount in enumerate(amounts)]
            return await asyncio.gather(*calls, return_exceptions=True)

    return asyncio.run(debit())


def test_concurrent_calls_share_a_request_and_not_its_outcome(proxy: Proxy, client: Ballast, alice: str) -> None:
    done, refused, wrong = debit_together(proxy.url, alice, ["1.00", "11.00", "one"])
    assert [request.path for request in proxy.seen] == ["/v1/batch"]
    assert (done.available, type(refused), type(wrong)) == (
        9,
        ballast.InsufficientFundsError,
        ballast.InvalidRequestError,
    )

    client.credit(alice, "5.00")
    assert [a.attempt for a in debit_together(proxy.url, alice, ["1.00", "11.00"], retry_refused=True)] == [1, 2]
    assert client.get_account(alice).available == 3


@pytest.mark.parametrize("answer", [None, (200, {"answers": []}), (200, {"status": "ok"})])
def test_a_batch_without_answers_is_repeated(proxy: Proxy, client: Ballast, alice: str, answer: Answer) -> None:
    proxy.script = [lambda request: lose_answer(request) or answer]
    assert [applied.replayed for applied in debit_together(proxy.url, alice, ["1.00"] * 3)] == [True] * 3
    assert client.get_account(alice).available == 7


def test_batches_stay_within_the_members_limits(cluster: Cluster, alice: str) -> None:
    too_long = debit_together(cluster.url, alice, ["0.01"] * 100, reference="x" * 15_000)
    assert {error.field for error in too_long} == {"reference"}
    assert min(applied.available for applied in debit_together(cluster.url, alice, ["0.01"] * 1000)) == 0


def test_a_call_that_is_cancelled_in_the_queue_is_not_sent(proxy: Proxy, alice: str) -> None:
    async def cancel_one() -> None:
        async with AsyncBallast(proxy.url) as client:
            kept, cancelled = (asyncio.create_task(client.debit(alice, amount)) for amount in ("1.00", "2.00"))
            await asyncio.sleep(0)
            cancelled.cancel()
            await kept

    asyncio.run(cancel_one())
    assert [json.loads(request.body)["amount"] for request in proxy.seen] == ["1.00"]


@pytest.mark.skipif(sys.version_info < (3, 12), reason="Eager tasks need Python 3.12.")
def test_batches_go_on_after_eager_tasks_that_never_wait(cluster: Cluster, alice: str) -> None:
    async def debit() -> Any:
        asyncio.get_running_loop().set_task_factory(getattr(asyncio, "eager_task_factory"))  # noqa: B009
        async with AsyncBallast(cluster.url, timeout=1e-9) as client:
            for _ in range(5):
                with pytest.raises(ballast.UnavailableError):
                    await asyncio.wait_for(client.debit(alice, "1.00"), 10)

    asyncio.run(debit())


def test_a_url_that_is_too_long_is_not_retried(client: Ballast) -> None:
    assert len(client.get_accounts(ids=[f"{n:050}" for n in range(295)]).unknown) == 295
    with pytest.raises(ValueError, match="URL"):
        client.get_accounts(ids=[f"{n:050}" for n in range(300)])


def test_threads_share_a_client(client: Ballast, alice: str) -> None:
    with ThreadPoolExecutor(20) as threads:
        left = {applied.available for applied in threads.map(lambda _: client.debit(alice, "0.10"), range(100))}
    assert len(left) == 100
    assert client.get_account(alice).available == 0


def test_a_kind_of_change_that_waits_does_not_delay_the_others(proxy: Proxy, alice: str) -> None:
    paid = threading.Event()

    def delay_holds(request: Seen) -> Answer:  # as a cluster does that is low on memory
        if b"/v1/holds" in request.path.encode() + request.body:
            paid.wait(20)
        return request.forward()

    async def pay() -> None:
        async with AsyncBallast(proxy.url) as client:
            holds = asyncio.gather(*(client.create_hold(alice, "1.00") for _ in range(2)))
            assert (await asyncio.create_task(client.debit(alice, "1.00"))).available == 9
            assert not holds.done()
            paid.set()
            await holds

    proxy.then = delay_holds
    asyncio.run(pay())


def test_an_answer_that_trickles_does_not_outlast_the_timeout() -> None:
    async def trickle(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n")
        with contextlib.closing(writer):
            while not writer.is_closing():
                writer.write(b" ")
                await asyncio.sleep(0.01)

    async def call() -> None:
        server = await asyncio.start_server(trickle, "127.0.0.1")
        url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        async with ballast.AsyncBallast(url, timeout=1) as client:
            with contextlib.closing(server), pytest.raises(ballast.UnavailableError):
                await asyncio.wait_for(client.get_account("alice"), 30)

    asyncio.run(call())


def test_a_call_that_meets_a_bug_is_not_repeated_and_is_no_outage(proxy: Proxy, alice: str) -> None:
    with Ballast(proxy.url) as client:
        proxy.script = [lambda _: problem(500, "internal", reason="panic")]
        with pytest.raises(ballast.NotDoneError):
            client.get_account(alice)
        proxy.script = [lambda _: problem(504, "outcome_unknown", reason="panic")]
        with pytest.raises(ballast.UnknownOutcomeError) as raised:
            client.debit(alice, "1.00")
    assert not isinstance(raised.value.__cause__, ballast.UnavailableError)


def test_a_read_that_is_too_long_is_not_repeated(proxy: Proxy, alice: str) -> None:
    proxy.script = [lambda _: problem(503, "unavailable", reason="read_too_long", detail="Ask for less.")]
    with Ballast(proxy.url) as client, pytest.raises(ballast.UnavailableError, match="Ask for less"):
        client.get_account(alice)
