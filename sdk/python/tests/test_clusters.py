"""A client stays in its cluster, and so do its charges. Two real clusters take turns behind one address."""

import json
import os
import socket
import socketserver
import threading
from collections.abc import Iterator
from contextlib import suppress
from decimal import Decimal
from pathlib import Path

import pytest
from conftest import until

import ballast
from ballast import Ballast, Charge
from ballast.testing import Cluster

FIELDS_OF_0_14 = {"version", "id", "account", "amount", "hold", "details", "capture", "rounding", "origin"}


class Tunnel(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self._sockets: list[socket.socket] = []
        self.lead_to(cluster)
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def lead_to(self, cluster: Cluster | None) -> None:
        self._port = int(cluster.url.rpartition(":")[2]) if cluster else None
        for one in self._sockets:
            with suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)

    def finish_request(self, request: object, client_address: object) -> None:
        def copy(source: socket.socket, target: socket.socket) -> None:
            with suppress(OSError):
                while data := source.recv(65536):
                    target.sendall(data)
                target.shutdown(socket.SHUT_RDWR)

        assert isinstance(request, socket.socket)
        if self._port:
            with socket.create_connection(("127.0.0.1", self._port)) as member:
                self._sockets += [request, member]
                threading.Thread(target=copy, args=[member, request], daemon=True).start()
                copy(request, member)


def shop() -> Cluster:
    cluster = Cluster()
    cluster.client.create_ledger("usd", "USD", 2)
    cluster.client.create_account("ann", ledger="usd")
    cluster.client.credit("ann", "10.00")
    return cluster


@pytest.fixture
def shops() -> Iterator[tuple[Cluster, Cluster, Tunnel]]:
    with shop() as first, shop() as second, Tunnel(first) as tunnel:
        yield first, second, tunnel
        tunnel.shutdown()


def posted(cluster: Cluster) -> Decimal:
    return cluster.client.get_account("ann").posted


def age(directory: Path) -> list[Path]:
    for file in (files := sorted(directory.iterdir())):
        os.utime(file, (0, 0))
    return files


def test_a_client_moves_only_if_its_cluster_is_gone(
    shops: tuple[Cluster, Cluster, Tunnel], caplog: pytest.LogCaptureFixture
) -> None:
    first, second, tunnel = shops
    losses: list[Charge] = []
    with Ballast(tunnel.url, timeout=4, on_uncharged=losses.append) as client, client.hold("ann", "1.00") as hold:
        tunnel.lead_to(second)
        with pytest.raises(ballast.UnavailableError, match="another cluster"):
            client.get_account("ann")
        assert caplog.text.count("belongs to another cluster") == 1

        first.stop()
        until(lambda: reads(client))
        assert client.debit("ann", "2.00").available == 8
        with pytest.raises(ballast.PendingChargeError, match="Its cluster is gone"):
            hold.charge("0.40")
        assert client.charge_stats().pending == 0
    assert posted(second) == 8
    assert [json.loads(loss.request)["amount"] for loss in losses] == ["0.40"]


def reads(client: Ballast) -> bool:
    with suppress(ballast.UnavailableError):
        return bool(client.get_account("ann"))
    return False


def test_a_file_is_sent_only_to_its_cluster(
    shops: tuple[Cluster, Cluster, Tunnel], tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    first, second, tunnel = shops
    for cluster, cost in (first, "1.00"), (second, "2.00"):
        tunnel.lead_to(cluster)
        with Ballast(tunnel.url, timeout=1, charges_dir=tmp_path) as client:
            until(lambda: reads(client))
            tunnel.lead_to(None)
            assert client.charge("ann", cost, id="job").pending
    assert len(age(tmp_path)) == 2

    tunnel.lead_to(second)
    with Ballast(tunnel.url, charges_dir=tmp_path):
        until(lambda: posted(second) == 8 and "leave those files alone" in caplog.text)
    [file] = age(tmp_path)
    assert json.loads(file.read_text()).keys() == FIELDS_OF_0_14

    Ballast(first.url, charges_dir=tmp_path).close()  # it has none of the file's addresses
    assert (posted(first), posted(second), age(tmp_path)) == (Decimal(9), Decimal(8), [])


def test_a_file_without_a_cluster_needs_an_address_or_a_hand_over(
    shops: tuple[Cluster, Cluster, Tunnel], tmp_path: Path
) -> None:
    first, _, tunnel = shops
    tunnel.lead_to(None)
    with Ballast(tunnel.url, timeout=0.2, charges_dir=tmp_path) as client:
        assert client.charge("ann", "1.00").pending
    [file] = age(tmp_path)
    Ballast(first.url, charges_dir=tmp_path).close()
    assert posted(first) == 10
    assert not first.client.repeat_charge(file.read_text()).pending
    tunnel.lead_to(first)
    Ballast(tunnel.url, charges_dir=tmp_path).close()
    assert (posted(first), age(tmp_path)) == (Decimal(9), [])


def test_a_file_names_its_cluster_once_the_client_knows_it(cluster: Cluster, alice: str, tmp_path: Path) -> None:
    with Ballast(cluster.url, charges_dir=tmp_path) as client:
        assert client.queue_refund(f"{alice}-job").pending  # its file is written before the client's first request
        [file] = tmp_path.iterdir()
        assert json.loads(file.read_text())["origin"]["urls"][0].startswith("cluster:")


def test_an_adopted_file_of_another_cluster_hides_no_charge(
    shops: tuple[Cluster, Cluster, Tunnel], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    first, second, tunnel = shops
    with Ballast(tunnel.url, timeout=1, charges_dir=tmp_path) as client:
        until(lambda: reads(client))
        tunnel.lead_to(None)
        assert all(client.charge("ann", "1.00", id=id).pending for id in ("same-cost", "other-cost", "held"))
    files = age(tmp_path)

    tunnel.lead_to(second)
    monkeypatch.setattr("ballast._queue.PAUSE", 60)  # the calls come before the queue has checked the files
    with Ballast(tunnel.url, charges_dir=tmp_path) as client:
        until(lambda: client.charge_stats().pending == 3)
        assert client.charge("ann", "1.00", id="same-cost").error is None
        assert client.charge("ann", "2.00", id="other-cost").error is None
        with client.hold("ann", "4.00", id="held") as hold:
            assert hold.charge("4.00").error is None
    assert (posted(first), posted(second), age(tmp_path)) == (Decimal(10), Decimal(3), files)


def test_a_first_charge_deletes_no_file_of_another_cluster(
    shops: tuple[Cluster, Cluster, Tunnel], tmp_path: Path
) -> None:
    _, second, tunnel = shops
    with Ballast(tunnel.url, charges_dir=tmp_path) as client:
        assert client.queue_refund("missing", id="job").pending  # its file is written before the first request
    [file] = tmp_path.iterdir()

    tunnel.lead_to(second)
    with Ballast(tunnel.url, charges_dir=tmp_path) as client:
        assert client.charge("ann", "1.00", id="job").error is None
    assert list(tmp_path.iterdir()) == [file]
