"""A charge for delivered work, and the operations that book it.

Each operation and its id follow from the bill and from answers that the cluster has recorded. So any number of workers
can book the same bill at once, and the money moves once.
"""

import hashlib
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, Literal, TypedDict

from ._errors import BallastError, PermissionDeniedError, RefusedError
from ._methods import CAPTURE_HOLD, DEBIT, GET_OPERATION
from ._session import MAX_ID_BYTES
from ._wire import EXACT, Fields, Route
from .types import AppliedAmount, Effect, Entry

Call = Callable[[Route, Fields], Awaitable[Any]]
"""A client's way to make calls. It also stands for the client as the owner of background tasks."""

HoldState = Literal["made", "maybe", "voided", "none", "refund"]
"""What is known of the hold with a bill's id. Work that began during an outage "maybe" has one.

A "refund" has no hold and no account. Its details name its charge, and an amount of 0 is all that is left.
"""

PARTS = ("/part1", "/part2", "/part3")


class ChargeOptions(TypedDict, total=False):
    """The options of charge."""

    id: str
    """Names the charge, which takes effect once. Default: a new UUIDv7."""
    reference: str
    """Your own text, such as the id of the request."""
    code: int | str
    """Your own classification of the entry: a number, or a name that it has in the ledger."""


@dataclass(frozen=True)
class Charge:
    """What became of the cost of delivered work."""

    id: str
    account: str
    amount: Decimal
    reference: str | None = None
    pending: bool = False
    """The cluster has not answered yet. The client keeps the charge, and sends it again."""
    uncharged: Decimal = Decimal(0)
    """The part of the amount that will not be booked."""
    error: BallastError | None = None
    """Why it is pending, or why something is uncharged."""
    refund_of: str | None = None
    """If this is from `queue_refund`: the id of the charge. `uncharged` is then 0, and `error` tells a failure."""
    effect: Effect | None = None
    """The money that goes back to the customer, if credit has returned to a plan that was downgraded or cancelled."""


@dataclass(frozen=True)
class Bill:
    """All that is needed to book a charge. It is stored as JSON, which the library for TypeScript reads too."""

    id: str
    account: str
    amount: str
    hold: HoldState
    details: Fields
    """The reference and the code of a debit."""
    capture: Fields
    """The fields of the capture, with its id and its amount."""

    @property
    def cost(self) -> Decimal:
        """What stays uncharged if the bill is lost."""
        return Decimal(0 if self.hold == "refund" else self.amount)

    def outcome(self, **how: Any) -> Charge:
        about: Fields = {"amount": Decimal(self.amount), "refund_of": self.details.get("charge")} | how
        return Charge(self.id, self.account, reference=self.details.get("reference"), **about)


def derived_id(id: str, suffix: str) -> str:
    fits = len((id + suffix).encode()) <= MAX_ID_BYTES
    return (id if fits else hashlib.sha256(id.encode()).hexdigest()) + suffix


async def book(call: Call, bill: Bill) -> tuple[AppliedAmount, RefusedError | None]:
    """Books as much as the debt limit covers. If that is only a part, it also returns the refusal of the whole."""
    debit = bill.details | {"account": bill.account, "amount": bill.amount, "overrun": True, "id": bill.id}
    late = {"reference": bill.id} | debit | {"id": derived_id(bill.id, "/late")}
    capture = bill.capture | {"hold": bill.id}
    fields = {"made": capture, "voided": late}.get(bill.hold, debit)
    parts, shortage = list(PARTS), None
    while True:
        try:
            return await call(CAPTURE_HOLD if "hold" in fields else DEBIT, dict(fields)), shortage
        except RefusedError as refusal:
            if refusal.code == "conflict" and fields is debit and bill.hold == "maybe":
                first = await call(GET_OPERATION, {"id": bill.id})
                fields = capture if first.result and first.result.code == "applied" else late
            elif refusal.code == "hold_expired" or (refusal.code == "hold_voided" and bill.hold == "maybe"):
                fields, shortage = late, None
            elif refusal.code == "insufficient_funds" and parts and (refusal.available or 0) > 0:
                fields = fields | {"amount": refusal.available, "id": derived_id(bill.id, parts.pop(0))}
                shortage = shortage or refusal
            else:
                raise


async def booked_before(call: Call, bill: Bill, refusal: RefusedError) -> Decimal:
    """Returns what an earlier run has booked late or in part, after the cluster has forgotten that run's refusals."""
    is_capture = bill.capture.get("id") not in (None, derived_id(bill.id, "/charge"))  # it raises its refusal
    if is_capture or refusal.code not in ("conflict", "superseded", "unknown_hold", "hold_captured"):
        return Decimal(0)
    reference = bill.details.get("reference") or bill.id
    for suffix in ("/late", *PARTS):
        with suppress(PermissionDeniedError):  # the id is of another ledger
            entry: Entry | None = (await call(GET_OPERATION, {"id": derived_id(bill.id, suffix)})).entry
            is_late = entry and entry.overrun and (entry.reference or bill.id) == reference
            is_charge = is_late or (entry and entry.hold and entry.hold.id == bill.id)
            if entry and is_charge and [*entry.spenders, entry.debit_account][0] == bill.account:
                booked = EXACT.add(entry.amount, entry.excess)
                if booked < bill.cost or (booked == bill.cost and suffix == "/late"):  # otherwise it is another charge
                    return booked
    return Decimal(0)
