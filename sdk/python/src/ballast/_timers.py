"""Timers that cost next to nothing if they are cancelled soon, as nearly all timeouts are.

A new timer only enters a set. One sweep, within a second, hands the timers that are left to the event loop.
So a thread can start and cancel a timer without waking the library's loop.
"""

import asyncio
import contextvars
import math
import time
from collections.abc import Callable
from contextlib import suppress

from . import _loop

SWEEP_WITHIN = 1.0


class Timer:
    """Calls back in the caller's event loop, or else in the library's loop. Any thread may cancel it."""

    __slots__ = ("_callback", "_context", "_handle", "_sweeper", "_when")

    def __init__(self, delay: float, callback: Callable[[], object]) -> None:
        loop, now = _loop.current(), time.monotonic()
        self._callback: Callable[[], object] | None = callback
        self._when, self._context = now + delay, contextvars.copy_context()
        self._handle: asyncio.TimerHandle | None = None
        self._sweeper = sweeper = _sweepers.get(loop) or _add_sweeper(loop)
        sweeper.timers.add(self)
        if not now <= sweeper.sweep_at <= self._when:
            sweeper.sweep_in(min(delay, SWEEP_WITHIN))

    def cancel(self) -> None:
        self._callback = None
        self._sweeper.timers.discard(self)
        if self._handle:
            with suppress(RuntimeError):  # the loop is closed
                self._sweeper.loop.call_soon_threadsafe(self._handle.cancel)

    def _schedule(self) -> None:
        delay = max(self._when - time.monotonic(), 0)
        self._handle = self._sweeper.loop.call_later(delay, self._ring, context=self._context)

    def _ring(self) -> None:
        callback, self._callback, self._handle = self._callback, None, None
        if callback:
            callback()


class _Sweeper:
    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self.loop = loop
        self.timers: set[Timer] = set()
        self.sweep_at = math.inf

    def sweep_in(self, delay: float) -> None:
        when = time.monotonic() + delay
        self.loop.call_soon_threadsafe(self._arm, when, context=contextvars.Context())
        self.sweep_at = when

    def _arm(self, when: float) -> None:
        self.loop.call_later(max(when - time.monotonic(), 0), self._sweep)

    def _sweep(self) -> None:
        self.sweep_at = math.inf
        with suppress(KeyError):
            while True:
                self.timers.pop()._schedule()


_sweepers: dict[asyncio.AbstractEventLoop, _Sweeper] = {}


def _add_sweeper(loop: asyncio.AbstractEventLoop) -> _Sweeper:
    for other in list(_sweepers):
        if other.is_closed():
            _sweepers.pop(other, None)
    return _sweepers.setdefault(loop, _Sweeper(loop))
