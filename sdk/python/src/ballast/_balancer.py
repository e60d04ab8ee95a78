"""Finds the requests that a load balancer has sent to a silent member.

Behind one URL, each request may reach another member, so an answer proves nothing about the other requests. If a
request is overdue, a probe follows it on another connection, and asks the cluster whether a member is silent. Only then
is the request sent again: a slow cluster gets no copies.
"""

import asyncio
import math
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import TypeVar

import anyio

from ._watchdog import GRACE, MOST_PATIENCE, Peers, SilenceError, dismiss

T = TypeVar("T")

MAX_RESENDS = 4
"""After so many resends, a request is left to finish, because it may be only slow."""


@dataclass(eq=False, slots=True)
class _Wait:
    scope: anyio.CancelScope
    resend_at: float
    """From this time on, the request may be abandoned."""
    on_overtaken: Callable[[], None] | None


class BalancerWatchdog:
    """Watches the requests to a client's only URL. They share its probes."""

    def __init__(self, count_silent: Callable[[], Awaitable[int | None]], peers: Peers) -> None:
        self._count_silent, self._peers = count_silent, peers
        self._overdue: set[_Wait] = set()
        self._probes: list[asyncio.Task[None]] = []  # since the last answer to a probe
        self._probed_at = -math.inf

    async def wait(
        self,
        answer: Awaitable[T],
        heartbeat: float = 0,
        resends: int = 0,
        on_overtaken: Callable[[], None] | None = None,
    ) -> T:
        """Returns the answer, or raises SilenceError. It calls `on_overtaken` if a later probe is answered first."""
        begun, loop = time.monotonic(), asyncio.get_running_loop()
        patience = self._peers.patience(heartbeat)
        backoff = self._peers.least_patience * 2**resends if resends < MAX_RESENDS else math.inf
        wait = _Wait(anyio.CancelScope(), begun + backoff, on_overtaken)
        timer: asyncio.TimerHandle

        def check() -> None:
            nonlocal timer
            self._overdue.add(wait)
            self._start_probe()
            timer = loop.call_later(self._peers.bounded((time.monotonic() - begun - heartbeat) / 4), check)

        timer = loop.call_later(patience, check)
        with wait.scope:
            try:
                result = await answer
            finally:
                timer.cancel()
                self._overdue.discard(wait)
                if not self._overdue:
                    self.disarm()
            if not heartbeat:  # answers that waited for an election must not delay the search for stuck requests
                self._peers.latencies.append(min(time.monotonic() - begun, patience / 2))
            return result
        raise SilenceError("a member behind this URL is silent")

    def disarm(self) -> None:
        dismiss(self._probes)
        self._probes.clear()

    def _start_probe(self) -> None:
        """Sends a probe if one is due. Earlier probes may be stuck too, so they only lengthen the pause."""
        pause = min(max(len(self._probes), 1) * self._peers.least_patience / 2, MOST_PATIENCE)
        if time.monotonic() >= self._probed_at + pause:
            self._probed_at = time.monotonic()
            self._probes.append(self._peers.start(self._probe(set(self._overdue))))

    async def _probe(self, earlier: set[_Wait]) -> None:
        if (silent := await self._count_silent()) is None:
            return
        self.disarm()
        await asyncio.sleep(GRACE)
        for wait in earlier & self._overdue:
            if wait.on_overtaken:
                wait.on_overtaken()
            if silent and time.monotonic() >= wait.resend_at:
                wait.scope.cancel()
