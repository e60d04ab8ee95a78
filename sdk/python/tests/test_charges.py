"""What only Python does with charges. The stories in tests/sdk have what all libraries do."""

import asyncio
import json
import os
import shutil
import socket
import subprocess
import sys
import threading
import time
from contextlib import suppress
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
from conftest import Answer, Proxy, Seen, problem, until

import ballast
from ballast import AsyncBallast, Ballast
from ballast.testing import Cluster


def fail_with(proxy: Proxy, status: int, code: str) -> None:
    proxy.then = lambda _: problem(status, code)


def recover(proxy: Proxy) -> None:
    proxy.then = lambda request: request.forward()


def test_a_charge_after_its_block_is_booked_once(client: Ballast, alice: str) -> None:
    with client.hold(alice, "1.00") as hold:
        pass
    assert hold.charge("0.40") == hold.charge("0.4")
    with pytest.raises(ValueError, match="no other cost"):
        hold.charge("0.50")
    assert client.get_account(alice).posted == Decimal("9.60")


@pytest.mark.parametrize(("wait", "cost", "left"), [("1m", "11.00", "0"), ("3d", "8.00", "2.50"), ("1m", "0", "10.50")])
def test_the_guide_ends_a_job_in_another_process(
    cluster: Cluster, alice: str, monkeypatch: pytest.MonkeyPatch, wait: str, cost: str, left: str
) -> None:
    page = (Path(__file__).parents[3] / "docs/guides/python.md").read_text()
    guide: dict[str, Any] = {}
    exec(next(block for block in page.split("```") if "def ended(" in block).removeprefix("python"), guide)
    monkeypatch.setenv("BALLAST_URL", cluster.url)
    ballast.credit(alice, "0.50")
    for _ in range(2):
        assert guide["started"](f"{alice}-job", alice)
    ballast.advance_clock(by=wait)
    for _ in range(2):
        guide["ended"](f"{alice}-job", alice, Decimal(cost))
    assert not guide["started"](f"{alice}-job", alice)
    account = ballast.get_account(alice)
    assert (account.posted, account.held) == (Decimal(left), Decimal(0))


def test_a_freeze_does_not_make_running_work_free(client: Ballast, alice: str) -> None:
    with client.hold(alice, "1.00") as hold:
        client.set_frozen(alice, True)
        assert hold.charge("0.40").error is None
    assert client.get_account(alice).posted == Decimal("9.60")


@pytest.mark.parametrize("name", ["hold", "id"])
def test_a_refused_charge_advises_only_a_new_attempt(client: Ballast, name: str) -> None:
    ledger = f"moved-{name}"  # a standby refuses a charge with a hold too
    account, standby = f"{ledger}-ann", f"@{ledger}/standby"
    client.create_ledger(ledger, "USD", 2)
    client.create_account(account, ledger=ledger)
    client.credit(account, "10.00")
    client.create_account(standby, ledger=ledger, reference="@standby")
    client.set_frozen(standby, True, credits_too=True)
    job: dict[str, Any] = {name: f"{account}-job"}
    for _ in range(2):
        advice = str(client.charge(account, "4.00", **job).error)
        assert f"create_charge(..., {name}='{account}-job', retry_refused=True)" in advice
        assert "debit" not in advice
    client.set_frozen(standby, False)
    client.create_charge(account, "4.00", retry_refused=True, **job)
    assert client.charge(account, "4.00", **job).error is None
    assert client.get_account(account).posted == 6


def test_the_log_says_how_much_was_charged(client: Ballast, alice: str, caplog: pytest.LogCaptureFixture) -> None:
    client.charge(alice, "14.00")
    assert "(10.00 of 14.00 was charged). The debt limit does not cover this cost." in caplog.text


def test_a_free_job_without_an_answer_leaves_no_file(proxy: Proxy, alice: str, tmp_path: Path) -> None:
    fail_with(proxy, 401, "unauthenticated")
    with Ballast(proxy.url, charges_dir=tmp_path) as worker:
        charge = worker.charge(alice, "0", hold=f"{alice}-job")
    assert (charge.pending, type(charge.error), list(tmp_path.iterdir())) == (False, ballast.AuthenticationError, [])


def test_a_charge_outlives_its_event_loop(proxy: Proxy, client: Ballast, alice: str) -> None:
    fail_with(proxy, 401, "unauthenticated")
    with pytest.raises(ballast.PendingChargeError):
        asyncio.run(AsyncBallast(proxy.url).charge(alice, "0.40"))
    recover(proxy)
    until(lambda: client.get_account(alice).posted == Decimal("9.60"))


def test_a_program_that_ends_reports_what_it_loses(proxy: Proxy) -> None:
    fail_with(proxy, 401, "unauthenticated")
    program = "import ballast; ballast.charge('alice', '0.40', id='sms')"
    environment = os.environ | {"BALLAST_URL": proxy.url, "PYTHONPATH": str(Path(__file__).parent.parent / "src")}
    ended = subprocess.run([sys.executable, "-c", program], env=environment, capture_output=True, text=True)
    assert ended.returncode == 1
    assert "0.40 to alice, and has given up the charge sms" in ended.stderr


def test_a_charge_that_its_directory_lacks_raises(proxy: Proxy, tmp_path: Path) -> None:
    lost: list[ballast.Charge] = []
    fail_with(proxy, 401, "unauthenticated")
    with Ballast(proxy.url, charges_dir=tmp_path / "charges", on_uncharged=lost.append) as through:
        shutil.rmtree(tmp_path / "charges")
        with pytest.raises(ballast.PendingChargeError):
            through.charge("alice", "0.40")
        assert through.charge_stats().oldest_seconds > 0
    assert [(charge.pending, charge.uncharged) for charge in lost] == [(True, Decimal("0.40"))]


def test_workers_report_a_loss_once_and_leave_damaged_files(
    proxy: Proxy, cluster: Cluster, alice: str, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    lost: list[ballast.Charge] = []
    fail_with(proxy, 401, "unauthenticated")
    with Ballast(proxy.url, charges_dir=tmp_path, on_uncharged=lost.append) as first:
        first.charge(alice, "12.00")
    [whole] = (file.read_text() for file in tmp_path.iterdir())
    damaged = [whole[:end] for end in range(0, len(whole) - 1, 9)] + ["[]", "7", "null", whole]
    damaged += [json.dumps(json.loads(whole) | {name: [1]}) for name in json.loads(whole)]
    for n, text in enumerate(damaged):
        (tmp_path / f"{n}.charge").write_text(text)
    for file in tmp_path.iterdir():
        os.utime(file, (0, 0))
    recover(proxy)
    for worker in [Ballast(proxy.url, charges_dir=tmp_path, on_uncharged=lost.append) for _ in range(3)]:
        worker.close()
    assert [charge.uncharged for charge in lost] == [Decimal(2)]
    assert cluster.client.get_account(alice).posted == 0
    assert [json.loads(file.read_text())["uncharged"] for file in tmp_path.glob("*.uncharged")] == ["2.00"]
    assert caplog.text.count("cannot be read") == 3 * len(damaged) == 3 * len(list(tmp_path.glob("*.charge")))


def test_only_an_outage_lets_trusted_customers_pay_later(proxy: Proxy, tmp_path: Path) -> None:
    with (
        Ballast(proxy.url, charges_dir=tmp_path / "a", bill_later="1.00") as through,
        pytest.raises(ballast.AuthenticationError),
    ):
        fail_with(proxy, 401, "unauthenticated")
        through.meter("trusted", "0.10")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{closed.getsockname()[1]}"
        away = Ballast(
            url,
            timeout=0.2,
            charges_dir=tmp_path / "b",
            bill_later=lambda account: "1.00" if account == "trusted" else "0",
        )
        away.meter("trusted", "0.10").close()
        with pytest.raises(ballast.UnavailableError):
            away.meter("new", "0.10")


def test_a_refund_that_is_not_done_begins_no_outage(proxy: Proxy, alice: str, tmp_path: Path) -> None:
    proxy.then = lambda request: problem(503, "unavailable") if "refund" in request.path else request.forward()
    with Ballast(proxy.url, timeout=2, charges_dir=tmp_path, bill_later="100.00") as through:
        assert through.queue_refund(f"{alice}-job").pending
        with suppress(ballast.InsufficientFundsError), through.hold(alice, "50.00"):
            pass  # the refusal may miss the short timeout
        until(lambda: any(request.path == "/v1/holds" for request in proxy.seen))  # an outage would send no hold


def test_reads_with_short_deadlines_leave_a_silent_member(cluster: Cluster, alice: str) -> None:
    async def read(url: str) -> Decimal | None:
        async with AsyncBallast([url, cluster.url]) as client:
            for _ in range(100):
                with suppress(asyncio.TimeoutError):
                    return (await asyncio.wait_for(client.get_account(alice), 0.3)).posted
        return None

    with socket.create_server(("127.0.0.1", 0)) as silent:
        assert asyncio.run(read(f"http://127.0.0.1:{silent.getsockname()[1]}")) == 10


def test_a_refund_outlasts_an_outage_and_waits_for_its_charge(
    proxy: Proxy, client: Ballast, alice: str, tmp_path: Path
) -> None:
    fail_with(proxy, 401, "unauthenticated")
    with Ballast(proxy.url, charges_dir=tmp_path) as first:
        assert first.queue_refund(f"{alice}-job", amount="0.10").pending
    for file in tmp_path.iterdir():
        os.utime(file, (time.time() - 6,) * 2)
    recover(proxy)
    with Ballast(proxy.url, charges_dir=tmp_path) as second:
        rest = second.queue_refund(f"{alice}-job", amount="0.20")
        assert (rest.pending, type(rest.error), rest.refund_of) == (True, ballast.UnknownEntryError, f"{alice}-job")
        client.debit(alice, "1.00", id=f"{alice}-job")
        until(lambda: client.get_account(alice).posted == Decimal("9.30"))
        assert second.queue_refund(f"{alice}-job").amount == Decimal("0.70")
        with pytest.raises(ValueError, match="above 0"):
            second.queue_refund(f"{alice}-job", amount="0")
    assert not list(tmp_path.iterdir())


def test_closing_sends_a_refund_after_its_charge(proxy: Proxy, client: Ballast, alice: str, tmp_path: Path) -> None:
    lost: list[ballast.Charge] = []
    fail_with(proxy, 401, "unauthenticated")
    with Ballast(proxy.url, charges_dir=tmp_path, on_uncharged=lost.append) as worker:
        for job in (f"{alice}-job-{n}" for n in range(10)):
            assert worker.queue_refund(job, amount="0.40").pending
            assert worker.charge(alice, "0.50", id=job).pending
        recover(proxy)
    assert (lost, client.get_account(alice).posted) == ([], Decimal("9.00"))


def test_closing_makes_a_last_try_while_an_earlier_one_is_under_way(
    proxy: Proxy, client: Ballast, alice: str, tmp_path: Path
) -> None:
    lost: list[ballast.Charge] = []
    last_try = threading.Event()

    def fail_late(_: Seen) -> Answer:
        last_try.wait(3)  # after 4 s, the earlier try would send its request again
        return problem(401, "unauthenticated")

    def succeed(request: Seen) -> Answer:
        last_try.set()
        return request.forward()

    proxy.script = [lambda _: problem(401, "unauthenticated"), fail_late, succeed]
    with Ballast(proxy.url, charges_dir=tmp_path, on_uncharged=lost.append) as worker:
        assert worker.charge(alice, "0.50").pending
        until(lambda: len(proxy.script) == 1)
    assert (lost, client.get_account(alice).posted) == ([], Decimal("9.50"))


def test_a_refund_ends_when_its_charge_cannot_arrive(
    cluster: Cluster, client: Ballast, alice: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("ballast._refund.GRACE", 0.1)
    lost: list[ballast.Charge] = []
    with client.hold(alice, "1.00", id=f"{alice}-voided"):
        pass
    with pytest.raises(ballast.InsufficientFundsError):
        client.debit(alice, "99.00", id=f"{alice}-refused")
    client.set_frozen(alice, True)
    assert client.charge(alice, "1.00", hold=f"{alice}-unheld").uncharged == 1
    with Ballast(cluster.url, charges_dir=tmp_path, on_uncharged=lost.append) as worker:
        for charge in ("voided", "refused", "unheld", "unknown"):
            assert worker.queue_refund(f"{alice}-{charge}").pending
        until(lambda: len(lost) == 3)
        assert {refund.refund_of for refund in lost} == {f"{alice}-voided", f"{alice}-refused", f"{alice}-unheld"}
        client.advance_clock(by="8d")
        until(lambda: len(lost) == 4)
    assert {(refund.pending, refund.uncharged, type(refund.error)) for refund in lost} == {
        (False, Decimal(0), ballast.UnknownEntryError)
    }


def test_repeating_a_refused_loss_says_what_to_do(client: Ballast) -> None:
    loss = client.charge("nobody", "1.00")
    with pytest.raises(ValueError, match="retry_refused=True"):
        client.repeat_charge(loss.request)
