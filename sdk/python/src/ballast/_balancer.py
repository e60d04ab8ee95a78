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
from functools import partial

from ._http import Exchange
from ._timers import Timer
from ._watchdog import GRACE, MOST_PATIENCE, Peers, SilenceError, dismiss

MAX_RESENDS = 4
"""After so many resends, a request is left to finish, because it may be only slow."""


@dataclass(eq=False, slots=True)
class _Wait:
    exchange: Exchange
    heartbeat: float
    resend_at: float
    """From this time on, the request may be abandoned."""
    on_overtaken: Callable[[], None] | None
    timer: Timer | None = None


class BalancerWatchdog:
    """Watches the requests to a client's only URL. They share its probes."""

    def __init__(self, count_silent: Callable[[], Awaitable[int | None]], peers: Peers) -> None:
        self._count_silent, self._peers = count_silent, peers
        self._overdue: set[_Wait] = set()
        self._probes: list[asyncio.Task[None]] = []  # since the last answer to a probe
        self._probed_at = -math.inf

    async def wait(
        self,
        exchange: Exchange,
        heartbeat: float = 0,
        resends: int = 0,
        on_overtaken: Callable[[], None] | None = None,
    ) -> None:
        """Waits for the exchange, or fails it with a SilenceError.

        It calls `on_overtaken` if a later probe is answered first.
        """
        begun, patience = exchange.begun, self._peers.patience(heartbeat)
        backoff = self._peers.least_patience * 2**resends if resends < MAX_RESENDS else math.inf
        wait = _Wait(exchange, heartbeat, begun + backoff, on_overtaken)
        wait.timer = Timer(begun + patience - time.monotonic(), partial(self._check, wait))
        try:
            await exchange.wait()
        finally:
            wait.timer.cancel()
            self._overdue.discard(wait)
            if self._probes and not self._overdue:
                self.disarm()
        if not heartbeat and not exchange.error:
            # Answers that waited for an election must not delay the search for stuck requests.
            self._peers.latencies.append(min(time.monotonic() - begun, patience / 2))

    def _check(self, wait: _Wait) -> None:
        self._overdue.add(wait)
        self._start_probe()
        pause = self._peers.bounded((time.monotonic() - wait.exchange.begun - wait.heartbeat) / 4)
        wait.timer = Timer(pause, partial(self._check, wait))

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
                wait.exchange.fail(SilenceError("a member behind this URL is silent"))
