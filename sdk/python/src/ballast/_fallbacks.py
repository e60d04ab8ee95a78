"""Keeps the members that a client was not given, and uses them while none of its own URLs serves.

A member decides what the client may learn. Calls move to a fallback only after it has answered a probe, so a fallback
that is out of reach delays no call.
"""

import asyncio
import contextvars
from contextlib import suppress
from urllib.parse import quote

from ._cluster import Cluster
from ._http import Response, address_of
from ._token import is_unprotected
from ._watchdog import Peers, find_substitute

CHECK_SECONDS = 3.0
FULL_CLUSTER = 3
"""A smaller cluster may grow at any time, so even an idle client keeps asking."""


class Fallbacks:
    """The use of the learned URLs in one event loop."""

    def __init__(self, peers: Peers, cluster: Cluster) -> None:
        self._peers, self._cluster = peers, cluster
        given = ",".join(quote(url, safe=":/[]") for url in peers.urls if "@" not in url)
        self.header = f"Ballast-Given-Urls: {given or 'none'}\r\n".encode()
        """What every request must carry."""
        self._in_use: str | None = None
        self._home = cluster.home
        """The cluster that the fallback in use belongs to."""
        self._noted: tuple[object, ...] = ()
        self._may_grow = False
        self._timer: asyncio.TimerHandle | None = None
        self._search: asyncio.Task[None] | None = None

    @property
    def in_use(self) -> str | None:
        return self._in_use if self._home is self._cluster.home else None

    def is_routine(self, member: str, response: Response) -> bool:
        """Reports whether an answer has nothing to learn from. Any thread may call it."""
        return response.status in (200, 422) and self._news(member, response) == self._noted

    def note(self, member: str, response: Response) -> None:
        """Learns from an answer of the client's cluster."""
        if response.status == 401:  # an idle client must raise no alert
            self._noted = ()
            self.stop()
        if response.status != 200:
            return
        if (news := self._news(member, response)) != self._noted:
            named, self._noted = response.headers.get(b"ballast-other-members"), news
            self._peers.learned[:] = urls = _safe_urls(named, member)
            self._cluster.voters[:] = _safe_urls(response.headers.get(b"ballast-voters"), member)
            self._may_grow = named is not None and len(self._peers.urls) + len(urls) < FULL_CLUSTER
        if (fallback := self.in_use) and member in self._peers.urls:
            self._peers.replace(fallback, member)
        self._check_later()

    def _news(self, member: str, response: Response) -> tuple[object, ...]:
        get = response.headers.get
        return (
            member,
            self._cluster.home,
            get(b"ballast-cluster"),
            get(b"ballast-other-members"),
            get(b"ballast-voters"),
        )

    def use(self, fallback: str | None) -> None:
        self._in_use = fallback
        self._home = self._cluster.home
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
        self._timer = None
        for url in self._peers.urls:
            self._peers.start(self._peers.probe(url, False))
        self._check_later()


def _safe_urls(named: bytes | None, member: str) -> list[str]:
    """Returns the named URLs that are valid, have the member's scheme, and would not expose the token."""
    urls = []
    for url in (named or b"").decode(errors="replace").split(","):
        with suppress(ValueError):
            if url.startswith(member.partition("/")[0]) and address_of(url) and not is_unprotected(url):
                urls.append(url)
    return urls
