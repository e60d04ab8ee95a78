"""Keeps each charge until the cluster has answered it.

The first try runs where its caller runs. Later ones run in the library's thread, because the caller's loop may end.
"""

import asyncio
import contextvars
import math
import os
import random
import time
import weakref
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from decimal import Decimal
from pathlib import Path
from typing import Any, TypeVar

from . import _background, _callbacks, _loop
from ._background import log
from ._booking import book, book_whole_units, is_wrong_cost, with_advice
from ._charge import Bill, Booked, Call, Charge
from ._cluster import Binding, Cluster, Home
from ._directory import ADOPT_AFTER, Directory
from ._errors import (
    BallastError,
    InvalidRequestError,
    NotFoundError,
    PendingChargeError,
    RefusedError,
    UnavailableError,
    as_pending,
)
from ._inline import enter_loop, is_inline
from ._methods import GET_CLOCK, VOID_HOLD
from ._outage import PATIENCE, BillLater, Outage, is_outage
from ._owner import Origin
from ._refund import RefundWait
from ._refusals import ConflictError, HoldCapturedError, InsufficientFundsError
from ._session import BINDING
from ._wire import EXACT, Fields, Route
from .types import AppliedAmount

T = TypeVar("T")

PAUSE = 1.0
AT_ONCE = 256


@dataclass(frozen=True)
class QueueSettings:
    urls: Sequence[str]
    cluster: Cluster
    directory: str | os.PathLike[str] | None
    max_pending: int
    on_uncharged: Callable[[Charge], object] | None
    bill_later: BillLater | None


@dataclass(frozen=True)
class ChargeStats:
    """The state of a client's charges, for your metrics."""

    pending: int
    """How many charges the cluster has not answered yet."""
    oldest_seconds: float
    """The age of the oldest of them, or 0."""
    uncharged: int
    """How many charges were reported as uncharged since the client was made."""


@dataclass
class Kept:
    """A bill in the queue, and what has become of it so far."""

    bill: Bill
    binding: Binding
    home: Home
    """The cluster in which the work began."""
    scale: int | None = None
    is_awaited: bool = False
    """Its caller waits for the result, and can correct a wrong cost."""
    outcome: Charge | None = None
    """The result of the newest try."""
    rejection: InvalidRequestError | None = None
    """Why its caller must correct the cost. Nothing was booked."""
    origin: Origin | None = None
    """What the file of another worker says, until that is checked."""
    since: float = field(default_factory=time.time)
    applied: AppliedAmount | None = None
    file: Path | None = None
    lacks_cluster_id: bool = False
    """Its file was written before the client knew its cluster."""
    is_deferred: bool = False
    """Its caller has gone on, so the queue sends it."""
    is_logged: bool = False
    """It has no file, and the log has its request."""
    is_reported: bool = False
    """It has no file, and `on_uncharged` has got its request."""
    wait: RefundWait = field(default_factory=RefundWait)

    @property
    def charge(self) -> Charge:
        return self.outcome or self.bill.outcome(pending=True, error=_silence(self.bill))

    @property
    def may_reject(self) -> bool:
        """Reports whether nothing but its caller's call can have sent the bill. Other workers adopt an old file."""
        return self.is_awaited and not self.is_deferred and not (self.file and time.time() - self.since >= ADOPT_AFTER)

    @property
    def expects_rejection(self) -> bool:
        """Reports whether the caller will have to correct the cost, because the ledger is known to be too coarse."""
        scale = self.home.scale_of(self.bill.account) if self.scale is None else self.scale
        if scale is None or self.bill.rounding or not self.may_reject:
            return False
        return (units := self.bill.cost.scaleb(scale, EXACT)) != int(units)

    @property
    def is_unreported(self) -> bool:
        """Reports whether the bill is pending and on no disk, and `on_uncharged` has not got its request."""
        return self.charge.pending and not self.file and not self.is_reported

    def stop_awaiting(self) -> None:
        self.is_awaited = False

    @property
    def shows_outage(self) -> bool:
        """A refund can also fail while the members index old holds, and serve all other calls."""
        return self.bill.hold != "refund"


def _silence(bill: Bill) -> UnavailableError:
    return UnavailableError({"code": "unavailable", "detail": "The cluster has not answered yet."}, bill.id)


def _unsaved(kept: Kept, is_kept: bool) -> Charge:
    """Returns the outcome of a pending charge that has no file."""
    charge = kept.charge
    detail = f"The {'refund' if charge.refund_of else 'charge'} {charge.id} has no answer, and is on no disk. "
    if not is_kept:
        detail += "Its cluster is gone, so the client sends it no more. "
    elif kept.bill.hold in ("none", "refund"):
        detail += "The client keeps trying while it runs. "
    else:
        detail += "The client keeps trying while it runs, unless this error leaves a hold's block. "
    detail += "Store" if charge.refund_of else "If you deliver the work, store"
    detail += " the request for repeat_charge, and never give it a new id. "
    detail += "Set BALLAST_CHARGES_DIR to keep such requests."
    detail += f" The last try ended with: {charge.error.code}." if charge.error else ""
    error = PendingChargeError({"code": "outcome_unknown", "detail": detail, "request": charge.request}, charge.id)
    error.__cause__ = charge.error
    return replace(charge, uncharged=kept.bill.cost, error=error)


def _log_loss(charge: Charge) -> None:
    # A refusal's words advise another attempt, which would book a second time what the debt limit has covered.
    reason = charge.error.code if isinstance(charge.error, RefusedError) else charge.error
    if charge.refund_of:
        log.error("Ballast has given up the refund %s of the charge %s: %s", charge.id, charge.refund_of, reason)
    else:
        booked = EXACT.subtract(charge.amount, charge.uncharged)
        part = f" ({booked:f} of {charge.amount:f} was charged)" if booked else ""
        if isinstance(charge.error, InsufficientFundsError):
            part += ". The debt limit does not cover this cost. A charge is booked in full if no limit is stated."
        about = charge.uncharged, charge.account, charge.id, reason, part
        log.error("Ballast could not charge %s to %s, and has given up the charge %s: %s%s", *about)


def _terms(bill: Bill) -> tuple[object, ...]:
    return bill.account, Decimal(bill.amount), bill.details.get("charge")


def _call_if_alive(reference: Callable[[], Callable[[], None] | None]) -> None:
    if method := reference():
        method()


class Queue:
    """The charges of one client in one process."""

    def __init__(self, call: Call, settings: QueueSettings) -> None:
        self.call, self.cluster, self._settings = call, settings.cluster, settings
        self._kept: dict[str, Kept] = {}
        all_kept = self._kept.values()  # with `self` in the function, only the collector could free the queue
        self.outage = Outage(settings.bill_later, lambda: any(kept.shows_outage for kept in list(all_kept)))
        self._directory = Directory(settings.directory, settings.urls) if settings.directory else None
        self._uncharged = 0
        self._is_sending = False
        self._was_woken = False
        self._next_scan: asyncio.TimerHandle | None = None
        if self._directory:
            self._wake()

    def stats(self) -> ChargeStats:
        times, now = [kept.since for kept in self._kept.copy().values()], time.time()
        return ChargeStats(len(times), now - min([now, *times]), self._uncharged)

    def admit(self, hold: str | None = None) -> None:
        """Refuses new work if the queue is full, so that no charge has to be dropped. It also refuses finished work."""
        if hold and (kept := self._kept.get(hold)) and self._is_own(kept) is not False:
            detail = f"The work with the id {hold} is done, and its charge is pending. Do not run it again."
            raise HoldCapturedError({"code": "hold_captured", "detail": detail}, hold)
        if len(self._kept) >= self._settings.max_pending:
            detail = f"Not done: {len(self._kept)} charges are pending. Try again later, or raise max_pending."
            raise UnavailableError({"code": "queue_full", "detail": detail})

    def call_in(self, binding: Binding) -> Call:
        """Returns a way to make the calls for one piece of work."""

        def call(route: Route, fields: Fields) -> Awaitable[Any]:
            return self.call(route, fields | {BINDING: binding})

        return call

    def keep(self, bill: Bill, home: Home | None = None, scale: int | None = None, is_awaited: bool = False) -> Kept:
        """Adds a bill, unless one with its id is there. The caller must send it.

        `home` is the cluster in which the work began, and `scale` is that of its hold.
        """
        # The first try of work that has left no trace in a cluster is a new call, which any cluster may serve.
        is_new_call = is_awaited and not home and bill.hold == "none" and not bill.rounding and not self._directory
        home = home or self.cluster.home
        own = Kept(bill, Binding(None if is_new_call else home), home, scale, is_awaited)
        if (adopted := self._kept.get(bill.id)) and not self._is_own(adopted):
            self._remove(adopted)  # its file stays, and a later scan finds it again
        if (kept := self._kept.setdefault(bill.id, own)) is not own and kept.home is not home:
            if home is not self.cluster.home:
                self._leave_behind(own)
                return own
            self._leave_behind(kept)
            kept = self._kept.setdefault(bill.id, own)
        if kept is own:
            if bill.hold != "made" and self.outage.bills_later:
                self.outage.owe(bill.account, bill.id, Decimal(bill.amount))
        elif _terms(kept.bill) != _terms(bill):
            detail = f"Another charge with the id {bill.id} is pending. Give each piece of work its own id."
            conflict = ConflictError({"code": "conflict", "detail": detail}, bill.id)
            kept, own.outcome = own, bill.outcome(uncharged=bill.cost, error=conflict)
            self._report(kept.charge)
        elif not is_awaited:
            kept.stop_awaiting()
        return kept

    def stop_awaiting(self, id: str) -> None:
        if kept := self._kept.get(id):
            kept.stop_awaiting()

    def withdraw(self, id: str) -> bool:
        """Stops sending a charge that is on no disk, because its work has failed. Any thread may call it."""
        if not (kept := self._kept.get(id)) or kept.file:
            return False
        kept.binding.is_withdrawn = True
        if self._remove(kept):
            log.warning("The charge %s is sent no more, because its error has left the hold's block.", id)
        return True

    async def charge(self, bill: Bill, home: Home | None = None, is_awaited: bool = False) -> Charge:
        """Keeps and sends a bill, even if the caller is cancelled. A blocking caller must give its call an owner."""
        kept = self.keep(bill, home, is_awaited=is_awaited)
        if is_inline():
            return await self.send(kept)
        sending = _background.start(self.call, self.send(kept))
        return await _background.result_of(sending, f"The charge {bill.id}", kept.stop_awaiting)

    async def release(self, bill: Bill) -> Charge:
        """Voids the hold of work that costs 0. The bill is not kept, so that another try of the work can charge."""
        try:
            if booked := await self.outage.ask(lambda: book(self.call, bill, self.cluster.home)):
                return booked.outcome(bill)
            raise _silence(bill)
        except BallastError as error:
            log.warning("The hold %s could not be voided. If it is open, it will expire: %s", bill.id, error)
            return bill.outcome(error=error)

    async def send(self, kept: Kept, may_be_withdrawn: bool = False) -> Charge:
        """Makes one try, and leaves further ones to the queue. Run it inline, or in a background task.

        It raises for a wrong cost that the caller can correct.
        A pending charge without a file is reported at once, because its caller may have gone, or may discard the error.
        If its work may still fail, it is only logged, and the caller must call `withdraw` or `report_unsaved` later.
        """
        try:
            await self._try_or_defer(kept)
        except BaseException as interrupt:  # the handler of a signal can raise anywhere in a call that runs inline
            if not is_inline() or isinstance(interrupt, GeneratorExit):
                raise
            await enter_loop(interrupt)
            await self._try_or_defer(kept)
        if kept.rejection:
            raise kept.rejection
        if not kept.charge.pending or kept.file:
            return kept.charge
        await enter_loop()
        return self._log_unsaved(kept) if may_be_withdrawn else self.report_unsaved(kept)

    async def _try_or_defer(self, kept: Kept) -> None:
        if self._is_kept(kept) and not self.outage.is_on:
            if self._directory and not kept.expects_rejection:  # in a stall, another worker would book the file
                await self._save(kept)
            await (self._try_briefly(kept) if self.outage.bills_later else self._try(kept))
        await self._defer(kept)

    async def _try_briefly(self, kept: Kept) -> None:
        await enter_loop()
        await asyncio.wait([trying := _background.start(self.call, self._try(kept))], timeout=PATIENCE)
        if not trying.done() and kept.shows_outage:
            self.outage.note(is_away=True)

    def _log_unsaved(self, kept: Kept) -> Charge:
        unsaved = _unsaved(kept, self._is_kept(kept))
        if not kept.is_logged:
            kept.is_logged = True
            log.error("%s", unsaved.error)
        return unsaved

    def report_unsaved(self, kept: Kept) -> Charge:
        """Passes a pending charge that has no file to `on_uncharged`, once. Call it in an event loop."""
        unsaved = self._log_unsaved(kept)
        if not kept.is_reported:
            kept.is_reported = True
            self._report(unsaved)
        return unsaved

    def _leave_behind(self, kept: Kept) -> None:
        """Gives up a bill whose cluster is gone. Its file stays, for a client of that cluster."""
        if not self._remove(kept):
            return
        if self._directory and kept.file:
            self._directory.owner.warn_once(kept.origin or self._directory.owner.origin(kept.home), kept.file)
        elif kept.is_deferred:  # otherwise its caller reports it
            kept.is_logged = kept.is_reported = False
            self.report_unsaved(kept)

    async def _defer(self, kept: Kept) -> None:
        if self._is_kept(kept) and not kept.is_deferred:
            kept.stop_awaiting()  # a try that is still under way must not reject a bill whose file is being written
            await self._save(kept)
            kept.is_deferred, kept.binding.home = True, kept.home
            if kept.file and kept.charge.refund_of:
                log.warning("The refund %s is kept, and sent again: %s", kept.bill.id, kept.charge.error)
            elif kept.file:
                about = kept.bill.amount, kept.bill.account, kept.bill.id, kept.charge.error
                log.warning("Ballast could not charge %s to %s yet. The charge %s is kept, and sent again: %s", *about)
            self._wake()

    async def close(self) -> None:
        """Makes a last try, and logs what is left only in memory."""
        if self._was_woken:
            await asyncio.wrap_future(_loop.submit(self._stop()))
        await _callbacks.finish()

    async def _stop(self) -> None:
        await _background.finish(self)
        self._cancel_scan()

    def _is_kept(self, kept: Kept) -> bool:
        return self._kept.get(kept.bill.id) is kept

    def _remove(self, kept: Kept) -> bool:
        """Returns False if another try was faster."""
        if was_kept := self._is_kept(kept) and self._kept.pop(kept.bill.id, None) is kept:
            self.outage.release(kept.bill.account, kept.bill.id)
        return was_kept

    async def _try(self, kept: Kept) -> None:
        bill, call = kept.bill, self.call_in(kept.binding)
        try:
            if kept.origin and not await self._owns(kept, kept.origin):
                self._leave_behind(kept)
                return
            if bill.hold == "refund":
                is_charge_kept = bill.details["charge"] in self._kept
                charge = await kept.wait.send(call, bill, time.time() - kept.since, is_charge_kept)
            elif booked := await self._book(call, kept):
                kept.applied = booked.applied if booked.applied.amount else None
                charge = booked.outcome(bill)
            else:
                return
        except (RefusedError, InvalidRequestError, NotFoundError) as error:
            charge = bill.outcome(uncharged=bill.cost, error=error)
            if bill.hold == "made":
                with suppress(Exception):  # it has ended, or will expire
                    await call(VOID_HOLD, bill.details | {"hold": bill.id})
        except BallastError as error:
            charge = bill.outcome(pending=True, error=as_pending(error))
        except Exception as error:  # of the caller's hook
            charge = bill.outcome(pending=True, error=BallastError({"code": "internal", "detail": repr(error)}))
        if not kept.outcome or kept.outcome.pending:
            kept.outcome = charge
        if charge.error:
            await enter_loop()  # callbacks run beside the loop
        if charge.pending and kept.lacks_cluster_id and kept.home.id and (file := kept.file):
            kept.lacks_cluster_id = False
            kept.file = await self._on_disk(lambda directory: directory.name_cluster(bill, file, kept.home)) or file
        if charge.pending and kept.home is not self.cluster.home:
            self._leave_behind(kept)
            return
        if kept.shows_outage and not kept.binding.is_withdrawn:
            self.outage.note(is_outage(charge.error))
        if not charge.pending and self._remove(kept):
            is_first = await self._on_disk(lambda directory: directory.settle(bill, charge, kept.file, kept.home))
            if (charge.uncharged or (charge.refund_of and charge.error)) and is_first is not False:
                self._report(charge)

    async def _owns(self, kept: Kept, origin: Origin) -> bool:
        """Checks another worker's file, which the client may have adopted before it had reached its cluster."""
        if origin.cluster and not kept.home.is_reached:
            try:
                await self.call(GET_CLOCK, {})
            except BallastError as error:
                if not kept.home.is_reached:
                    raise _silence(kept.bill) from error
        return bool(self._is_own(kept))

    def _is_own(self, kept: Kept) -> bool | None:
        """Reports whether a bill is for its client's cluster. Returns None if only the first answer can tell."""
        return self._directory.owner.owns(kept.origin, kept.home) if self._directory and kept.origin else True

    async def _book(self, call: Call, kept: Kept) -> Booked | None:
        """Returns None if it has rejected the cost."""
        try:
            return await book(call, kept.bill, kept.home, kept.scale)
        except InvalidRequestError as error:
            if not is_wrong_cost(error):
                raise
            if not kept.may_reject:
                if booked := await book_whole_units(call, kept.bill, kept.home, kept.scale):
                    return booked
                raise
            kept.rejection = with_advice(error)
        self._remove(kept)
        if file := kept.file:
            await self._on_disk(lambda _: file.unlink(missing_ok=True))
        return None

    def _report(self, charge: Charge) -> None:
        self._uncharged += 1
        if not charge.pending:
            _log_loss(charge)
        if self._settings.on_uncharged and _loop.own_thread():
            _callbacks.submit(lambda: self._call_on_uncharged(charge))
        else:  # the callback may use its own event loop
            self._call_on_uncharged(charge)

    def _call_on_uncharged(self, charge: Charge) -> None:
        try:
            if self._settings.on_uncharged:
                self._settings.on_uncharged(charge)
        except Exception:
            log.exception("on_uncharged failed for the charge %s.", charge.id)

    async def _save(self, kept: Kept) -> None:
        if self._directory and not kept.file:
            kept.lacks_cluster_id = kept.home.id is None
            kept.file = await self._on_disk(lambda directory: directory.save(kept.bill, kept.home))

    async def _on_disk(self, work: Callable[[Directory], T]) -> T | None:
        """Returns None if there is no directory, or if it fails."""
        if not self._directory:
            return None
        try:
            try:
                return work(self._directory) if is_inline() else await asyncio.to_thread(work, self._directory)
            except RuntimeError:  # Python starts no threads while it shuts down
                return work(self._directory)
        except OSError as error:
            log.error("The directory for charges failed, so a crash can lose charges. Check its disk: %s", error)
            return None

    def _wake(self) -> None:
        async def start() -> None:
            self._start_sending()

        self._was_woken = True
        contextvars.Context().run(_loop.submit, start())  # its calls belong to no caller's trace

    def _start_sending(self) -> None:
        if not self._is_sending:
            self._is_sending = True
            self._cancel_scan()
            closing = asyncio.get_running_loop().create_future()
            _background.start(self, self._send_and_rest(closing), on_cancel=closing.cancel)

    async def _send_and_rest(self, closing: asyncio.Future[None]) -> None:
        """Only pending charges keep the queue alive. The wait for the directory's next scan does not."""
        try:
            await self._keep_sending(closing)
        finally:
            self._is_sending = False
        if self._directory and not closing.done():
            start = weakref.WeakMethod(self._start_sending)
            self._next_scan = asyncio.get_running_loop().call_later(ADOPT_AFTER, _call_if_alive, start)

    def _cancel_scan(self) -> None:
        if self._next_scan:
            self._next_scan.cancel()

    def _deferred(self) -> list[Kept]:
        return [kept for kept in self._kept.copy().values() if kept.is_deferred]

    async def _keep_sending(self, closing: asyncio.Future[None]) -> None:
        next_scan = 0.0
        under_way: list[asyncio.Task[None]] = []
        while True:
            if time.monotonic() >= next_scan:
                await self._adopt()
                next_scan = time.monotonic() + ADOPT_AFTER
            if not self._deferred() and not self._needs_cluster_id():
                return
            await asyncio.wait([closing], timeout=PAUSE)
            if closing.done():  # a round that is under way may have failed before the cluster came back
                await asyncio.gather(*under_way, self._send_deferred(is_last=True))
                break
            under_way = [asyncio.create_task(self._send_deferred(is_last=False))]
            await asyncio.wait([*under_way, closing], return_when=asyncio.FIRST_COMPLETED)
        for kept in self._deferred():
            if kept.is_unreported:  # its block is still open
                self.report_unsaved(kept)
            if self._remove(kept) and not kept.file:
                _log_loss(replace(kept.charge, uncharged=kept.bill.cost))

    async def _adopt(self) -> None:
        known, room, home = list(self._kept), self._settings.max_pending - len(self._kept), self.cluster.home
        for left in await self._on_disk(lambda directory: directory.left_over(known, room, home)) or []:
            if left.bill.id not in self._kept:
                kept = self.keep(left.bill, home)
                kept.since, kept.file, kept.origin, kept.is_deferred = left.written, left.file, left.origin, True

    def _needs_cluster_id(self) -> bool:
        return self._directory is not None and self._directory.needs_cluster_id

    async def _adopt_by_cluster_id(self) -> None:
        """Asks which cluster the client has. If other charges are pending, their tries find that out."""
        if not self.cluster.home.is_reached and not self._deferred():
            with suppress(Exception):
                await self.call(GET_CLOCK, {})
        if self.cluster.home.is_reached:
            await self._adopt()

    async def _send_deferred(self, is_last: bool) -> None:
        """Begins with one charge, and stops if the cluster is away. Chance picks it, so that none blocks the rest."""
        if self._needs_cluster_id():
            await self._adopt_by_cluster_id()
        tried: set[str] = set()
        due_by = math.inf if is_last or self.outage.is_on else time.monotonic()  # any try can show an outage's end
        while rest := [kept for kept in self._deferred() if kept.bill.id not in tried and kept.wait.next_try <= due_by]:
            untried = {kept.bill.id for kept in rest}  # a refund goes after its charge
            rest = [kept for kept in rest if kept.bill.details.get("charge") not in untried] or rest
            some = rest[:AT_ONCE] if tried else [random.choice([kept for kept in rest if kept.shows_outage] or rest)]
            tried.update(kept.bill.id for kept in some)
            await asyncio.gather(*map(self._try, some))
            if all(is_outage(kept.charge.error) for kept in some):
                return
