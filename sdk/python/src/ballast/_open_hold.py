"""The rules of a hold that the library keeps open. The blocks of both clients and the meters run this code."""

import asyncio
import gc
import re
import time
from collections.abc import Coroutine
from contextlib import suppress
from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from typing import Any, TypeVar

from . import _background
from ._background import log
from ._charge import Bill, Charge, HoldState, Rounding, raise_if_unsaved
from ._cluster import Binding, scale_in
from ._errors import (
    BallastError,
    InvalidRequestError,
    PendingChargeError,
    RefusedError,
    UnknownOutcomeError,
    unknown_outcome,
)
from ._inline import Lock, enter_loop
from ._methods import CAPTURE_HOLD, CREATE_HOLD, EXTEND_HOLD, VOID_HOLD
from ._outage import Loan, is_outage
from ._queue import PAUSE, Kept, Queue
from ._refusals import ConflictError
from ._request import Delivery
from ._session import DELIVERY, checked_id
from ._timers import Timer
from ._unicode import checked_name
from ._wire import Duration, Fields, Route, as_sent, read_amount, read_duration, to_text
from .types import AppliedAmount

T = TypeVar("T")

DEFAULT_TIMEOUT = timedelta(minutes=1)
FINALIZER_SECONDS = 1.0
"""The time that the collector gets for the finalizers that it has found."""
NO_VERSION = 2**53 - 1
"""A version that no account reaches."""
DETAILS = ("reference", "code", "event_time")
"""The fields that a hold passes on to its charge or its void."""


def checked_timeout(timeout: Duration | None) -> timedelta:
    length = DEFAULT_TIMEOUT if timeout is None else read_duration(timeout)
    if length.total_seconds() <= 0:
        raise ValueError(f"The hold's timeout must be more than 0, but is {timeout}.")
    return length


def _is_pending_charge(error: object, id: str) -> bool:
    """Looks into groups and causes too, because a TaskGroup or a framework wraps the error that has ended the work."""
    errors = [error]
    for one in errors:
        if isinstance(one, PendingChargeError) and one.id == id:
            return True
        group = getattr(one, "exceptions", None)
        inner = [getattr(one, "__cause__", None), *(group if isinstance(group, tuple) else ())]
        errors += [other for other in inner if not any(other is seen for seen in errors)]
    return False


def _still_pending(id: str) -> UnknownOutcomeError:
    detail = "The capture has no answer yet. The client keeps it and sends it again, so do not charge in another way."
    return UnknownOutcomeError({"code": "outcome_unknown", "detail": detail}, id)


_last_collection = 0.0


def _collect_abandoned_blocks(seconds_apart: float) -> None:
    """Starlette leaves the generator of a stream in a cycle, which a quiet process may never collect by itself."""
    global _last_collection
    if gc.isenabled() and time.monotonic() - _last_collection >= max(seconds_apart, FINALIZER_SECONDS):
        gc.collect()
        _last_collection = time.monotonic()


class OpenHold:
    """Extends a hold until it ends. Its charges, captures and voids run in order.

    They must not be cancelled. So pass them to `start`, or run them inline with the hold's `owner`.
    """

    def __init__(self, queue: Queue, fields: Fields, least: Decimal | None = None) -> None:
        """`least` is given for a meter's step: during an outage, it can do with that much."""
        if fields.get("in_parts"):
            raise ValueError("A block captures its hold once. For several captures, use create_hold and capture_hold.")
        self.id = checked_id(fields.get("id"))
        self.is_abandoned = False
        """Nothing will leave the block. Any thread may set this."""
        self.amount = Decimal(0)
        """What is held, or lent during an outage."""
        self.state: HoldState = "none"
        self._queue, self._least, self._of_block = queue, least, least is None
        self._account = checked_name("account", to_text(fields["account"]))
        self._details = as_sent({name: fields[name] for name in DETAILS if fields.get(name)})
        self._kept: Kept | None = None
        self._has_callers_id = self._of_block and fields.get("id") is not None
        self._timeout = checked_timeout(fields.get("timeout"))
        self._interval = self._timeout.total_seconds() / 3
        self.owner, self._fields = queue.call, fields | {"id": self.id, "timeout": self._timeout}
        self._binding = Binding(None)
        self._call = queue.call_in(self._binding)
        self.home = queue.cluster.home
        """The cluster in which the work began."""
        self._scale: int | None = None
        self._opened_at: float | None = None
        """Is set while the work runs."""
        self._timer: Timer | None = None
        self._extensions: set[asyncio.Task[None]] = set()
        self._is_awaited = False
        self._ended = False
        self._was_given_up = False
        self._is_unanswered = False
        """The call for the hold has begun, and no answer says whether the hold was made."""
        self._delivery = Delivery()
        self._ending = Lock()
        self.unknown_capture: str | None = None
        """The id of a capture that may yet take effect."""

    def for_another_try(self) -> "OpenHold":
        """Returns a hold with a new id if this one was given up, because this one may be voided at any time."""
        return OpenHold(self._queue, self._fields | {"id": None}) if self._was_given_up else self

    async def open(self) -> None:
        self._queue.admit(self.id)
        self.is_abandoned = False
        self._binding.home = None
        try:
            await self._queue.outage.ask(self._hold, Loan(self._account, self._borrow))
        except BallastError:
            self._bind()
            if not self._of_block:  # a block's caller may come back with the error's id
                self._void_unanswered()
            raise
        except asyncio.CancelledError:
            self._bind()
            if not self._has_callers_id:  # the caller may come back for that hold, or another worker may share it
                self._was_given_up = True
                self._is_unanswered |= self.state == "made"
                self._void_unanswered()
            raise
        self._bind()
        self._opened_at = time.monotonic()
        self._extend_later()

    def _bind(self) -> None:
        """Keeps all further calls in the cluster that has got the hold."""
        self._binding.home = self.home = self._queue.cluster.home

    def _borrow(self, limit: Decimal) -> bool:
        most = read_amount(self._fields["amount"])
        least = most if self._least is None else self._least
        if lent := self._queue.outage.lend(self._account, self.id, least, most, limit):
            self.state, self.amount = "maybe", lent
        return bool(lent)

    async def _hold(self) -> None:
        self._is_unanswered = True
        try:
            applied: AppliedAmount = await self._call(CREATE_HOLD, self._fields | {DELIVERY: self._delivery})
        except BallastError as error:
            self._is_unanswered = isinstance(error, UnknownOutcomeError)
            raise
        if applied.replayed:
            try:
                await self._extend()  # if the hold has ended since its first answer, fail before the work is done
            except RefusedError:
                raise
            except BallastError as error:  # it speaks only of the extension, and the hold was made
                raise unknown_outcome(error, self.id) from error
        self.state, self.amount, self._is_unanswered = "made", applied.amount, False
        self._scale = scale_in(applied.amount)

    def _void_unanswered(self) -> None:
        if self._is_unanswered and not self._has_callers_id:
            self._is_unanswered = False
            closing = asyncio.get_running_loop().create_future()
            task = _background.start(self.owner, self._fence_or_void(closing), on_cancel=closing.cancel)
            _background.end_with_loop(task)

    async def _fence_or_void(self, closing: asyncio.Future[None]) -> None:
        """Uses up the hold's id with a hold that is certain to be refused. After a conflict, it voids the real hold.

        A repeat of the hold could open a top-up. A void of a missing hold uses up no id, because the door refuses it.
        """
        if not await self._delivery.may_have_effect():
            return
        fence = {"id": self.id, "account": self._account, "amount": self._fields["amount"], "if_version": NO_VERSION}
        expiry = time.monotonic() + self._timeout.total_seconds()
        while True:
            try:
                with suppress(ConflictError):
                    await self._call(CREATE_HOLD, dict(fence))
                await self._call(VOID_HOLD, self._details | {"hold": self.id})
                return
            except RefusedError:
                return  # it will never be made, or has ended
            except BallastError as error:
                is_gone = self.home is not self._queue.cluster.home
                if not is_outage(error) or is_gone or closing.done() or time.monotonic() >= expiry:
                    log.warning("The hold %s could not be voided, and will expire: %s", self.id, error)
                    return
            await asyncio.wait([closing], timeout=PAUSE)

    def leave(self, error: object = None) -> bool:
        """Notes the end of the block, with the error that leaves it. Returns True if `release` must follow."""
        self._opened_at = None
        self.stop_extending()
        self.stop_awaiting()  # the hold does not stay open for a corrected cost
        if error and _is_pending_charge(error, self.id):
            if self._queue.withdraw(self.id):
                self._ended = True  # a void would wait for the cluster again, so the hold expires
            if self._kept and not self._kept.file:
                self._kept = None
        return not self._ended or self._ending.is_locked or bool(self._kept and self._kept.is_unreported)

    @property
    def _is_in_block(self) -> bool:
        """Reports whether the error of a pending charge can still leave the block."""
        return self._of_block and self._opened_at is not None

    def bill(self, cost: Decimal, rounding: Rounding | None = None) -> Bill:
        return Bill(self.id, self._account, to_text(cost), self.state, self._details, rounding=rounding)

    def start(self, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        return _background.start(self.owner, work)

    def charge_or_raise(
        self, cost: Decimal, rounding: Rounding | None, is_awaited: bool
    ) -> Coroutine[Any, Any, Charge]:
        """With `is_awaited`, a wrong cost raises, and the hold stays open for the corrected cost."""

        async def charge() -> Charge:
            return raise_if_unsaved(await self.charge(cost, rounding))

        self._is_awaited = is_awaited
        return charge()

    def stop_awaiting(self) -> None:
        self._is_awaited = False
        if self._kept:
            self._kept.stop_awaiting()

    async def charge(self, cost: Decimal, rounding: Rounding | None = None) -> Charge:
        """Unless a caller awaits the charge, every error is in the result."""
        if not cost:
            await self.release()
            return self.bill(cost).outcome()
        async with self._ending:
            had_ended = self._ended
            try:
                kept = self._hand_over(self.bill(cost, rounding), self._is_awaited)
                return await self._queue.send(kept, self._is_in_block)
            except InvalidRequestError:
                self._take_back(had_ended)
                raise

    def _take_back(self, had_ended: bool) -> None:
        self._ended, self._kept = had_ended, None
        if self.state == "maybe" and not had_ended:
            self._queue.outage.owe(self._account, self.id, self.amount)
        if self._opened_at is not None and not had_ended:
            self._extend_later(max(self._next_extension - time.monotonic(), 0))

    def _hand_over(self, bill: Bill, is_awaited: bool = False) -> Kept:
        """Leaves the end of the hold to the queue."""
        if self._kept and self._kept.bill.cost != bill.cost:
            raise ValueError(f"The hold {self.id} is charged with {self._kept.bill.amount}. It takes no other cost.")
        self.stop_extending()
        self._ended, self._kept = True, self._kept or self._queue.keep(bill, self.home, self._scale, is_awaited)
        return self._kept

    async def capture(self, fields: Fields) -> AppliedAmount:
        if "amount" in fields and re.fullmatch(r"0+(\.0*)?", to_text(fields["amount"])):
            return await self.void()
        async with self._ending:
            fields = fields | {"id": self.unknown_capture or checked_id(fields.get("id"))}
            # After an error the caller may charge in another way, so a capture is kept only if it has no hold to end.
            if fields.get("credit_account") or (not self._kept and self.state != "maybe"):
                return await self._send_capture(fields)
            charge = raise_if_unsaved(await self._queue.send(kept := self._keep_capture(fields), self._is_in_block))
            if kept.applied:
                return kept.applied
            raise charge.error if charge.error and not charge.pending else _still_pending(fields["id"])

    def _keep_capture(self, fields: Fields) -> Kept:
        self.unknown_capture, capture = fields["id"], as_sent(fields)
        own = {name: capture[name] for name in DETAILS if capture.get(name)}
        inherited = {name: value for name, value in self._details.items() if name != "event_time"}
        details = {"reference": fields["id"]} | inherited | own
        bill = self.bill(read_amount(fields.get("amount", self.amount)))
        return self._hand_over(replace(bill, details=details, capture=capture))

    async def _send_capture(self, fields: Fields) -> AppliedAmount:
        try:
            return await self._end(CAPTURE_HOLD, fields)
        except UnknownOutcomeError:
            self.unknown_capture = fields["id"]
            raise
        except BallastError as error:
            is_recorded = isinstance(error, RefusedError) and error.attempt is not None
            if self.unknown_capture and not is_recorded:  # the error speaks only of this call
                raise unknown_outcome(error) from error
            if error.code != "conflict":
                self.unknown_capture = None
            if self.state == "voided":  # the caller may be a callback whose errors are discarded
                log.warning("The hold %s was voided before its capture, so nothing is charged. Use charge.", self.id)
            raise

    async def void(self) -> AppliedAmount:
        async with self._ending:
            return await self._end(VOID_HOLD, self._details)

    async def release(self) -> None:
        """Waits for the captures that were called, reports a pending charge, and voids the hold if it is still open."""
        try:
            async with self._ending:
                if (kept := self._kept) and kept.is_unreported and not self._is_in_block:
                    await enter_loop()
                    self._queue.report_unsaved(kept)
                # A void could overtake a capture whose outcome is unknown, and the work would be free.
                if self._ended or self.unknown_capture:
                    return
                if self.state == "maybe":
                    await enter_loop()
                    self._mark_ended()
                    self._void_unanswered()
                else:
                    await self._queue.outage.ask(lambda: self._end(VOID_HOLD, self._details))
        except RefusedError:
            pass  # it has ended already
        except BallastError as error:
            log.warning("The hold %s could not be voided, and will expire: %s", self.id, error)

    async def _end(self, route: Route, fields: Fields) -> AppliedAmount:
        applied: AppliedAmount = await self._call(route, fields | {"hold": self.id})
        self._mark_ended()
        if route is VOID_HOLD:
            self.state = "voided"
        return applied

    def _mark_ended(self) -> None:
        self._ended = True
        self.stop_extending()
        if self.state == "maybe":
            self._queue.outage.release(self._account, self.id)

    def stop_extending(self) -> None:
        timer, self._timer = self._timer, None
        if timer:
            timer.cancel()
        for task in self._extensions.copy():
            with suppress(RuntimeError):  # the loop is closed
                task.get_loop().call_soon_threadsafe(task.cancel)

    async def _extend(self) -> None:
        await self._call(EXTEND_HOLD, {"hold": self.id, "timeout": self._timeout})

    def _extend_later(self, delay: float | None = None) -> None:
        delay = self._interval if delay is None else delay
        self._next_extension = time.monotonic() + delay
        self._timer = Timer(delay, self._start_extension)

    def _start_extension(self) -> None:
        if self._opened_at is None or self._ended:  # the caller's thread has been faster than this timer
            return
        if self.is_abandoned:
            # The collector that found the block may also run a `finally` of it, whose capture comes first.
            self._timer = Timer(min(self._interval, FINALIZER_SECONDS), lambda: self.start(self.release()))
            return
        self._extend_later()  # an extension that hangs must not delay the next
        self._extensions.add(task := asyncio.create_task(self._extend_or_warn()))
        task.add_done_callback(self._extensions.discard)
        timeout = self._timeout.total_seconds()
        if self._of_block and time.monotonic() - (self._opened_at or 0) >= timeout:
            _collect_abandoned_blocks(seconds_apart=timeout)

    async def _extend_or_warn(self) -> None:
        try:
            if self.state == "made":
                await self._extend()
        except RefusedError:
            self.stop_extending()  # the hold has ended, and a capture will say how
        except BallastError as error:
            log.warning("The hold %s could not be extended, and may expire: %s", self.id, error)
            if self.home is not self._queue.cluster.home:
                self.stop_extending()
