"""A charge goes on after its caller was interrupted or cancelled, wherever that happens."""

import _thread
import asyncio
import signal
import threading
from collections.abc import Callable, Iterator
from decimal import Decimal
from pathlib import Path

import pytest
from conftest import Answer, Proxy, Seen, until

from ballast import AsyncBallast, Ballast, Charge, UnknownOutcomeError, _directory, _loop
from ballast._direct import DirectConnection
from ballast.testing import Cluster


class TimeLimitError(Exception):
    """What the signal handler of a task queue raises."""


@pytest.mark.parametrize("interrupt", [TimeLimitError, SystemExit])
@pytest.mark.parametrize("bills_later", [False, True])
def test_an_interrupt_while_the_file_is_written_loses_no_charge(
    cluster: Cluster,
    alice: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    interrupt: type[BaseException],
    bills_later: bool,
) -> None:
    def interrupt_once(_: int) -> None:
        monkeypatch.undo()
        raise interrupt

    with Ballast(cluster.url, charges_dir=tmp_path, bill_later="1.00" if bills_later else None) as client:
        client._queue().outage.note(is_away=True)
        monkeypatch.setattr(_directory, "_sync", interrupt_once)
        with pytest.raises(interrupt):
            client.charge(alice, "0.40")
    assert (cluster.client.get_account(alice).posted, list(tmp_path.iterdir())) == (Decimal("9.60"), [])


@pytest.fixture
def interrupted(proxy: Proxy) -> Iterator[Callable[[Callable[[], object]], None]]:
    """Makes a call, which a signal ends while the call waits for its answer."""
    has_gone = threading.Event()

    def on_signal(*_: object) -> None:
        raise SystemExit

    def answer_late(request: Seen) -> Answer:
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGUSR1)
        has_gone.wait(30)
        return request.forward()

    def run(call: Callable[[], object]) -> None:
        proxy.script = [answer_late]
        with pytest.raises(SystemExit):
            call()
        has_gone.set()

    earlier = signal.signal(signal.SIGUSR1, on_signal)
    yield run
    signal.signal(signal.SIGUSR1, earlier)


@pytest.mark.parametrize("has_hold", [False, True])
def test_an_interrupted_caller_cannot_correct_a_wrong_cost(
    proxy: Proxy, client: Ballast, alice: str, interrupted: Callable[[Callable[[], object]], None], has_hold: bool
) -> None:
    losses: list[Charge] = []
    with Ballast(proxy.url, on_uncharged=losses.append) as service, service.hold(alice, "5.00") as hold:
        interrupted(lambda: hold.charge("4.005") if has_hold else service.charge(alice, "4.005"))
        until(lambda: not service.charge_stats().pending)
    assert client.get_account(alice).posted == 6
    assert [loss.uncharged for loss in losses] == [Decimal("0.005")]


def test_a_task_that_never_began_cannot_correct_a_wrong_cost(cluster: Cluster, alice: str) -> None:
    losses: list[Charge] = []

    async def work() -> None:
        async with AsyncBallast(cluster.url, on_uncharged=losses.append) as client, client.hold(alice, "5.00") as hold:
            asyncio.create_task(hold.charge("4.005")).cancel()

    asyncio.run(work())
    assert cluster.client.get_account(alice).posted == 6
    assert [loss.uncharged for loss in losses] == [Decimal("0.005")]


def test_a_signal_handler_gives_up_on_the_call_that_it_has_interrupted(
    proxy: Proxy, client: Ballast, alice: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def wait_with_signal(*_: object) -> None:
        watchdog.start()
        monkeypatch.setattr(_loop, "STALL_SECONDS", 1)
        with pytest.raises(UnknownOutcomeError) as raised:
            hold.charge("0.40")
        monkeypatch.undo()
        handled.append("signal handler" in str(raised.value.__cause__))

    handled: list[bool] = []
    watchdog = threading.Timer(30, _thread.interrupt_main)
    monkeypatch.setattr("ballast._watchdog.Peers.patience", lambda *_: 30)
    with Ballast(proxy.url) as service, service.hold(alice, "1.00") as hold:
        monkeypatch.setattr(DirectConnection, "wait", wait_with_signal)
        try:
            assert hold.charge("0.40").error is None
        except KeyboardInterrupt:
            pytest.fail("the handler has waited for 30 s")
        finally:
            watchdog.cancel()
    assert (handled, client.get_account(alice).available) == ([True], Decimal("9.60"))
