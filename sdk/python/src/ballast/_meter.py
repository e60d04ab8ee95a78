"""Charges for a stream as it goes: it holds a step, counts costs against it, charges them, and holds the next."""

from __future__ import annotations

import asyncio
import os
import sys
import threading
import time
from contextlib import suppress
from dataclasses import replace
from decimal import Decimal
from typing import TypedDict

from . import _background, _loop
from ._booking import is_wrong_cost
from ._charge import Bill, Charge, raise_if_unsaved
from ._cluster import Home
from ._errors import BallastError, RefusedError
from ._inline import Lock, enter_loop
from ._methods import GET_BUDGET
from ._open_hold import OpenHold, checked_timeout
from ._outage import is_outage
from ._platform import is_function
from ._queue import Queue
from ._refusals import HoldExpiredError
from ._session import new_id
from ._timers import Timer
from ._wire import EXACT, Amount, Duration, Fields, as_sent, read_amount, to_text

_ZERO = Decimal(0)


class MeterOptions(TypedDict, total=False):
    """The options of meter."""

    reference: str
    """Your own text, such as the id of the request. Every hold and capture of the meter has it."""
    code: int | str
    """Your own classification of the entries: a number, or a name that it has in the ledger."""
    timeout: Duration
    """After this time without a cost, the meter charges and releases its hold. Default: "1m"."""


def _step_id() -> str:
    """By the prefix, an account's activity knows that equal steps are no duplicates."""
    return f"meter-{new_id()}"


def _without_wrong_cost(charge: Charge) -> Charge:
    """The whole units of such a cost are booked, and the rest is a loss. An error would say that nothing was done."""
    return replace(charge, error=None) if charge.error and is_wrong_cost(charge.error) else charge


class _Step:
    """One hold of a meter. It does not refer to the meter, and charges even if that is dropped."""

    def __init__(self, queue: Queue, hold: OpenHold, idle: float) -> None:
        self._hold, self._idle, self._used = hold, idle, _ZERO
        self.loop = asyncio.get_running_loop()
        self._ended = asyncio.Event()
        self._counting = threading.RLock()  # a blocking caller counts inline, while the loop may end the step
        self._counted_at = time.monotonic()
        self._timer = Timer(idle, self._end_if_idle)
        self._charging = _background.start(queue.call, self._charge_at_end(), on_cancel=self.end)

    def count(self, cost: Decimal, overrun: bool = False) -> bool:
        """Counts the cost if the step is open, and has room for it or may be overrun."""
        with self._counting:
            used = EXACT.add(self._used, cost)
            if self._ended.is_set() or (used > self._hold.amount and not overrun):
                return False
            self._used, self._counted_at = used, time.monotonic()
            return True

    def end(self) -> None:
        self._timer.cancel()
        with self._counting:
            self._ended.set()

    def _end_if_idle(self) -> None:
        if (left := self._counted_at + self._idle - time.monotonic()) > 0:
            self._timer = Timer(left, self._end_if_idle)
        else:
            self.end()

    def charge(self) -> asyncio.Task[Charge]:
        """Ends the step, and returns the task that charges it. If an earlier one got no answer, it tries again."""
        self.end()
        if self._charging.done() and (self._charging.exception() or self._charging.result().pending):
            self._charging = self._hold.start(self._hold.charge(self._used))
        return self._charging

    async def _charge_at_end(self) -> Charge:
        await self._ended.wait()
        self._hold.leave()
        return await self._hold.charge(self._used)


class AsyncMeter:
    """Charges for a stream or a job as it goes. Use it in an `async with` block, or call `close`."""

    total: Decimal = _ZERO
    """The sum of the costs that were added."""
    _step: _Step | None = None
    _unit: Decimal | None = None
    """An amount with the ledger's decimal places, once the cluster has answered."""
    _may_have_caps = True
    _home: Home | None = None

    def __init__(self, queue: Queue, account: str, step: Amount, options: MeterOptions) -> None:
        if unknown := options.keys() - MeterOptions.__annotations__.keys():
            raise TypeError(f"A meter has no option {min(unknown)}. It has: reference, code, timeout.")
        self._queue, self._account, self._step_amount = queue, account, read_amount(step)
        self._details: Fields = dict(options)
        self._timeout = self._details.pop("timeout", None)
        self._idle = checked_timeout(self._timeout).total_seconds()
        self._adding = Lock()
        self._summing = threading.RLock()
        self._is_closed = False

    async def add(self, cost: Amount, *, overrun: bool = False) -> None:
        """Counts a cost. Call it before you deliver what it pays for: if it raises, the cost is not charged.

        It raises a RefusedError, such as InsufficientFundsError, when the money has run out.

        With `overrun`, the cost is for work that is already delivered, such as the usage in a model's last chunk. It
        is always counted, and booked even without money. A RefusedError then says that a part stays uncharged.
        """
        amount = read_amount(cost)
        if self._unit is not None and EXACT.quantize(amount, self._unit) != amount:
            raise ValueError(f"The cost {cost} has more decimal places than the ledger. Round it first.")
        if overrun:
            await enter_loop()
            return await self._add_delivered(amount)
        async with self._adding:
            self._check_open()
            while amount and not (self._step and self._step.count(amount)):
                await enter_loop()
                await self._charge()
                await self._hold(at_least=amount)
            self._add_to_total(amount)

    async def close(self) -> None:
        """Charges what was added, and releases the rest. During an outage the charge waits in the client's directory.

        Without a directory, it raises a PendingChargeError.
        """
        self._is_closed = True
        if step := self._step:
            await _background.outlast(charging := step.charge())
            charge = raise_if_unsaved(self._note(step, charging.result()))
            if charge.error and not charge.pending:
                raise charge.error

    async def __aenter__(self) -> AsyncMeter:
        return self

    async def __aexit__(self, error_type: object = None, *_: object) -> None:
        try:
            await self.close()
        except BallastError:
            if error_type is None:  # it is logged, and must not hide the block's own error
                raise

    def __del__(self) -> None:
        if self._step:
            with suppress(RuntimeError):  # the loop is closed
                self._step.loop.call_soon_threadsafe(self._step.end)

    def _add_to_total(self, amount: Decimal) -> None:
        with self._summing:
            self.total = EXACT.add(self.total, amount)

    def _check_open(self) -> None:
        if self._is_closed:
            raise RuntimeError("The meter is closed. Make a new one.")

    async def _add_delivered(self, amount: Decimal) -> None:
        """Counts the cost before it waits for anything, because the caller may be cancelled there."""
        self._add_to_total(amount)
        step = self._step
        if not amount or (step and step.count(amount)):
            return
        if step and step.count(amount, overrun=True):
            charge = await self._end(step)
        else:
            bill = Bill(_step_id(), self._account, to_text(amount), "none", as_sent(self._details))
            charge = raise_if_unsaved(_without_wrong_cost(await self._queue.charge(bill, self._home)))
        if charge.error and not charge.pending:
            raise charge.error

    async def _charge(self) -> None:
        """Ends the open step, and raises unless the work may go on."""
        error = (await self._end(self._step)).error if self._step else None
        if error and not (is_outage(error) and self._queue.outage.bills_later):
            raise error

    async def _end(self, step: _Step) -> Charge:
        return raise_if_unsaved(self._note(step, await _background.result_of(step.charge(), "A meter's charge")))

    def _note(self, step: _Step, charge: Charge) -> Charge:
        """Forgets the step, unless its charge was turned away, as with a wrong token. The next call repeats that."""
        if self._step is step and (not charge.pending or is_outage(charge.error)):
            self._step = None
        return _without_wrong_cost(charge)

    async def _room_below_caps(self) -> Decimal | None:
        """Asks before a hold, because a hold that a cap refuses would tell its owner that work was refused."""
        try:
            budget = await self._queue.call(GET_BUDGET, {"account": self._account, "code": self._details.get("code")})
        except BallastError as error:
            if is_outage(error):
                raise
            self._may_have_caps = False
            return None  # if something is wrong, the hold will say so
        self._may_have_caps = any(level.caps or level.calendar_caps or level.code_caps for level in budget.levels)
        return Decimal(budget.spendable)

    async def _hold(self, at_least: Decimal = _ZERO) -> AsyncMeter:
        """Holds the next step, or what is left of the money if that is enough."""
        self._queue.admit()
        amount, has_expired = max(self._step_amount, at_least), False
        room = await self._queue.outage.ask(self._room_below_caps) if self._may_have_caps else None
        if room and at_least <= room < amount:
            amount = room
        while True:
            fields = {"id": _step_id(), "account": self._account, "amount": amount, "timeout": self._timeout}
            hold = OpenHold(self._queue, self._details | fields, at_least)
            try:
                await hold.open()
                break
            except HoldExpiredError:  # its answer took longer than its timeout, which says nothing about the money
                if has_expired:
                    raise
                has_expired = True
            except RefusedError as refusal:
                if not (refusal.available and at_least <= refusal.available < amount):
                    raise
                amount = refusal.available
        if hold.state == "made":
            self._unit = hold.amount
        self._step, self._home = _Step(self._queue, hold, self._idle), hold.home
        if self._is_closed:  # by another task, meanwhile
            await self._charge()
            self._check_open()
        return self


class Meter:
    """Charges for a stream or a job as it goes. Use it in a `with` block, or call `close`."""

    def __init__(self, meter: AsyncMeter) -> None:
        self._meter, self._process = _loop.run(meter._hold(), changes=True, inline=False), os.getpid()

    @property
    def total(self) -> Decimal:
        """The sum of the costs that were added."""
        return self._meter.total

    def add(self, cost: Amount, *, overrun: bool = False) -> None:
        """Counts a cost. Call it before you deliver what it pays for. See AsyncMeter.add."""
        if os.getpid() != self._process:
            raise RuntimeError("The meter belongs to the process before the fork. Make a new one.")
        if overrun or _loop.in_finalizer():
            _loop.run_or_send(self._meter.add(cost, overrun=overrun), self._meter._queue.call)
        else:
            _loop.run(self._meter.add(cost))

    def close(self) -> None:
        """Charges what was added, and releases the rest. See AsyncMeter.close."""
        self.__exit__()

    def __enter__(self) -> Meter:
        return self

    def __exit__(self, error_type: object = None, *_: object) -> None:
        # A forked child leaves the meter to its parent. Before Python shuts down, the library has charged it.
        if sys.is_finalizing() or os.getpid() != self._process:
            return
        # A function must wait for the charge, because it is frozen after its response.
        if (error_type is GeneratorExit and not is_function()) or _loop.in_finalizer():
            _loop.send(self._meter.__aexit__(GeneratorExit), "The end of a meter")
        else:
            _loop.run(self._meter.__aexit__(error_type), changes=True, owner=self._meter._queue.call, inline=False)
