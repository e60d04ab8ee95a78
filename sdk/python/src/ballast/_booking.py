"""Sends a bill as the operation `charge`. The cluster decides how much is booked, and books it once."""

import time
from contextlib import suppress
from dataclasses import replace
from decimal import ROUND_DOWN, Decimal

from ._charge import Bill, Booked, Call, derived_id
from ._early import send_when_due
from ._errors import BallastError, InvalidRequestError, RefusedError
from ._methods import CREATE_CHARGE, GET_ACCOUNT
from ._refusals import InsufficientFundsError
from ._steps import book_in_steps, lacks_charges
from ._wire import EXACT, to_text
from .types import AppliedAmount

ASK_AGAIN = 60.0
"""For so many seconds, a cluster that lacks the operation gets the steps at once."""


class Booker:
    """Books the bills of one client. Any thread may use it."""

    def __init__(self, call: Call) -> None:
        self._call = call
        self._steps_until = 0.0

    async def book(self, bill: Bill) -> Booked:
        """Books as much as the debt limit covers and the ledger can count. It raises refusals and failures."""
        if bill.is_capture:
            return await book_in_steps(self._call, bill)
        try:
            return await self._book_exactly(bill)
        except InvalidRequestError as error:
            if error.field != "amount" or (rounded := await self._round_down(bill)).cost == bill.cost:
                raise
        booked = await self._book_exactly(rounded)
        detail = f"The cost {bill.amount} has more decimal places than the ledger, so {rounded.amount} was charged."
        problem = {"code": "invalid", "status": 400, "field": "amount", "detail": f"{detail} Round your costs."}
        return replace(booked, error=booked.error or InvalidRequestError(problem, bill.id))

    async def _round_down(self, bill: Bill) -> Bill:
        scale = (await self._call(GET_ACCOUNT, {"id": bill.account})).scale
        amount = to_text(bill.cost.quantize(Decimal(f"1e-{scale}"), ROUND_DOWN, EXACT))
        return replace(bill, amount=amount, capture=bill.capture | {"amount": amount})

    async def _book_exactly(self, bill: Bill) -> Booked:
        if time.monotonic() < self._steps_until:
            with suppress(RefusedError):  # the version may have been raised, and another worker may have charged
                return await book_in_steps(self._call, bill)
        try:
            return await self._charge(bill)
        except BallastError as error:
            if lacks_charges(error):
                self._steps_until = time.monotonic() + ASK_AGAIN
            elif error.code != "hold_reserved" or bill.is_foreign:
                raise
        return await book_in_steps(self._call, bill)

    async def _charge(self, bill: Bill) -> Booked:
        fields = bill.details | {"account": bill.account, "amount": bill.amount, "id": bill.id}
        if bill.hold != "none":  # the cluster derives the same id, which traces and errors should show
            fields |= {"hold": bill.id, "id": derived_id(bill.id, "/charge" if bill.cost else "/no-charge")}
        applied = AppliedAmount((await send_when_due(self._call, CREATE_CHARGE, fields)).to_dict())
        return Booked(applied.amount, _shortage(bill, applied) if applied.amount < bill.cost else None, applied)


def _shortage(bill: Bill, applied: AppliedAmount) -> InsufficientFundsError:
    """Returns the refusal that the whole cost would have got."""
    booked = to_text(applied.amount)
    detail = f"The account {bill.account} could pay {booked} of {bill.amount}."
    detail += " The rest is written off. To collect such costs in future, raise the debt limit."
    problem = {"code": "insufficient_funds", "status": 422, "detail": detail, "attempt": applied.attempt}
    amounts = {"account": bill.account, "asked": bill.amount, "available": booked}
    return InsufficientFundsError(problem | amounts, applied.operation)
