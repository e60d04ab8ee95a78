"""Decides whether work may begin while the cluster is away."""

import asyncio
import threading
import time
from collections.abc import Callable, Coroutine
from decimal import Decimal
from functools import partial, reduce
from typing import Any, NamedTuple, TypeVar

from . import _callbacks
from ._errors import UnavailableError, UnknownOutcomeError
from ._inline import enter_loop
from ._wire import EXACT, Amount, read_amount

T = TypeVar("T")

BillLater = Amount | Callable[[str], Amount]

PATIENCE = 5.0
"""After so many seconds without an answer, a client that bills later goes on. A failover takes less."""


def is_outage(error: BaseException | None) -> bool:
    """Reports whether a call failed because no member could serve it."""
    return is_outage(error.__cause__) if isinstance(error, UnknownOutcomeError) else isinstance(error, UnavailableError)


def _is_unserved(call: asyncio.Task[Any]) -> bool:
    return not call.done() or call.cancelled() or is_outage(call.exception())


class Loan(NamedTuple):
    """What work needs in place of a hold."""

    account: str
    take: Callable[[Decimal], bool]
    """Gets the account's limit, and reports whether that was enough."""


class Outage:
    """Knows whether the cluster is away, and what each account has got without a hold. Any thread may use it."""

    def __init__(self, limit: BillLater | None, is_watched: Callable[[], bool]) -> None:
        self._limit = limit if limit is None or callable(limit) else read_amount(limit)
        self.bills_later = limit is not None
        self._is_watched = is_watched
        """Reports whether charges are being sent, whose answers will show the end of the outage."""
        self._failed_at: float | None = None
        self._owed: dict[str, dict[str, Decimal]] = {}
        self._lock = threading.RLock()

    def note(self, is_away: bool) -> None:
        self._failed_at = time.monotonic() if is_away and self.bills_later else None

    @property
    def is_on(self) -> bool:
        """Reports whether work should go on without waiting for the cluster."""
        failed_at = self._failed_at
        return failed_at is not None and (self._is_watched() or time.monotonic() - failed_at < PATIENCE)

    async def ask(self, call: Callable[[], Coroutine[Any, Any, T]], loan: Loan | None = None) -> T | None:
        """Makes a call. Returns None if the cluster is away, the client bills later, and any `loan` is granted."""
        if not self.bills_later:
            return await call()
        await enter_loop()
        if self.is_on and (not loan or loan.take(await self._limit_of(loan.account))):
            return None
        task = asyncio.create_task(call())
        try:
            await asyncio.wait([task], timeout=PATIENCE)
            limit = await self._limit_of(loan.account) if loan and _is_unserved(task) else Decimal(0)
            self.note(is_away := _is_unserved(task))  # the answer may have come while the limit was looked up
            return None if is_away and (not loan or loan.take(limit)) else await task
        finally:
            task.cancel()

    async def _limit_of(self, account: str) -> Decimal:
        if callable(self._limit):
            return read_amount(await asyncio.wrap_future(_callbacks.submit(partial(self._limit, account))))
        return self._limit or Decimal(0)

    def lend(self, account: str, id: str, least: Decimal, most: Decimal, limit: Decimal) -> Decimal:
        """Reserves as much of the account's limit as it can. Returns 0 if that is less than `least`."""
        with self._lock:
            owed = self._owed.get(account, {})
            amount = min(most, reduce(EXACT.subtract, owed.values(), limit))
            if amount <= 0 or amount < least or id in owed:  # work with the same id would be charged only once
                return Decimal(0)
            self.owe(account, id, amount)
            return amount

    def owe(self, account: str, id: str, amount: Decimal) -> None:
        with self._lock:
            self._owed.setdefault(account, {})[id] = amount

    def release(self, account: str, id: str) -> None:
        with self._lock:
            self._owed.get(account, {}).pop(id, None)
            if not self._owed.get(account):
                self._owed.pop(account, None)
