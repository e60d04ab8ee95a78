"""Books a bill by captures and debits, where the operation `charge` cannot.

That is so before cluster version 10, for a hold with `no_grants`, and for a `hold.capture` of an outage. Each step and
its id follow from the bill and from answers that the cluster has recorded. So any number of workers can book the same
bill at once, and the money moves once.
"""

from contextlib import suppress
from decimal import Decimal

from ._charge import Bill, Booked, Call, derived_id
from ._early import send_when_due
from ._errors import BallastError, PermissionDeniedError, RefusedError, UnknownOutcomeError
from ._methods import CAPTURE_HOLD, DEBIT, GET_OPERATION, VOID_HOLD
from ._refusals import HoldExpiredError, HoldInPartsError, HoldMismatchError, HoldVoidedError, UnknownHoldError
from ._wire import EXACT
from .types import Entry

PARTS = ("/part1", "/part2", "/part3")


def lacks_charges(error: BaseException | None) -> bool:
    """Reports whether a charge failed because the member or the cluster version is too old."""
    if isinstance(error, UnknownOutcomeError):
        error = error.__cause__
    if not isinstance(error, BallastError):
        return False
    # In a batch, an older member names the path. A newer member names the kind of operation.
    field = (error.field or "").rpartition(".")[2]
    return error.code == "no_such_path" or (error.code == "invalid" and field in ("path", "charge"))


async def book_in_steps(call: Call, bill: Bill) -> Booked:
    """Books as much as the debt limit covers. If that is nothing, it raises the refusal."""
    if not bill.cost:
        if bill.hold != "none" and await _has_hold(call, bill):
            with suppress(HoldExpiredError, HoldVoidedError, UnknownHoldError):
                await call(VOID_HOLD, bill.details | {"hold": bill.id})
        return Booked(bill.cost)
    try:
        return await _take_steps(call, bill)
    except RefusedError as refusal:
        if booked := await _booked_before(call, bill, refusal):
            return Booked(booked, refusal if booked < bill.cost else None)
        raise


async def _take_steps(call: Call, bill: Bill) -> Booked:
    debit = bill.details | {"account": bill.account, "amount": bill.amount, "overrun": True, "id": bill.id}
    late = {"reference": bill.id} | debit | {"id": derived_id(bill.id, "/late")}
    capture = bill.capture | {"hold": bill.id}
    fields = {"made": capture, "voided": late}.get(bill.hold, debit)
    parts, shortage = list(PARTS), None
    while True:
        try:
            applied = await send_when_due(call, CAPTURE_HOLD if "hold" in fields else DEBIT, fields)
            return Booked(applied.amount, shortage, applied)
        except RefusedError as refusal:
            if refusal.code == "conflict" and fields is debit and bill.hold == "maybe":
                fields = capture if await _has_hold(call, bill) else late
            elif refusal.code == "hold_expired" or (refusal.code == "hold_voided" and bill.hold == "maybe"):
                fields, shortage = late, None
            elif refusal.code == "insufficient_funds" and parts:
                # Other spending can take all but the held money, so the last part asks only for the held amount.
                held = await _held(call, bill) if "hold" in fields else Decimal(0)
                amount = held if held and len(parts) == 1 else max(held, refusal.available or Decimal(0))
                if not amount:
                    raise
                fields = fields | {"amount": amount, "id": derived_id(bill.id, parts.pop(0))}
                shortage = shortage or refusal
            else:
                raise


async def _held(call: Call, bill: Bill) -> Decimal:
    """Returns how much of the cost the bill's hold has set aside, or 0 if the hold's entry has expired."""
    entry: Entry | None = (await call(GET_OPERATION, {"id": bill.id})).entry
    return min(entry.hold.remaining, bill.cost) if entry and entry.hold else Decimal(0)


async def _has_hold(call: Call, bill: Bill) -> bool:
    """Reports whether the bill's hold was made. It raises for a hold that a charge must leave alone."""
    first = await call(GET_OPERATION, {"id": bill.id})
    if first.entry and first.entry.hold:
        if _spender(first.entry) != bill.account:
            detail = f"The hold {bill.id} belongs to another account. Charge the account that made the hold."
            raise HoldMismatchError({"code": "hold_mismatch", "detail": detail}, bill.id)
        if first.entry.hold.in_parts:
            detail = f"The hold {bill.id} is captured in parts. Use capture_hold."
            raise HoldInPartsError({"code": "hold_in_parts", "detail": detail}, bill.id)
    return bool(first.result and first.result.code == "applied")


def _spender(entry: Entry) -> str | None:
    """The entry of a new hold has its account on the credit side."""
    return entry.spenders[0] if entry.spenders else entry.debit_account or entry.credit_account


async def _booked_before(call: Call, bill: Bill, refusal: RefusedError) -> Decimal:
    """Returns what another run has booked, if that run had other options or the cluster has forgotten its refusals."""
    if bill.is_capture or refusal.code not in ("conflict", "superseded", "unknown_hold", "hold_captured"):
        return Decimal(0)
    reference = bill.details.get("reference") or bill.id
    for suffix in ("/late", *PARTS, "/charge"):
        with suppress(PermissionDeniedError):  # the id is of another ledger
            entry: Entry | None = (await call(GET_OPERATION, {"id": derived_id(bill.id, suffix)})).entry
            is_late = entry and entry.overrun and (entry.reference or bill.id) == reference
            is_charge = is_late or (entry and entry.hold and entry.hold.id == bill.id)
            if entry and is_charge and _spender(entry) == bill.account:
                booked = EXACT.add(entry.amount, entry.excess)
                if suffix == "/charge":
                    fits = bill.hold != "none" and bool(entry.hold) and booked == bill.cost and not entry.uncharged
                else:
                    fits = booked < bill.cost or (booked == bill.cost and suffix == "/late")
                if fits:  # otherwise it is another charge
                    return booked
    return Decimal(0)
