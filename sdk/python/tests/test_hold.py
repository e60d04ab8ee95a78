"""The block that holds money."""

import asyncio
import gc
import itertools
import threading
from collections.abc import Generator
from datetime import timedelta
from decimal import Decimal
from typing import Any

import anyio
import pytest
from conftest import Answer, Proxy, Seen, lose_answer, problem, until

import ballast
from ballast import AsyncBallast, Ballast
from ballast.testing import Cluster


def test_a_capture_releases_the_rest(client: Ballast, alice: str) -> None:
    with client.hold(alice, "1.00") as hold:
        assert client.get_account(alice).available == 9
        assert hold.capture(Decimal("0.40")).available == Decimal("9.60")
    with client.hold(alice, "1.00") as hold:
        assert hold.capture().available == Decimal("8.60")


def test_without_a_capture_nothing_is_charged(client: Ballast, alice: str) -> None:
    with pytest.raises(ZeroDivisionError), client.hold(alice, "1.00") as failed:
        failed.capture(Decimal(1 // 0))
    with client.hold(alice, "1.00") as forgotten:
        pass
    with client.hold(alice, "1.00") as free:
        free.capture(Decimal("0.00"))
    with pytest.raises(TypeError), client.hold(alice, "1.00") as slip:
        slip.capture(None)  # type: ignore[arg-type]
    assert {client.get_hold(hold.id).state for hold in (failed, forgotten, free, slip)} == {"voided"}
    assert client.get_account(alice).available == 10


def test_it_is_extended_while_the_block_blocks(client: Ballast, alice: str) -> None:
    with client.hold(alice, "1.00", timeout="90ms"):
        extensions = (
            entry for part in client.watch(accounts=[alice], kinds=["hold_extended"]) for entry in part.entries
        )
        assert next(extensions).sequence < next(extensions).sequence


def test_a_failed_void_does_not_hide_the_blocks_error(
    proxy: Proxy, alice: str, caplog: pytest.LogCaptureFixture
) -> None:
    with pytest.raises(KeyError), Ballast(proxy.url).hold(alice, "1.00"):
        proxy.then = lambda _: problem(401, "unauthenticated")
        raise KeyError
    assert "could not be voided" in caplog.text


def test_an_unknown_capture_is_not_voided_and_keeps_its_id(proxy: Proxy, alice: str) -> None:
    with pytest.raises(ballast.UnknownOutcomeError), Ballast(proxy.url).hold(alice, "1.00") as hold:
        proxy.script = [lose_answer, lambda _: problem(401, "unauthenticated")]
        hold.capture("0.40")
    assert not any(request.path.endswith("/void") for request in proxy.seen)
    applied = hold.capture("0.40")
    assert (applied.replayed, applied.available) == (True, Decimal("9.60"))


def test_a_cancelled_task_voids_its_hold(cluster: Cluster, alice: str) -> None:
    async def cancel_work() -> str:
        async with AsyncBallast(cluster.url) as client:
            working = asyncio.Event()

            async def work() -> None:
                async with client.hold(alice, "1.00", id=alice):
                    working.set()
                    await asyncio.Future()

            task = asyncio.create_task(work())
            await working.wait()
            task.cancel()
            await asyncio.wait([task])
            return (await client.get_hold(alice)).state

    assert asyncio.run(cancel_work()) == "voided"


def test_a_capture_that_still_runs_is_not_overtaken_by_the_void(proxy: Proxy, client: Ballast, alice: str) -> None:
    async def cancel_while_capturing() -> None:
        async with AsyncBallast(proxy.url) as through:
            with pytest.raises(asyncio.CancelledError):
                async with through.hold(alice, "1.00") as hold:
                    proxy.script = [lambda _: problem(503, "unavailable")]
                    capture = asyncio.create_task(hold.capture("0.40"))  # as asyncio.shield does
                    raise asyncio.CancelledError
            await capture

    asyncio.run(cancel_while_capturing())
    assert client.get_account(alice).available == Decimal("9.60")


def test_a_capture_stays_unknown_until_it_is_answered(proxy: Proxy, client: Ballast, alice: str) -> None:
    with Ballast(proxy.url).hold(alice, "1.00") as hold:
        proxy.script = [lose_answer, *[lambda _: problem(401, "unauthenticated")] * 2]
        for _ in range(2):
            with pytest.raises(ballast.UnknownOutcomeError):
                hold.capture("1.20")
        with pytest.raises(ballast.ExceedsHoldError):
            hold.capture("1.20")
        assert hold.capture("1.20", overrun=True).available == Decimal("8.80")


def test_an_extension_that_hangs_does_not_delay_the_next(proxy: Proxy, alice: str) -> None:
    extended = threading.Event()

    def fail_the_first(request: Seen) -> Answer:
        if request.headers == proxy.seen[1].headers:
            return problem(503, "unavailable")
        extended.set()
        return request.forward()

    with Ballast(proxy.url, timeout=600).hold(alice, "1.00", timeout="300ms"):
        proxy.then = fail_the_first
        assert extended.wait(20)


@pytest.mark.parametrize("timeout", ["0s", timedelta(0), "-1m"])
def test_a_timeout_must_be_positive(client: Ballast, alice: str, timeout: Any) -> None:
    with pytest.raises(ValueError, match="timeout"):
        client.hold(alice, "1.00", timeout=timeout)


def test_a_hold_whose_block_never_ends_is_not_extended_for_ever(client: Ballast, alice: str) -> None:
    client.hold(alice, "1.00", timeout="90ms").__enter__()  # as if Ctrl-C came just before the block
    parts = client.watch(accounts=[alice], kinds=["hold_extended", "hold_voided"])
    kinds = (entry.kind for part in parts for entry in part.entries)
    assert "hold_voided" in itertools.islice(kinds, 100)


def test_a_capture_is_sent_although_every_await_is_cancelled(cluster: Cluster, client: Ballast, alice: str) -> None:
    async def lose_the_reader() -> None:
        async with AsyncBallast(cluster.url) as streaming:
            with anyio.CancelScope() as scope:  # as Starlette ends a response
                async with streaming.hold(alice, "1.00") as hold:
                    try:
                        scope.cancel()
                        await asyncio.Future()
                    finally:
                        await hold.capture("0.40")
            assert scope.cancelled_caught
            assert client.get_account(alice).available == Decimal("9.60")  # the block has waited

    asyncio.run(lose_the_reader())


def test_a_capture_is_sent_although_its_task_never_begins(cluster: Cluster, client: Ballast, alice: str) -> None:
    async def cancel_at_once() -> None:
        async with AsyncBallast(cluster.url) as streaming, streaming.hold(alice, "1.00") as hold:
            asyncio.create_task(hold.capture("0.40")).cancel()

    asyncio.run(cancel_at_once())
    assert client.get_account(alice).available == Decimal("9.60")


def test_a_hold_whose_caller_is_cancelled_meanwhile_is_voided(proxy: Proxy, client: Ballast, alice: str) -> None:
    async def cancel_while_holding() -> None:
        async with AsyncBallast(proxy.url) as through:
            task, loop = asyncio.create_task(through.hold(alice, "1.00").__aenter__()), asyncio.get_running_loop()

            def forward_and_cancel(request: Seen) -> Answer:
                answer = request.forward()
                loop.call_soon_threadsafe(task.cancel)
                return answer

            proxy.script = [forward_and_cancel]
            await asyncio.wait([task])

    asyncio.run(cancel_while_holding())
    assert [entry.kind for entry in client.get_statement(alice)][:2] == ["hold_voided", "hold_created"]


def test_an_abandoned_async_block_is_not_extended_for_ever(cluster: Cluster, client: Ballast, alice: str) -> None:
    async def abandon() -> None:
        async with AsyncBallast(cluster.url) as streaming:
            await streaming.hold(alice, "1.00", timeout="90ms").__aenter__()
            gc.collect()
            await asyncio.to_thread(until, lambda: client.get_account(alice).held == 0)

    asyncio.run(abandon())


def test_a_hold_that_was_made_is_never_reported_as_not_done(proxy: Proxy, alice: str) -> None:
    proxy.script = [lose_answer, lambda request: request.forward(), lambda _: problem(401, "unauthenticated")]
    with pytest.raises(ballast.UnknownOutcomeError) as caught, Ballast(proxy.url).hold(alice, "4.00"):
        pytest.fail("the hold may have ended")
    with Ballast(proxy.url).hold(alice, "4.00", id=caught.value.id or "") as hold:
        assert hold.capture("1.00").available == 9


def test_a_generator_that_is_closed_does_not_wait_for_its_void(proxy: Proxy, client: Ballast, alice: str) -> None:
    def words() -> Generator[str, None, None]:
        with Ballast(proxy.url).hold(alice, "1.00"):
            yield "a word"

    closed, stream = threading.Event(), words()
    next(stream)
    proxy.then = lambda request: request.forward() if closed.wait(20) else None
    del stream
    assert client.get_account(alice).held == 1
    closed.set()
    until(lambda: client.get_account(alice).held == 0)


def test_a_generator_that_is_left_in_a_cycle_is_not_extended_for_ever(client: Ballast, alice: str) -> None:
    def words() -> Generator[str, None, None]:
        with client.hold(alice, "1.00", timeout="90ms"):
            yield "a word"

    cycle: list[Any] = [words()]  # as Starlette leaves a stream whose reader has left
    cycle.append(cycle)
    next(cycle[0])
    thresholds = gc.get_threshold()
    gc.set_threshold(10**9)  # as in a quiet process
    try:
        del cycle
        until(lambda: client.get_account(alice).held == 0)
    finally:
        gc.set_threshold(*thresholds)
