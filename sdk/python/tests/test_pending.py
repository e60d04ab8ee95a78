"""A charge that has no answer is on a disk, or its call raises."""

import pickle
import tempfile
from collections.abc import Generator
from contextlib import contextmanager, nullcontext
from decimal import Decimal
from pathlib import Path

import pytest
from conftest import Answer, Proxy, Seen, lose_answer, problem, retried, until

import ballast
from ballast import Ballast, Charge, PendingChargeError
from ballast.testing import Cluster


def turn_away(proxy: Proxy) -> None:
    proxy.then = lambda _: problem(401, "unauthenticated")


def recover(proxy: Proxy) -> None:
    proxy.then = lambda request: request.forward()


def test_a_charge_without_an_answer_raises_and_is_sent_if_its_block_goes_on(
    proxy: Proxy, client: Ballast, alice: str
) -> None:
    losses: list[Charge] = []
    with Ballast(proxy.url, on_uncharged=losses.append) as service:
        advice = "never give it a new id"
        with service.hold(alice, "1.00") as hold, pytest.raises(PendingChargeError, match=advice) as raised:
            turn_away(proxy)
            hold.charge("0.40")
        error = pickle.loads(pickle.dumps(raised.value))
        assert (error.id, str(error)) == (hold.id, str(raised.value))
        assert [(loss.uncharged, loss.request) for loss in losses] == [(Decimal("0.40"), error.request)]
        assert not any(request.path.endswith("/void") for request in proxy.seen)
        recover(proxy)
        until(lambda: client.get_account(alice).posted == Decimal("9.60"))
    assert client.repeat_charge(error.request).error is None
    assert (client.get_account(alice).available, len(losses)) == (Decimal("9.60"), 1)


@pytest.mark.parametrize("is_wrapped", [False, True])
def test_a_charge_whose_error_leaves_its_block_is_no_loss(
    proxy: Proxy, client: Ballast, alice: str, is_wrapped: bool
) -> None:
    losses: list[Charge] = []
    with Ballast(proxy.url, on_uncharged=losses.append) as service:
        with pytest.raises((PendingChargeError, RuntimeError)), service.hold(alice, "1.00") as hold:
            turn_away(proxy)
            try:
                hold.charge("0.40")
            except PendingChargeError as error:
                if is_wrapped:
                    raise RuntimeError("The service is unavailable.") from error
                raise
        recover(proxy)
    assert (client.get_account(alice).posted, losses) == (Decimal(10), [])


def test_closing_a_client_reports_the_pending_charge_of_an_open_block(proxy: Proxy, alice: str) -> None:
    losses: list[Charge] = []
    service = Ballast(proxy.url, on_uncharged=losses.append)
    with service.hold(alice, "1.00") as hold:
        turn_away(proxy)
        with pytest.raises(PendingChargeError) as raised:
            hold.charge("0.40")
        assert losses == []
        service.close()
        assert [loss.request for loss in losses] == [raised.value.request]
    assert len(losses) == 1


def test_a_charge_whose_error_leaves_its_block_is_sent_no_more(proxy: Proxy, client: Ballast, alice: str) -> None:
    running: list[ballast.CallInfo] = []

    @contextmanager
    def follow(call: ballast.CallInfo) -> Generator[None, None, None]:
        running.append(call)
        try:
            yield
        finally:
            running.remove(call)

    with Ballast(proxy.url, around_call=follow) as service:
        with pytest.raises(PendingChargeError) as raised, service.hold(alice, "1.00") as hold:
            turn_away(proxy)
            try:
                hold.charge("0.40")
            finally:  # the queue's own try is under way when the error leaves the block
                proxy.then, tries = lambda _: problem(503, "unavailable"), len(proxy.seen)
                until(lambda: len(proxy.seen) > tries + 1)
        assert service.charge_stats().pending == 0
        tries = proxy.count("/v1/charges")
        proxy.then = lambda request: request.forward() if proxy.count("/v1/charges") > tries + 1 else None
        until(lambda: not running)
    assert client.get_account(alice).posted == 10
    assert client.repeat_charge(raised.value.request).error is None
    assert client.get_account(alice).available == Decimal("9.60")


@pytest.mark.parametrize("has_directory", [False, True])
def test_a_wrong_cost_books_nothing_and_can_be_corrected(
    cluster: Cluster, alice: str, tmp_path: Path, has_directory: bool
) -> None:
    losses: list[Charge] = []
    with Ballast(cluster.url, on_uncharged=losses.append, charges_dir=tmp_path if has_directory else "") as service:
        with pytest.raises(ballast.InvalidRequestError, match="rounding"):
            service.charge(alice, "4.005")
        with service.hold(alice, "5.00", timeout="300ms") as hold:
            with pytest.raises(ballast.InvalidRequestError):
                hold.charge("4.005")
            account = service.get_account(alice)
            assert (account.posted, account.held) == (Decimal(10), Decimal(5))
            until(lambda: service.get_account(alice).version > account.version)  # the hold is still extended
            assert hold.charge("4.00").error is None
        with pytest.raises(ballast.InvalidRequestError), service.hold(alice, "5.00") as hold:
            hold.charge("4.005")
        assert (service.get_account(alice).available, losses, list(tmp_path.iterdir())) == (Decimal(6), [], [])


@pytest.mark.parametrize("has_directory", [False, True])
def test_a_wrong_cost_can_be_corrected_after_a_lost_answer(
    proxy: Proxy, client: Ballast, alice: str, tmp_path: Path, has_directory: bool
) -> None:
    losses: list[Charge] = []
    files: list[Path] = []  # in a stall, another worker would adopt a file, and book 0.40

    def stall(request: Seen) -> Answer:
        files.extend(tmp_path.iterdir())
        return lose_answer(request)

    with Ballast(proxy.url, on_uncharged=losses.append, charges_dir=tmp_path if has_directory else "") as service:
        with service.hold(alice, "1.00") as hold:
            proxy.script.append(stall)
            with pytest.raises(ballast.InvalidRequestError, match="more decimal places"):
                hold.charge("0.405")
            account = client.get_account(alice)
            assert (account.posted, account.held, files, proxy.script) == (Decimal(10), Decimal(1), [], [])
            proxy.script.append(stall)
            assert hold.charge("0.405", rounding="up").error is None
            assert len(files) == has_directory
        assert (client.get_account(alice).available, losses) == (Decimal("9.59"), [])


def test_a_pending_charge_has_a_file_and_asks_for_no_repeat(
    proxy: Proxy, client: Ballast, alice: str, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    with Ballast(proxy.url, charges_dir=tmp_path) as service:
        with service.hold(alice, "1.00") as hold:
            proxy.script.append(lose_answer)
            turn_away(proxy)
            charge = hold.charge("0.405")
        assert (charge.pending, type(charge.error)) == (True, ballast.UnknownOutcomeError)
        assert len(list(tmp_path.glob("*.charge"))) == 1
        for text in str(charge.error), caplog.text:
            assert "It is pending" in text and "Repeat" not in text
        recover(proxy)
    assert client.get_account(alice).available == Decimal("9.60")


def test_rounding_reads_an_account_at_most_once(proxy: Proxy, alice: str) -> None:
    with Ballast(proxy.url) as service, service.hold(alice, "1.00") as hold:
        assert hold.charge("0.401", rounding="up").amount == Decimal("0.41")
    with Ballast(proxy.url) as service:
        assert service.charge(alice, "1.000", rounding="up").error is None
    assert proxy.count("/v1/accounts") == 0
    with Ballast(proxy.url) as service:
        assert {service.charge(alice, "0.409", rounding="down").amount for _ in range(3)} == {Decimal("0.40")}
    assert proxy.count("/v1/accounts") == 1


def test_a_refund_that_must_wait_raises(client: Ballast, alice: str) -> None:
    with pytest.raises(PendingChargeError, match="The refund"):
        client.queue_refund(alice)
    client.debit(alice, "1.00", id=alice)
    until(lambda: client.get_account(alice).posted == 10)


def test_a_meter_does_not_close_quietly_in_an_outage(proxy: Proxy, client: Ballast, alice: str) -> None:
    with Ballast(proxy.url, timeout=2) as service:
        meter = retried(lambda: service.meter(alice, "1.00"))
        meter.add("0.25")
        proxy.then = lambda _: problem(503, "unavailable")
        with pytest.raises(PendingChargeError):
            meter.close()
        recover(proxy)
        until(lambda: client.get_account(alice).posted == Decimal("9.75"))


def test_an_idle_meter_reports_its_charge_at_once(proxy: Proxy, client: Ballast, alice: str) -> None:
    losses: list[Charge] = []
    proxy.then = lambda request: problem(401, "unauthenticated") if "charges" in request.path else request.forward()
    with Ballast(proxy.url, on_uncharged=losses.append) as service:
        meter = service.meter(alice, "1.00", timeout="1s")
        meter.add("0.25")
        until(lambda: losses)
        client.repeat_charge(losses[0].request)
        assert client.get_account(alice).available == Decimal("9.75")
        recover(proxy)


def test_a_function_waits_for_the_charge_of_a_closed_stream(
    proxy: Proxy, alice: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def stream(function: Ballast) -> Generator[str, None, None]:
        with function.meter(alice, "1.00") as meter:
            meter.add("0.25")
            yield "word"

    monkeypatch.setenv("AWS_LAMBDA_FUNCTION_NAME", "shop")
    with Ballast(proxy.url) as function:
        words = stream(function)
        next(words)
        turn_away(proxy)
        words.close()
        assert function.charge_stats().uncharged == 1


def test_billing_later_needs_a_directory() -> None:
    with pytest.raises(ValueError, match="BALLAST_CHARGES_DIR"):
        Ballast(bill_later="1.00", charges_dir="")


def test_a_repeat_does_not_raise_for_a_wrong_cost(proxy: Proxy, client: Ballast, alice: str) -> None:
    turn_away(proxy)
    with Ballast(proxy.url) as service, pytest.raises(PendingChargeError) as raised:
        service.charge(alice, "0.405")
    charge = client.repeat_charge(raised.value.request)
    assert (charge.uncharged, type(charge.error)) == (Decimal("0.005"), ballast.InvalidRequestError)


@pytest.mark.parametrize(
    ("variable", "mount", "is_refused"),
    [
        ("FUNCTION_TARGET", "/other nfs4", True),
        ("FUNCTION_TARGET", r"/my\040charges tmpfs", True),
        ("FUNCTION_TARGET", r"/my\040charges nfs4", False),
        ("K_SERVICE", "/other nfs4", True),
        ("K_SERVICE", r"/my\040charges nfs4", False),
        ("CLOUD_RUN_JOB", "/other nfs4", True),
        ("ANY_SERVER", "/other nfs4", False),
    ],
)
def test_a_function_keeps_charges_only_on_a_volume(variable: str, mount: str, is_refused: bool) -> None:
    with tempfile.TemporaryDirectory(dir="/var/tmp") as home, pytest.MonkeyPatch.context() as patch:
        patch.chdir(home)
        patch.setenv(variable, "shop")
        patch.setenv("BALLAST_CHARGES_DIR", "my charges")
        patch.setattr("ballast._platform.MOUNT_TABLE", Path("mounts"))
        Path("mounts").write_text(f"none / ext4 rw\nnone {Path.cwd()}{mount} rw\n")
        with pytest.raises(ValueError, match="ends with this instance") if is_refused else nullcontext():
            Ballast().close()
