import http.client
import json
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, TypeVar

import pytest

from ballast import Ballast, NotDoneError, UnknownOutcomeError
from ballast.testing import Cluster

T = TypeVar("T")


@pytest.fixture(scope="session")
def cluster() -> Iterator[Cluster]:
    with Cluster() as cluster:
        cluster.client.create_ledger("usd", "USD", 2, debt_limit="0")  # a large charge leaves something uncharged
        yield cluster


@pytest.fixture
def client(cluster: Cluster) -> Ballast:
    return cluster.client


@pytest.fixture
def alice(client: Ballast) -> str:
    """A new account with 10.00."""
    name = f"alice-{uuid.uuid4()}"
    client.create_account(name, ledger="usd")
    client.credit(name, "10.00")
    return name


Answer = tuple[int, Any] | None
"""A status with a body, or None to close the connection."""


@dataclass
class Seen:
    """A request that has reached the proxy."""

    path: str
    headers: dict[str, str]
    """Those that name a change."""
    all_headers: dict[str, str]
    body: bytes
    forward: Callable[[], tuple[int, Any]]
    write: Callable[[bytes], object]
    """Sends raw bytes to the caller."""


def problem(status: int, code: str, **more: object) -> Answer:
    return status, {"title": code, "status": status, "code": code, "detail": code, **more}


def lose_answer(request: Seen) -> Answer:
    request.forward()
    return None


@dataclass
class Proxy:
    """Stands before the cluster. Each function of the script answers one request, and `then` answers the rest."""

    url: str = ""
    script: list[Callable[[Seen], Answer]] = field(default_factory=list)
    then: Callable[[Seen], Answer] = field(default_factory=lambda: lambda request: request.forward())
    seen: list[Seen] = field(default_factory=list)
    probe: Callable[[], int | None] = field(default_factory=lambda: lambda: None)
    """Answers the probes of a client with one URL, which are not in `seen`. It returns how many members are silent."""

    def count(self, path: str) -> int:
        return sum(request.path.startswith(path) for request in self.seen)


@pytest.fixture
def proxy(cluster: Cluster) -> Iterator[Proxy]:
    yield from _run_proxy(cluster)


@pytest.fixture
def other(cluster: Cluster) -> Iterator[Proxy]:
    """A second proxy, which stands for another member."""
    yield from _run_proxy(cluster)


def ask(
    cluster: Cluster, method: str, path: str, body: bytes = b"", headers: dict[str, str] | None = None
) -> tuple[int, Any]:
    """Sends one request without the library."""
    with closing(http.client.HTTPConnection(cluster.url.removeprefix("http://"), timeout=60)) as member:
        member.request(method, path, body, headers or {})
        response = member.getresponse()
        return response.status, json.loads(response.read())


def _run_proxy(cluster: Cluster) -> Iterator[Proxy]:
    proxy = Proxy()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            headers = {name: value for name, value in self.headers.items() if name.startswith("Idempotency")}

            def forward() -> tuple[int, Any]:
                return ask(cluster, self.command, self.path, content, headers)

            proxy.seen.append(
                request := Seen(self.path, headers, dict(self.headers), content, forward, self.wfile.write)
            )
            is_scripted = proxy.script and self.path != "/v1/clock"  # on a busy machine, the library sends probes
            if answer := (proxy.script.pop(0) if is_scripted else proxy.then)(request):
                status, body = answer
                self.send_response(status)
                if isinstance(body, dict):
                    self.send_header(
                        "Content-Type", "application/json" if status == 200 else "application/problem+json"
                    )
                self.end_headers()
                self.wfile.write((json.dumps(body) if isinstance(body, dict) else body).encode())

        def do_GET(self) -> None:
            if "Ballast-Probe" not in self.headers:
                self.do_POST()
            elif (silent := proxy.probe()) is not None:
                self.wfile.write(b"HTTP/1.0 200 OK\r\nBallast-Silent-Members: %d\r\n\r\n{}" % silent)

        def log_message(self, *_: object, **__: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        proxy.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield proxy
        server.shutdown()


def until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline, "it did not happen within 30 s"
        time.sleep(0.01)


def retried(call: Callable[[], T]) -> T:
    """Repeats a call that may miss a short timeout, or meet the last of a proxy's failures."""
    for _ in range(15):
        with suppress(NotDoneError, UnknownOutcomeError):
            return call()
    return call()
