"""The calls that wait to be sent.

The oldest goes first, unless some call would then miss its deadline. In that case the newest goes first, so that
answers still arrive in time. No call is shed before its deadline.
"""

import asyncio
import time
from collections import deque
from collections.abc import Iterable
from typing import Any, NamedTuple

from ._outage import PATIENCE
from ._request import Reply, Request, not_sent
from ._timers import Timer

PERIOD = 1.0
REVIEW_EVERY = 0.25
WAITED_TOO_LONG = "The request waited too long behind others, so the client or the cluster may be overloaded."


class Waiting(NamedTuple):
    request: Request
    future: asyncio.Future[Any]
    since: float


class Backlog:
    """A call that is shed gets a Reply in its future. Cancelled calls are dropped."""

    def __init__(self, in_flight: int) -> None:
        """`in_flight` is how many calls are on their way while others wait."""
        self._in_flight = in_flight
        self._calls: deque[Waiting] = deque()
        self._has_shed = self._newest_first = False
        self._period_began, self._answers = 0.0, 0
        self._paces = deque([0.0], maxlen=2)
        """The seconds per answer in the last two periods. A stall spoils only one period."""
        self._timer: Timer | None = None

    def __len__(self) -> int:
        return len(self._calls)

    def add(self, request: Request) -> asyncio.Future[Any]:
        loop, now = asyncio.get_running_loop(), time.monotonic()
        if not self._calls:
            self._has_shed = self._newest_first = False
            self._begin_period(now, 0.0)
        self._calls.append(Waiting(request, future := loop.create_future(), now))
        self._timer = self._timer or Timer(REVIEW_EVERY, self._review)
        return future

    def take(self, most: int, most_bytes: int = 0) -> list[Waiting]:
        """Removes the calls whose turn it is. They keep their order among themselves. The first may have any size."""
        taken: list[Waiting] = []
        size, now, end = 0, time.monotonic(), -1 if self._newest_first else 0
        while self._calls and len(taken) < most:
            if self._still_waits(call := self._calls[end], now):
                size += len(call.request.path) + len(call.request.body)
                if taken and size > most_bytes:
                    break
                taken.append(call)
            del self._calls[end]
        return taken[::-1] if self._newest_first else taken

    def note_replies(self, replies: Iterable[Reply]) -> None:
        now, served = time.monotonic(), sum(not reply.retryable for reply in replies)
        self._answers += served
        if served and now - self._period_began >= PERIOD:
            self._begin_period(now, (now - self._period_began) / self._answers)

    def _begin_period(self, now: float, last_pace: float) -> None:
        self._paces.append(last_pace)
        self._period_began, self._answers = now, 0

    def _still_waits(self, call: Waiting, now: float) -> bool:
        """Sheds the call if its deadline has passed."""
        if call.request.deadline <= now and not call.future.done():
            call.future.set_result(not_sent(WAITED_TOO_LONG))
            self._has_shed = True
        return not call.future.done()

    def _review(self) -> None:
        """Sheds what is overdue, and decides the order of the rest."""
        now, pace = time.monotonic(), min(self._paces)
        self._calls = deque(call for call in self._calls if self._still_waits(call, now))
        self._timer = Timer(REVIEW_EVERY, self._review) if self._calls else None
        # Passing over a call any sooner could begin an outage for bill_later.
        may_reorder = self._has_shed or (bool(self._calls) and now - self._calls[0].since >= PATIENCE)
        positions = enumerate(self._calls, self._in_flight + 1)
        self._newest_first = may_reorder and any(now + i * pace > call.request.deadline for i, call in positions)
