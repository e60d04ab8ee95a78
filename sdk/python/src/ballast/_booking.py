"""Sends a bill as the operation `charge`. The cluster decides how much is booked, and books it once."""

from dataclasses import replace
from decimal import Decimal

from ._capture import capture_or_debit
from ._charge import ROUNDINGS, Bill, Booked, Call, Rounding, derived_id
from ._cluster import Home
from ._early import send_when_due
from ._errors import InvalidRequestError
from ._methods import CREATE_CHARGE, GET_ACCOUNT
from ._refusals import InsufficientFundsError
from ._wire import EXACT, to_text
from .types import AppliedAmount


async def book(call: Call, bill: Bill, home: Home, scale: int | None = None) -> Booked:
    """Books as much as a debt limit covers. It raises refusals and failures. `scale` is that of the bill's hold."""
    if bill.is_capture:
        applied = await capture_or_debit(call, bill)
        return Booked(bill.cost, applied)
    return await _charge(call, await _rounded(call, bill, bill.rounding, home, scale) if bill.rounding else bill)


def is_wrong_cost(error: Exception) -> bool:
    return isinstance(error, InvalidRequestError) and error.field == "amount"


def with_advice(error: InvalidRequestError) -> InvalidRequestError:
    """Returns the error for a caller who can still correct the cost."""
    detail = f'{error.detail.rstrip(".")}. Nothing was charged. Correct the cost, or pass rounding="up" or "down".'
    return InvalidRequestError(error.args[0] | {"detail": detail}, error.id)


async def book_whole_units(call: Call, bill: Bill, home: Home, scale: int | None) -> Booked | None:
    """Books what the ledger can count of a cost that no caller can correct. Returns None if that is the whole cost."""
    if bill.is_capture or bill.rounding or (whole := await _rounded(call, bill, "down", home, scale)).cost == bill.cost:
        return None
    applied = (await _charge(call, whole)).applied
    detail = f"The cost {bill.amount} has more decimal places than the ledger, and {applied.amount:f} was charged. "
    detail += 'Round your costs, or pass rounding="up" or rounding="down". Do not charge this job again.'
    problem = {"code": "invalid", "status": 400, "field": "amount", "detail": detail}
    return Booked(bill.cost, applied, InvalidRequestError(problem, bill.id))


async def _rounded(call: Call, bill: Bill, rounding: Rounding, home: Home, scale: int | None) -> Bill:
    if scale is None and (scale := home.scale_of(bill.account)) is None:
        if bill.cost == int(bill.cost):
            return replace(bill, amount=str(int(bill.cost)))
        scale = (await call(GET_ACCOUNT, {"id": bill.account})).scale
        home.note_scale(bill.account, scale)
    return replace(bill, amount=to_text(bill.cost.quantize(Decimal(f"1e-{scale}"), ROUNDINGS[rounding], EXACT)))


async def _charge(call: Call, bill: Bill) -> Booked:
    fields = bill.details | {"account": bill.account, "amount": bill.amount, "id": bill.id}
    if bill.hold != "none":  # the cluster derives the same id, which traces and errors should show
        fields |= {"hold": bill.id, "id": derived_id(bill.id, "/charge" if bill.cost else "/no-charge")}
    applied = AppliedAmount((await send_when_due(call, CREATE_CHARGE, fields)).to_dict())
    return Booked(bill.cost, applied, _shortage(bill, applied) if applied.amount < bill.cost else None)


def _shortage(bill: Bill, applied: AppliedAmount) -> InsufficientFundsError:
    """Returns the refusal that the whole cost would have got."""
    booked = to_text(applied.amount)
    detail = f"The account {bill.account} could pay {booked} of {bill.amount}."
    detail += " The rest is never charged. To collect such costs in future, raise or remove the debt limit."
    problem = {"code": "insufficient_funds", "status": 422, "detail": detail, "attempt": applied.attempt}
    amounts = {"account": bill.account, "asked": bill.amount, "available": booked}
    return InsufficientFundsError(problem | amounts, applied.operation)
