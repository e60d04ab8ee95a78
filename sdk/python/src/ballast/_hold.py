"""A hold for the length of a `with` block."""

from __future__ import annotations

import os
import sys
from collections.abc import Coroutine
from types import EllipsisType
from typing import TYPE_CHECKING, Any, TypeVar

from . import _loop
from ._background import outlast, result_of
from ._charge import Charge, Rounding, checked_rounding
from ._inline import is_inline
from ._open_hold import OpenHold
from ._session import checked_id
from ._wire import Amount, Fields, read_cost
from .params import CaptureHoldOptions
from .types import AppliedAmount

if TYPE_CHECKING:
    from typing_extensions import Unpack

T = TypeVar("T")


class _Block:
    """The caller's handle. The timer that extends the hold does not refer to it, so that it can be collected."""

    id: str
    """The hold's id."""

    def __init__(self, hold: OpenHold) -> None:
        self._hold, self.id = hold, hold.id

    def __del__(self) -> None:
        # A block can end without its exit: a task is dropped, or Ctrl-C interrupts the exit itself.
        self._hold.is_abandoned = True

    def _open(self) -> Coroutine[Any, Any, None]:
        self._hold = self._hold.for_another_try()
        self.id = self._hold.id
        return self._hold.open()


class AsyncHold(_Block):
    """Money that is held while an `async with` block runs."""

    async def __aenter__(self) -> AsyncHold:
        await self._open()
        return self

    async def __aexit__(self, error_type: object = None, error: object = None, *_: object) -> None:
        if self._hold.leave(error):
            await outlast(self._hold.start(self._hold.release()))

    def charge(self, cost: Amount, *, rounding: Rounding | None = None) -> Coroutine[Any, Any, Charge]:
        """Charges for work that is delivered, even above the hold, and releases the rest. A cost of zero is free.

        It does not raise for a refusal, or for a charge that waits in the client's directory. The result says which
        happened. Without a directory, a charge that has no answer raises a PendingChargeError. If that error leaves
        the block, the client sends the charge no more.

        A cost with more decimal places than the ledger needs a `rounding`. Otherwise it raises an InvalidRequestError:
        nothing is booked, and the hold stays open for the corrected cost.
        """
        amount, rounding = read_cost(cost), checked_rounding(rounding)
        return self._end_now(self._hold.charge_or_raise(amount, rounding, is_awaited=True))

    def capture(
        self, amount: Amount | EllipsisType = ..., /, **options: Unpack[CaptureHoldOptions]
    ) -> Coroutine[Any, Any, AppliedAmount]:
        """Debits the amount, or all that is held, and releases the rest. An amount of zero voids the hold.

        Once you have called it, it is sent, even if your task is cancelled.
        After an UnknownOutcomeError you can call it again with the same arguments. It reuses the id.
        """
        return self._end_now(self._hold.capture(_capture_fields(amount, options)))

    def void(self) -> Coroutine[Any, Any, AppliedAmount]:
        """Releases the money. The end of the block does that too, unless the hold was captured."""
        return self._end_now(self._hold.void())

    def _end_now(self, work: Coroutine[Any, Any, T]) -> Coroutine[Any, Any, T]:
        """Starts before the result is awaited, because a task can be cancelled before it has begun."""
        if is_inline():  # the caller hands the coroutine to the loop's thread
            return self._end_later(work)
        return result_of(self._hold.start(work), f"The end of the hold {self.id}", self._hold.stop_awaiting)

    async def _end_later(self, work: Coroutine[Any, Any, T]) -> T:
        return await self._end_now(work)


class Hold(_Block):
    """Money that is held while a `with` block runs."""

    def __enter__(self) -> Hold:
        _loop.run(self._open(), self.id, changes=True)
        self._process = os.getpid()
        return self

    def __exit__(self, error_type: object = None, error: object = None, *_: object) -> None:
        self._hold.is_abandoned = True  # in case this is interrupted
        # A forked child leaves the hold to its parent. While Python shuts down, the hold can only expire.
        if sys.is_finalizing() or os.getpid() != self._process or not self._hold.leave(error):
            return
        if error_type is GeneratorExit or _loop.in_finalizer():
            _loop.send(self._hold.release(), f"The end of the hold {self.id}", self._hold.owner)
        else:
            _loop.run(self._hold.release(), self.id, changes=True, owner=self._hold.owner)

    def charge(self, cost: Amount, *, rounding: Rounding | None = None) -> Charge:
        """Charges for work that is delivered, even above the hold, and releases the rest. See AsyncHold.charge."""
        amount, rounding = read_cost(cost), checked_rounding(rounding)
        charging = self._hold.charge_or_raise(amount, rounding, is_awaited=not _loop.in_finalizer())
        charge = _loop.run_or_send(charging, self._hold.owner, self.id, self._hold.stop_awaiting)
        return charge or self._hold.bill(amount, rounding).outcome(pending=True)

    def capture(self, amount: Amount | EllipsisType = ..., /, **options: Unpack[CaptureHoldOptions]) -> AppliedAmount:
        """Debits the amount, or all that is held, and releases the rest. See AsyncHold.capture."""
        id = self._hold.unknown_capture or checked_id(options.get("id"))
        fields = _capture_fields(amount, options) | {"id": id}
        return _loop.change(self._hold.capture(fields), AppliedAmount, id, self._hold.owner)

    def void(self) -> AppliedAmount:
        """Releases the money. The end of the block does that too, unless the hold was captured."""
        return _loop.change(self._hold.void(), AppliedAmount, self.id, self._hold.owner)


def _capture_fields(amount: Amount | EllipsisType, options: CaptureHoldOptions) -> Fields:
    return {**options} if amount is ... else {**options, "amount": amount}
