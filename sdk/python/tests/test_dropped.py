"""Clients that nobody closes."""

import gc
import weakref
from contextlib import nullcontext, suppress
from decimal import Decimal
from pathlib import Path

import pytest
from conftest import Proxy, problem, until

from ballast import Ballast, PendingChargeError
from ballast.testing import Cluster


def test_a_dropped_client_is_freed_although_its_options_refer_to_it(
    cluster: Cluster, alice: str, tmp_path: Path
) -> None:
    class Service:
        def __init__(self) -> None:
            self.client = Ballast(cluster.url, charges_dir=tmp_path, around_call=self.hook, on_uncharged=self.hook)

        def hook(self, _: object) -> nullcontext[None]:
            return nullcontext()

    service = Service()
    service.client.charge(alice, "1.00")
    [session] = service.client._sessions.values()
    reference = weakref.ref(service)
    del service
    until(lambda: gc.collect() >= 0 and reference() is None and session._members.pool.is_closed)


@pytest.mark.parametrize("has_directory", [False, True])
def test_a_dropped_client_sends_its_pending_charges(
    client: Ballast, proxy: Proxy, alice: str, tmp_path: Path, has_directory: bool, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level("CRITICAL", "ballast")  # pytest would keep the record, whose error has the queue in its traceback
    forward, proxy.then = proxy.then, lambda _: problem(503, "unavailable")
    dropped = Ballast(proxy.url, timeout=2, charges_dir=tmp_path if has_directory else None)
    with suppress(PendingChargeError):
        dropped.charge(alice, "1.00")
    assert dropped.charge_stats().pending == 1
    [session] = dropped._sessions.values()
    del dropped
    gc.collect()
    proxy.then = forward
    until(lambda: client.get_account(alice).posted == Decimal("9.00"))
    until(lambda: gc.collect() >= 0 and session._members.pool.is_closed)
