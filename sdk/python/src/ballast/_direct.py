"""The connection on which a blocking caller sends its own request, without the library's event loop.

It serves only the quick case. The loop looks up names, and takes over a request whose answer is overdue.
"""

import asyncio
import selectors
import socket
import ssl
import threading
import time
from contextlib import suppress

from . import _http
from ._http import Address, Exchange
from ._pool import Pool

MAX_BYTES = 8 * 1024
"""A request of this size fits into the buffer of an idle socket."""
LOOKUP_LASTS = 30.0
_NOT_READY = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)


class DirectConnection:
    def __init__(self, address: Address, connected: socket.socket) -> None:
        self.address, self.idle_since = address, time.monotonic()
        self._socket, self._selector = connected, selectors.DefaultSelector()
        connected.setblocking(False)
        self._selector.register(connected, selectors.EVENT_READ)

    def is_usable(self) -> bool:
        """A request on a connection that the server has closed would have an unknown outcome."""
        if time.monotonic() - self.idle_since > _http.KEEP_SECONDS:
            return False
        try:
            return not self._selector.select(0) or self._read() is None  # TLS has messages of its own
        except OSError:
            return False

    def send(self, exchange: Exchange) -> None:
        exchange.mark_sent()
        try:
            self._socket.sendall(exchange.message)
        except OSError as error:
            exchange.fail(error)

    def wait(self, exchange: Exchange, patience: float) -> None:
        """Blocks until the exchange is ready or overdue."""
        while not exchange.is_ready and (left := exchange.begun + patience - time.monotonic()) > 0:
            if self._selector.select(left):
                self._receive(exchange)

    def hand_over(self, exchange: Exchange) -> None:
        """Lets the running event loop read the rest of the response, and close the connection."""
        loop, descriptor = asyncio.get_running_loop(), self._socket.fileno()

        def release() -> None:
            loop.remove_reader(descriptor)
            self.close()

        exchange.release = release
        loop.add_reader(descriptor, self._receive, exchange)

    def close(self) -> None:
        self._selector.close()
        self._socket.close()

    def _read(self) -> bytes | None:
        try:
            return self._socket.recv(65536)  # more than a record of TLS, so nothing stays in its buffer
        except _NOT_READY:
            return None

    def _receive(self, exchange: Exchange) -> None:
        try:
            if not exchange.is_ready and (data := self._read()) is not None:
                exchange.receive(data)
        except OSError as error:
            exchange.fail(error)


class Direct:
    """Lends the connection to one thread at a time. The calls of other threads share requests in the event loop."""

    def __init__(self, pool: Pool) -> None:
        self._pool = pool
        self.turn = threading.Lock()
        """A thread must hold this lock from `take` to `put_back`. It never waits for the lock."""
        self._idle: list[DirectConnection] = []  # a list, because `close` may take the connection at any time

    def take(self, address: Address, patience: float) -> DirectConnection | None:
        with suppress(IndexError):
            connection = self._idle.pop()
            if connection.address is address and connection.is_usable():
                return connection
            connection.close()
        return self._connect(address, patience)

    def put_back(self, connection: DirectConnection, exchange: Exchange) -> None:
        connection.idle_since = time.monotonic()
        self._idle.append(connection)
        if self._pool.is_closed or not exchange.response.keeps_alive:
            self.close()

    def close(self) -> None:
        with suppress(IndexError):
            self._idle.pop().close()

    def _connect(self, address: Address, patience: float) -> DirectConnection | None:
        peer = self._pool.peers.get(address)
        if not peer or (not address.ip_version and time.monotonic() - peer.found_at > LOOKUP_LASTS):
            return None
        connection = connecting = None
        try:
            connecting = socket.socket(peer.family)
            connecting.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connecting.settimeout(patience)
            connecting.connect(peer.address)
            if address.has_tls:
                connecting = self._pool.tls.wrap_socket(connecting, server_hostname=address.host)
            connection = DirectConnection(address, connecting)
        except OSError:  # the event loop tries again, and reports the error
            self._pool.peers.pop(address, None)
        finally:
            if connecting and not connection:
                connecting.close()
        return connection
