"""One request and its response in HTTP/1.1, on any kind of connection. httptools parses the response."""

import asyncio
import base64
import functools
import ipaddress
import time
from collections.abc import Callable
from urllib.parse import quote, unquote_to_bytes, urlsplit

import httptools

from ._inline import resolve
from ._timers import Timer

KEEP_SECONDS = 5.0
"""How long an idle connection may be reused."""


class Address:
    """The parts of a member's URL."""

    def __init__(self, url: str) -> None:
        parts = urlsplit(url)
        if not parts.hostname:
            raise ValueError(f"The URL {url!r} names no host.")
        self.has_tls = parts.scheme == "https"
        self.host = parts.hostname.encode("idna").decode()
        self.port = parts.port or (443 if self.has_tls else 80)
        self.prefix = quote(parts.path, safe="/%:@!$&'()*+,;=").encode()
        try:
            self.ip_version: int | None = ipaddress.ip_address(self.host).version
        except ValueError:
            self.ip_version = None
        host = f"[{self.host}]" if self.ip_version == 6 else self.host
        self.host_header = f"Host: {host}{f':{parts.port}' if parts.port else ''}\r\n".encode()
        self.login = b""
        """The header for a proxy that wants the user and the password in the URL."""
        if parts.username or parts.password:
            login = unquote_to_bytes(f"{parts.username}:{parts.password or ''}")
            self.login = b"Authorization: Basic %b\r\n" % base64.b64encode(login)

    def message(self, method: str, path: str, headers: bytes, body: bytes) -> bytes:
        """Returns a whole request. Each of the headers ends with a line break."""
        length = b"Content-Length: %d\r\n" % len(body) if body else b""
        parts = method.encode(), self.prefix, path.encode(), self.host_header, headers, length, body
        return b"%b %b%b HTTP/1.1\r\n%b%b%b\r\n%b" % parts


address_of = functools.lru_cache(maxsize=256)(Address)


class Response:
    """What has arrived of a response. httptools calls the methods that begin with `on_`."""

    __slots__ = ("_parser", "chunks", "headers", "is_complete", "keeps_alive", "status")

    def __init__(self) -> None:
        self.status = 0
        """Is set once all headers have arrived."""
        self.headers: dict[bytes, bytes] = {}
        """The names are in lower case."""
        self.chunks: list[bytes] = []
        self.is_complete = self.keeps_alive = False
        self._parser = httptools.HttpResponseParser(self)

    def feed(self, data: bytes) -> None:
        """Takes the next bytes, or no bytes at the end of the connection. It raises a ConnectionError."""
        if data:
            try:
                self._parser.feed_data(data)
            except (httptools.HttpParserError, httptools.HttpParserUpgrade) as error:
                self.keeps_alive = False
                if not self.is_complete:
                    raise ConnectionError(f"the answer is not HTTP ({error})") from None
        elif self.status and not self.headers.keys() & {b"content-length", b"transfer-encoding"}:
            self.is_complete = True
        else:
            raise ConnectionError("the server closed the connection")
        if self.is_complete:
            del self._parser  # it refers to this response

    def on_message_begin(self) -> None:
        if self.is_complete:
            raise ConnectionError("the server sent a second answer")

    def on_header(self, name: bytes, value: bytes) -> None:
        self.headers[name.lower()] = value

    def on_headers_complete(self) -> None:
        if (status := self._parser.get_status_code()) >= 200:
            self.status = status

    def on_body(self, chunk: bytes) -> None:
        self.chunks.append(chunk)

    def on_message_complete(self) -> None:
        if self.status:  # otherwise it was an interim response
            self.is_complete, self.keeps_alive = True, self._parser.should_keep_alive()


class Exchange:
    """One request. Its connection reports to it, and whoever has begun it must call `end`."""

    def __init__(self, message: bytes, timeout: float, deadline: float, is_stream: bool = False) -> None:
        """The `timeout` limits each silence, and the `deadline` limits an answer that trickles."""
        self.message, self.is_stream = message, is_stream
        self.response = Response()
        self.error: Exception | None = None
        self.is_sent = False
        self.begun = self._heard_at = time.monotonic()
        """When the present wait began."""
        self.release: Callable[[], object] | None = None
        """Gives up the connection, or the attempt to connect."""
        self._timeout, self._deadline = timeout, deadline
        self._waiter: asyncio.Future[None] | None = None

    @property
    def is_ready(self) -> bool:
        response = self.response
        if response.is_complete or self.error:
            return True
        return self.is_stream and response.status == 200 and bool(response.chunks)

    def mark_sent(self) -> None:
        self.is_sent, self._heard_at = True, time.monotonic()

    def receive(self, data: bytes) -> None:
        self._heard_at = time.monotonic()
        try:
            self.response.feed(data)
        except ConnectionError as error:
            self.error = error.with_traceback(None)
        if self._waiter and self.is_ready:
            resolve(self._waiter)

    def fail(self, error: Exception) -> None:
        if not self.response.is_complete and not self.error:
            self.error = error
        if self._waiter:
            resolve(self._waiter)

    async def wait(self) -> None:
        """Waits in an event loop until the exchange is ready. It raises only if it is cancelled."""
        if self.is_ready:
            return
        self._waiter = asyncio.get_running_loop().create_future()
        if self.is_stream:  # the time that the reader took is no silence
            self._heard_at = time.monotonic()
        self._timer = Timer(self._time_left(), self._check_time)
        try:
            await self._waiter
        finally:
            self._timer.cancel()

    def end(self) -> None:
        release, self.release = self.release, None
        if release:
            release()

    def _time_left(self) -> float:
        return min(self._heard_at + self._timeout, self._deadline) - time.monotonic()

    def _check_time(self) -> None:
        left = self._time_left() if self.is_sent else self._timeout  # the attempt to connect has its own timeout
        if left > 0:
            self._timer = Timer(left, self._check_time)
        else:
            self.fail(TimeoutError("timed out"))
