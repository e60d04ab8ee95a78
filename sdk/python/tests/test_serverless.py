"""A client in a function that is frozen between requests."""

import tempfile
from collections.abc import Generator
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
from conftest import Proxy, problem, retried

import ballast
from ballast import Ballast, Charge


def turn_away(proxy: Proxy) -> None:
    proxy.then = lambda _: problem(401, "unauthenticated")


def test_a_charge_without_an_answer_is_reported_and_raises(proxy: Proxy, client: Ballast, alice: str) -> None:
    losses: list[Charge] = []
    with Ballast(proxy.url, serverless=True, on_uncharged=losses.append) as function:
        with function.hold(alice, "1.00") as hold:
            turn_away(proxy)
            with pytest.raises(ballast.AuthenticationError):
                hold.charge("0.40")
            with pytest.raises(ballast.AuthenticationError):
                function.charge(alice, "0.05")
            assert [(str(loss.uncharged), loss.pending) for loss in losses] == [("0.40", True), ("0.05", True)]
            assert function.charge_stats().pending == 0
            proxy.then = lambda request: request.forward()
            assert hold.charge("0.40").error is None
        with pytest.raises(ballast.UnknownEntryError):
            function.queue_refund("not-yet-charged")
    assert client.get_account(alice).posted == Decimal("9.60")


def test_a_meter_does_not_close_quietly_in_an_outage(proxy: Proxy, client: Ballast, alice: str) -> None:
    with Ballast(proxy.url, serverless=True, timeout=2) as function:
        meter = retried(lambda: function.meter(alice, "1.00"))
        meter.add("0.25")
        proxy.then = lambda _: problem(503, "unavailable")
        with pytest.raises((ballast.UnavailableError, ballast.UnknownOutcomeError)):
            meter.close()
        proxy.then = lambda request: request.forward()
        retried(meter.close)
    assert client.get_account(alice).posted == Decimal("9.75")


def test_a_stream_that_is_closed_early_waits_for_its_charge(proxy: Proxy, alice: str) -> None:
    def stream(function: Ballast) -> Generator[str, None, None]:
        with function.meter(alice, "1.00") as meter:
            meter.add("0.25")
            yield "word"

    with Ballast(proxy.url, serverless=True) as function:
        words = stream(function)
        next(words)
        turn_away(proxy)
        words.close()
        assert function.charge_stats().uncharged == 1


def test_a_platform_for_functions_is_recognised(proxy: Proxy, monkeypatch: pytest.MonkeyPatch) -> None:
    def raises(**options: Any) -> bool:
        with Ballast(proxy.url, **options) as function:
            try:
                return not function.charge("alice", "0.01").pending
            except ballast.AuthenticationError:
                return True

    turn_away(proxy)
    assert not raises()
    monkeypatch.setenv("AWS_LAMBDA_FUNCTION_NAME", "shop")
    assert raises()
    assert raises(charges_dir="/tmp/charges", bill_later="1.00")
    with tempfile.TemporaryDirectory(dir="/var/tmp") as lasting:
        assert not raises(charges_dir=lasting)
    assert not raises(serverless=False)
    monkeypatch.setenv("BALLAST_SERVERLESS", "0")
    assert not raises()
    monkeypatch.setenv("BALLAST_SERVERLESS", "yes")
    with pytest.raises(ValueError, match="0 or 1"):
        Ballast(proxy.url)


@pytest.mark.parametrize(
    ("variable", "mount", "raises", "warns"),
    [
        ("FUNCTION_TARGET", "/other nfs4", True, True),
        ("FUNCTION_TARGET", r"/my\040charges tmpfs", True, True),
        ("FUNCTION_TARGET", r"/my\040charges nfs4", False, True),
        ("K_SERVICE", "/other nfs4", False, True),
        ("K_SERVICE", r"/my\040charges nfs4", False, False),
        ("CLOUD_RUN_JOB", "/other nfs4", False, True),
        ("ANY_SERVER", "/other nfs4", False, False),
    ],
)
def test_a_function_keeps_charges_only_on_a_volume(
    proxy: Proxy, caplog: pytest.LogCaptureFixture, variable: str, mount: str, raises: bool, warns: bool
) -> None:
    turn_away(proxy)
    with tempfile.TemporaryDirectory(dir="/var/tmp") as home, pytest.MonkeyPatch.context() as patch:
        patch.chdir(home)
        patch.setenv(variable, "shop")
        patch.setenv("BALLAST_CHARGES_DIR", "my charges")
        patch.setattr("ballast._serverless.MOUNT_TABLE", Path("mounts"))
        Path("mounts").write_text(f"none / ext4 rw\nnone {Path.cwd()}{mount} rw\n")
        with Ballast(proxy.url) as function:
            assert ("serverless" in "".join(caplog.messages).lower()) == warns
            if raises:
                with pytest.raises(ballast.AuthenticationError):
                    function.charge("alice", "0.01")
            else:
                assert function.charge("alice", "0.01").pending
                assert list(Path("my charges").iterdir())
