"""Gives each request in flight a connection pool of its own.

httpx checks all connections of a pool at each request. It also assigns requests that begin together to the same idle
connection, and all but one of them then begin again. In one shared pool, that costs more than the requests do.
"""

import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from http.cookiejar import CookieJar

import httpx


class Pools:
    def __init__(self, headers: dict[str, str], ca: str | None) -> None:
        self._headers, self._tls, self._cookies = headers, ssl.create_default_context(cafile=ca), CookieJar()
        self._all: list[httpx.AsyncClient] = []
        self.first = self._open()
        """Also serves feeds and probes."""
        self._idle = [self.first]

    def _open(self) -> httpx.AsyncClient:
        pool = httpx.AsyncClient(
            headers=self._headers,
            cookies=self._cookies,
            verify=self._tls,
            limits=httpx.Limits(max_connections=None, max_keepalive_connections=None),
            trust_env=False,  # a proxy for the internet is not the way to one's own database
        )
        self._all.append(pool)
        return pool

    @contextmanager
    def borrow(self) -> Iterator[httpx.AsyncClient]:
        """Lends the pool that was used last, because its connection is the most likely to be open."""
        pool = self._idle.pop() if self._idle else self._open()
        try:
            yield pool
        finally:
            self._idle.append(pool)

    async def close(self) -> None:
        for pool in self._all:
            await pool.aclose()
