"""The library's own HTTP: responses in pieces, and requests that a blocking caller sends itself."""

import asyncio
import random
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import pytest
from conftest import Answer, Proxy, Seen, until

from ballast import AsyncBallast, Ballast, UnavailableError, _loop, _session
from ballast._http import Response
from ballast.testing import Cluster

RESPONSES = [
    (b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}", True),
    (b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n{\r\n1\r\n}\r\n0\r\n\r\n", True),
    (b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}", True),
    (b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}", False),
    (b"HTTP/1.0 200 OK\r\n\r\n{}", False),
]


def read(*pieces: bytes) -> Response:
    response = Response()
    for piece in (*filter(None, pieces), b""):
        if not response.is_complete:
            response.feed(piece)
    return response


@pytest.mark.parametrize(("text", "keeps_alive"), RESPONSES)
def test_a_response_may_come_in_any_pieces(text: bytes, keeps_alive: bool) -> None:
    whole = read(text)
    for cut in range(len(text)):
        response = read(text[:cut], text[cut:])
        assert (response.status, b"".join(response.chunks), response.keeps_alive) == (200, b"{}", keeps_alive)
        assert response.headers == whole.headers


def test_a_damaged_response_is_a_failed_connection() -> None:
    for text, _ in RESPONSES[:4]:
        for cut in range(len(text)):
            with pytest.raises(ConnectionError):
                read(text[:cut])
    chance = random.Random(1)
    for _ in range(2000):
        damaged = bytearray(chance.choice(RESPONSES)[0])
        damaged[chance.randrange(len(damaged))] = chance.randrange(256)
        with suppress(ConnectionError):
            assert read(bytes(damaged)).is_complete


def test_a_connection_with_a_second_answer_is_not_reused() -> None:
    response = read(RESPONSES[0][0] * 2)
    assert (response.chunks, response.keeps_alive) == ([b"{}"], False)


@pytest.fixture
def patient(monkeypatch: pytest.MonkeyPatch) -> None:
    """No answer is overdue, however busy the machine is."""
    monkeypatch.setattr("ballast._watchdog.Peers.patience", lambda *_: 30)


@pytest.mark.usefixtures("patient")
def test_quick_calls_stay_in_their_thread(cluster: Cluster, alice: str, monkeypatch: pytest.MonkeyPatch) -> None:
    with Ballast(cluster.url) as client, client.meter(alice, "1.00") as meter, monkeypatch.context() as patch:
        patch.setattr(_loop, "_Call", None)
        with client.hold(alice, "1.00") as hold:
            hold.charge("0.40")
        with client.hold(alice, "1.00"):
            meter.add("0.10")
        client.charge(alice, "0.60")
        assert client.get_account(alice).posted == 9


@pytest.mark.usefixtures("patient")
def test_a_quick_job_starts_no_task_for_a_watchdog_or_an_extension(cluster: Cluster, alice: str) -> None:
    async def work() -> None:
        async with AsyncBallast(cluster.url) as client:
            await client.get_account(alice)
            async with client.hold(alice, "1.00") as hold:
                await asyncio.sleep(0)
                assert len(asyncio.all_tasks()) == 1
                await hold.charge("0.40")

    asyncio.run(work())


def test_a_threads_own_request_leaves_a_silent_member(
    proxy: Proxy, other: Proxy, alice: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_session, "FIRST_TRY_TIMEOUT", 60)
    ended = threading.Event()

    def keep_answer(request: Seen) -> Answer:
        request.forward()
        ended.wait()
        return None

    with Ballast([proxy.url, other.url], timeout=240) as client:
        client.get_clock()
        proxy.then = keep_answer
        try:
            assert client.debit(alice, "1.00").available == 9
        finally:
            ended.set()
    assert other.count("/v1/debits") == 1


def test_an_overdue_answer_still_reaches_its_thread(proxy: Proxy, alice: str) -> None:
    probed = threading.Event()
    with Ballast(proxy.url) as client:
        client.get_clock()
        proxy.probe = probed.set
        proxy.then = lambda request: request.forward() if probed.wait(30) else None
        assert not client.debit(alice, "1.00").replayed
    assert proxy.count("/v1/debits") == 1


@pytest.fixture
def server() -> Iterator[tuple[str, list[Any], Callable[[], None]]]:
    """Keeps its connections open. It yields its URL, the handlers of its requests, and a way to stop it."""
    seen: list[Any] = []

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self) -> None:
            seen.append(self)
            self.wfile.write(RESPONSES[0][0])

    def stop() -> None:
        running.shutdown()
        running.socket.close()
        for handler in seen:
            with suppress(OSError):
                handler.connection.shutdown(2)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as running:
        threading.Thread(target=running.serve_forever, args=[0.01]).start()
        yield f"http://127.0.0.1:{running.server_port}", seen, stop
        stop()


@pytest.mark.usefixtures("patient")
def test_a_connection_that_the_server_has_closed_leaves_no_doubt(server: Any) -> None:
    url, _, stop = server
    with Ballast(url, timeout=1) as client:
        client.get_clock()
        client.get_clock()
        stop()
        [session] = client._sessions.values()
        until(lambda: not session._members.pool._open)
        with pytest.raises(UnavailableError):
            client.debit("alice", "1.00")


def test_a_url_may_have_a_login_and_a_path(server: Any) -> None:
    url, seen, _ = server
    with Ballast(url.replace("//", "//ann:p%40ss@") + "/bank") as client:
        client.get_clock()
    assert (seen[0].path, seen[0].headers["Authorization"]) == ("/bank/v1/clock", "Basic YW5uOnBAc3M=")
