"""Gives each request in flight a connection pool of its own.

httpx checks all connections of a pool at each request. It also assigns requests that begin together to the same idle
connection, and all but one of them then begin again. In one shared pool, that costs more than the requests do.
"""

import ssl
import time
from collections import deque
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager
from http.cookiejar import CookieJar
from typing import Any

import httpx

KEEP_SECONDS = 5.0
"""How long an idle connection may be reused."""

Start = Callable[[Coroutine[Any, Any, None]], object]
"""Runs a coroutine in the background."""


class Pools:
    def __init__(self, headers: dict[str, str], ca: str | None, start: Start) -> None:
        self._headers, self._tls, self._cookies = headers, ssl.create_default_context(cafile=ca), CookieJar()
        self._start = start
        self._all: list[httpx.AsyncClient] = []
        self.first = self._open()
        """Also serves feeds and probes."""
        self._is_first_lent = False
        self._idle: deque[tuple[float, httpx.AsyncClient]] = deque()
        """The other pools that are not lent, each with the time of its last use, oldest first."""

    def _open(self) -> httpx.AsyncClient:
        pool = httpx.AsyncClient(
            headers=self._headers,
            cookies=self._cookies,
            verify=self._tls,
            limits=httpx.Limits(max_connections=None, max_keepalive_connections=None, keepalive_expiry=KEEP_SECONDS),
            trust_env=False,  # a proxy for the internet is not the way to one's own database
        )
        self._all.append(pool)
        return pool

    @contextmanager
    def borrow(self) -> Iterator[httpx.AsyncClient]:
        """Lends the first pool, or else the one that was used last, whose connection is the most likely to be open."""
        self._close_unused()
        if self._is_first_lent:
            pool = self._idle.pop()[1] if self._idle else self._open()
        else:
            pool, self._is_first_lent = self.first, True
        try:
            yield pool
        finally:
            if pool is self.first:
                self._is_first_lent = False
            else:
                self._idle.append((time.monotonic(), pool))

    def _close_unused(self) -> None:
        """Closes the pools that a burst has left, because httpx closes old connections only in a pool that is used."""
        while self._idle and time.monotonic() - self._idle[0][0] > KEEP_SECONDS:
            self._start(self._remove(self._idle.popleft()[1]))

    async def _remove(self, pool: httpx.AsyncClient) -> None:
        await pool.aclose()
        self._all.remove(pool)

    async def close(self) -> None:
        for pool in self._all.copy():
            await pool.aclose()
