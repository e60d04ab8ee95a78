"""Keeps the members that a client was not given, and uses them while none of its own URLs serves.

A member decides what the client may learn. Calls move to a fallback only after it has answered a probe, so a fallback
that is out of reach delays no call.
"""

import asyncio
import contextvars
from urllib.parse import quote

import httpx

from ._token import is_unprotected
from ._watchdog import Peers, find_substitute

CHECK_SECONDS = 3.0
FULL_CLUSTER = 3
"""A smaller cluster may grow at any time, so even an idle client keeps asking."""

is_checking = contextvars.ContextVar("is_checking", default=False)
"""Is true in the regular probes, which no call has caused."""


class Fallbacks:
    """The use of the learned URLs in one event loop."""

    def __init__(self, peers: Peers) -> None:
        self._peers = peers
        given = ",".join(quote(url, safe=":/[]") for url in peers.urls if "@" not in url)
        self.headers = {"Ballast-Given-Urls": given}
        """What every request must carry."""
        self.in_use: str | None = None
        self._may_grow = False
        self._timer: asyncio.TimerHandle | None = None
        self._search: asyncio.Task[None] | None = None

    def note(self, member: str, response: httpx.Response) -> None:
        """Learns from an answer. It raises if the server at a fallback does not know that URL."""
        named = response.headers.get("Ballast-Other-Members")
        if response.status_code == 404 and named is None and member not in self._peers.urls:
            raise ConnectionError("the server does not know this cluster's URL")
        if response.status_code == 401:  # an idle client must raise no alert
            self.stop()
        if response.status_code != 200:
            return
        scheme = member.partition("/")[0]
        urls = [url for url in (named or "").split(",") if url.startswith(scheme) and not is_unprotected(url)]
        self._peers.learned[:] = urls
        self._may_grow = named is not None and len(self._peers.urls) + len(urls) < FULL_CLUSTER
        if self.in_use and member in self._peers.urls:
            self._peers.replace(self.in_use, member)
        self._check_later()

    def use(self, fallback: str | None) -> None:
        self.in_use = fallback
        self._check_later()

    def search(self, failed: str) -> None:
        """Looks for a member that can serve, in the background."""
        if (self._peers.learned or self.in_use) and (not self._search or self._search.done()):
            self._search = self._peers.start(self._replace(failed))

    def stop(self) -> None:
        if self._timer:
            self._timer.cancel()
            self._timer = None

    async def _replace(self, failed: str) -> None:
        if substitute := await find_substitute(failed, self._peers):
            self._peers.replace(failed, substitute)

    def _check_later(self) -> None:
        if not self._timer and (self.in_use or self._may_grow):
            context = contextvars.Context()  # the checks belong to no caller's trace
            self._timer = asyncio.get_running_loop().call_later(CHECK_SECONDS, self._check, context=context)

    def _check(self) -> None:
        """Probes the client's own URLs. Their answers come to `note`."""
        is_checking.set(True)
        self._timer = None
        for url in self._peers.urls:
            self._peers.start(self._peers.probe(url, False))
        self._check_later()
