"""Tells a silent member, which calls must leave, from a slow cluster, which must not get them twice.

If a member's answers are overdue, it gets a probe. If that is overdue too, the other members get one. A probe needs the
leader, so the member counts as silent only when another one can serve and it cannot.
"""

import asyncio
import time
from collections import deque
from collections.abc import Callable, Coroutine, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, TypeVar

from ._background import end_with_loop
from ._http import Exchange
from ._timers import Timer

T = TypeVar("T")

LEAST_PATIENCE, MOST_PATIENCE = 0.15, 2.0
OVERDUE_FACTOR = 4
"""An answer is overdue after so many times the usual latency. A new connection with TLS takes three."""
GRACE = 0.05
"""After an election, healthy members answer their probes at nearly the same time."""
LINGER = 1.0
"""A probe that is no longer needed may run for so long, because a member counts a cancelled request as a failure."""


class SilenceError(Exception):
    """The wait was given up, because another member can serve."""


@dataclass
class Peers:
    """What the watchdogs of a client share."""

    urls: Sequence[str]
    learned: list[str]
    """The URLs of the members that the client was not given. Its sessions share this list."""
    probe: Callable[[str, bool], Coroutine[Any, Any, bool]]
    """Reports whether a member can serve, given whether it is the watched one. It does not raise."""
    replace: Callable[[str, str], None]
    """Is called with a silent member, and with one that can serve."""
    least_patience: float
    latencies: deque[float] = field(default_factory=lambda: deque(maxlen=9))
    tasks: set[asyncio.Task[Any]] = field(default_factory=set)

    def patience(self, heartbeat: float = 0) -> float:
        """Returns the time after which an answer is overdue."""
        if heartbeat:
            return heartbeat + LEAST_PATIENCE  # heartbeats keep their pace, however distant the member is
        latencies = sorted(self.latencies) or [0.0]
        return self.bounded(OVERDUE_FACTOR * latencies[(len(latencies) - 1) // 2])

    def bounded(self, seconds: float) -> float:
        return min(max(self.least_patience, seconds), MOST_PATIENCE)

    def start(self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        self.tasks.add(task := asyncio.create_task(work))
        task.add_done_callback(self.tasks.discard)
        end_with_loop(task)
        return task


class Watchdog:
    """Watches the waits for one member. They share its probes."""

    def __init__(self, member: str, peers: Peers) -> None:
        self._member, self._peers = member, peers
        self._waits: set[Exchange] = set()
        self._alarm: Timer | asyncio.Task[None] | None = None

    async def wait(self, exchange: Exchange, heartbeat: float = 0, **_for_one_url: object) -> None:
        """Waits for the exchange, or fails it with a SilenceError. A feed's next part is due after its `heartbeat`.

        If the caller is cancelled, the check goes on, so that calls with short deadlines leave a silent member too.
        """
        self._waits.add(exchange)
        self._arm(heartbeat, waited=time.monotonic() - exchange.begun)
        try:
            await exchange.wait()
        finally:
            self._waits.discard(exchange)
        if not exchange.error:
            if not heartbeat:
                self._peers.latencies.append(time.monotonic() - exchange.begun)
            self.disarm()
            self._arm()
        elif not self._waits:
            self.disarm()

    def disarm(self) -> None:
        if self._alarm:
            self._alarm.cancel()
            self._alarm = None

    def _arm(self, heartbeat: float = 0, waited: float = 0) -> None:
        if self._waits and not self._alarm:
            self._alarm = Timer(self._peers.patience(heartbeat) - waited, self._ring)

    def _ring(self) -> None:
        self._alarm = self._peers.start(self._check())

    async def _check(self) -> None:
        pause = self._peers.patience()
        while not (substitute := await find_substitute(self._member, self._peers)):
            await asyncio.sleep(pause := min(2 * pause, MOST_PATIENCE))
            if not self._waits:
                break
        self._alarm = None
        if substitute:
            self._peers.replace(self._member, substitute)
            for exchange in self._waits:
                exchange.fail(SilenceError("it is silent, and another member can serve"))
            self._waits.clear()


async def find_substitute(member: str, peers: Peers) -> str | None:
    """Returns a member that can serve, unless this member can. The client's own URLs get a head start."""
    own = peers.start(peers.probe(member, True))
    probes = {own: member}

    async def ask(urls: Iterable[str]) -> None:
        probes.update({peers.start(peers.probe(url, False)): url for url in urls if url != member})
        while not any(map(_serves, probes)) and not all(probe.done() for probe in probes if probe is not own):
            await asyncio.wait([probe for probe in probes if not probe.done()], return_when=asyncio.FIRST_COMPLETED)

    try:
        await asyncio.wait([own], timeout=peers.least_patience)
        if _serves(own):
            return None
        with suppress(asyncio.TimeoutError):
            await asyncio.wait_for(ask(peers.urls), peers.patience())
        if not any(map(_serves, probes)):
            await ask(peers.learned)
        await asyncio.wait([own], timeout=GRACE)
        return None if _serves(own) else next((url for probe, url in probes.items() if _serves(probe)), None)
    finally:
        dismiss(probes)


def dismiss(probes: Iterable[asyncio.Task[Any]]) -> None:
    """Ends probes that are no longer needed."""
    for probe in probes:
        with suppress(RuntimeError):  # the loop is closed
            probe.get_loop().call_later(LINGER, probe.cancel)


def _serves(probe: asyncio.Task[bool]) -> bool:
    return probe.done() and not probe.cancelled() and probe.result()
