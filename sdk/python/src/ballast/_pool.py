"""The connections of one event loop. Each request in flight has a connection of its own."""

import asyncio
import functools
import socket
import ssl
import time
from collections import defaultdict, deque
from typing import Any, NamedTuple, cast

from . import _http
from ._http import Address, Exchange

NEXT_ADDRESS_AFTER = 0.25
"""If a name has several addresses, the next one is tried after so many seconds, as RFC 8305 advises."""
MAX_UNREAD_CHUNKS = 4


class Peer(NamedTuple):
    """The socket address behind a URL."""

    family: int
    address: Any
    found_at: float


class Connection(asyncio.Protocol):
    transport: asyncio.Transport
    idle_since = 0.0
    exchange: Exchange | None = None

    def __init__(self, open_connections: "set[Connection]") -> None:
        self._open = open_connections

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)
        self._open.add(self)

    def data_received(self, data: bytes) -> None:
        exchange = self.exchange
        if not exchange or exchange.response.is_complete or exchange.error:
            self.close()
            return
        exchange.receive(data)
        if exchange.is_stream and exchange.is_ready and len(exchange.response.chunks) > MAX_UNREAD_CHUNKS:
            self.transport.pause_reading()

    def eof_received(self) -> None:
        self.data_received(b"")
        self._open.discard(self)

    def connection_lost(self, error: Exception | None) -> None:
        self._open.discard(self)
        if self.exchange:
            self.exchange.fail(error or ConnectionError("the connection was closed"))

    def close(self) -> None:
        if self in self._open:
            self._open.discard(self)
            self.transport.abort()  # a silent server would never confirm the end of TLS


class Pool:
    def __init__(self, ca: str | None) -> None:
        self._ca = ca
        self._open: set[Connection] = set()
        self._idle: defaultdict[Address, deque[Connection]] = defaultdict(deque)
        """The connection that was used last is at the end."""
        self._connecting: dict[asyncio.Task[None], Exchange] = {}
        self.peers: dict[Address, Peer] = {}
        self.is_closed = False

    @functools.cached_property
    def tls(self) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=self._ca)
        context.set_alpn_protocols(["http/1.1"])
        return context

    def start(self, address: Address, exchange: Exchange, connect_timeout: float, may_reuse: bool = True) -> None:
        """Sends a request. The exchange gets the response, or the error."""
        if self.is_closed:
            exchange.fail(ConnectionError("the client was closed"))
        elif may_reuse and (connection := self._take_idle(address)):
            self._send(address, connection, exchange)
        else:
            task = asyncio.create_task(self._connect_and_send(address, exchange, connect_timeout))
            self._connecting[task] = exchange
            task.add_done_callback(self._end_connecting)
            exchange.release = exchange.release or task.cancel

    def resume(self, exchange: Exchange) -> None:
        """Reads more of a stream, whose reader has caught up."""
        for connection in self._open:
            if connection.exchange is exchange:
                connection.transport.resume_reading()

    def close(self) -> None:
        self.is_closed = True
        for task in self._connecting:
            task.cancel()
        for connection in self._open.copy():
            connection.close()

    def _take_idle(self, address: Address) -> Connection | None:
        """Also closes the connections that a burst or a failover has left."""
        oldest = time.monotonic() - _http.KEEP_SECONDS
        for idle in self._idle.values():
            while idle and idle[0].idle_since < oldest:
                idle.popleft().close()
        idle = self._idle[address]
        while idle:
            if (connection := idle.pop()) in self._open:
                return connection
        return None

    def _send(self, address: Address, connection: Connection, exchange: Exchange) -> None:
        connection.exchange = exchange
        exchange.release = functools.partial(self._release, address, connection, exchange)
        exchange.mark_sent()
        connection.transport.write(exchange.message)

    def _release(self, address: Address, connection: Connection, exchange: Exchange) -> None:
        connection.exchange = None
        if exchange.response.keeps_alive and not exchange.is_stream:
            connection.idle_since = time.monotonic()
            self._idle[address].append(connection)
        else:
            connection.close()

    async def _connect_and_send(self, address: Address, exchange: Exchange, timeout: float) -> None:
        loop = asyncio.get_running_loop()
        timer = loop.call_later(timeout, exchange.fail, TimeoutError("timed out"))
        try:
            tls: dict[str, Any] = {"ssl": self.tls, "server_hostname": address.host} if address.has_tls else {}
            connected = await _connect(address)
            peer = Peer(connected.family, connected.getpeername(), time.monotonic())
            _, connection = await loop.create_connection(lambda: Connection(self._open), sock=connected, **tls)
        except Exception as error:
            exchange.fail(error)
            return
        finally:
            timer.cancel()
        self.peers[address] = peer
        if exchange.error or connection not in self._open:
            connection.close()
        else:
            self._send(address, connection, exchange)

    def _end_connecting(self, task: asyncio.Task[None]) -> None:
        if not (exchange := self._connecting.pop(task)).is_sent:
            exchange.fail(ConnectionError("the connection was closed"))


async def _connect(address: Address) -> socket.socket:
    """Returns a socket for the first of a host's addresses that answers. uvloop has no such option."""
    if address.ip_version:
        family = socket.AF_INET6 if address.ip_version == 6 else socket.AF_INET
        return await _connect_to(family, (address.host, address.port))
    found = await asyncio.get_running_loop().getaddrinfo(address.host, address.port, type=socket.SOCK_STREAM)
    tries: list[asyncio.Task[socket.socket]] = []
    winner = None
    try:
        while found or not all(task.done() for task in tries):
            if found:
                family, *_, target = found.pop(0)
                tries.append(asyncio.create_task(_connect_to(family, target)))
            running, patience = [task for task in tries if not task.done()], NEXT_ADDRESS_AFTER if found else None
            if running:
                await asyncio.wait(running, timeout=patience, return_when=asyncio.FIRST_COMPLETED)
            if winner := next((task for task in tries if task.done() and not task.exception()), None):
                return winner.result()
        return tries[0].result()  # it raises
    finally:
        for task in tries:
            if task is not winner and not task.cancel() and not task.cancelled() and not task.exception():
                task.result().close()


async def _connect_to(family: int, target: Any) -> socket.socket:
    # asyncio sets TCP_NODELAY only on a socket that names its protocol.
    connecting = socket.socket(family, socket.SOCK_STREAM, socket.IPPROTO_TCP)
    try:
        connecting.setblocking(False)
        await asyncio.get_running_loop().sock_connect(connecting, target)
    except BaseException:
        connecting.close()
        raise
    return connecting
