"""A charge for delivered work: what is kept of it, and what its caller is told."""

import hashlib
import json
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field, replace
from decimal import ROUND_DOWN, ROUND_UP, Decimal
from typing import Any, Literal, TypedDict, get_args

from ._errors import BallastError, PendingChargeError
from ._session import MAX_ID_BYTES, checked_id
from ._unicode import checked_name
from ._wire import EXACT, Fields, Route, Time, as_sent, read_amount, to_json
from .types import AppliedAmount, Effect

Call = Callable[[Route, Fields], Awaitable[Any]]
"""A client's way to make calls. It also stands for the client as the owner of background tasks."""

HoldState = Literal["made", "maybe", "voided", "none", "refund"]
"""What is known of the hold with a bill's id. Work that began during an outage or elsewhere "maybe" has one.

A "refund" has no hold and no account. Its details name its charge, and an amount of 0 is all that is left.
"""

VERSION = 2
"""The version of a bill's JSON. Version 1 is read too: it has no rounding, and every hold's bill has a capture."""

Rounding = Literal["up", "down"]
ROUNDINGS = {"up": ROUND_UP, "down": ROUND_DOWN}


class BillOptions(TypedDict, total=False):
    """The options that charge and queue_refund share."""

    id: str
    """Names the charge, which takes effect once. Default: a new UUIDv7."""
    reference: str
    """Your own text, such as the id of the request."""
    code: int | str
    """Your own classification of the entry: a number, or a name that it has in the ledger."""


class ChargeOptions(BillOptions, total=False):
    """The options of charge."""

    hold: str
    """The id of the work's hold, which any process may have made. It names the charge, in place of `id`."""
    event_time: Time
    """When the work was done, for reports by event time."""
    rounding: Rounding
    """How to round a cost with more decimal places than the ledger. Default: it raises, and books nothing."""


@dataclass(frozen=True)
class Charge:
    """What became of the cost of delivered work."""

    id: str
    account: str
    amount: Decimal
    """The whole cost after any rounding, including what is uncharged."""
    reference: str | None = None
    pending: bool = False
    """The cluster has not answered yet. The client keeps the charge, and sends it again."""
    uncharged: Decimal = Decimal(0)
    """The part of the amount that is not booked. If `pending` is set too, store `request`, and repeat it."""
    error: BallastError | None = None
    """Why it is pending, or why something is uncharged."""
    refund_of: str | None = None
    """If this is from `queue_refund`: the id of the charge. `uncharged` is then 0, and `error` tells a failure."""
    effect: Effect | None = None
    """The money that goes back to the customer, if credit has returned to a plan that was downgraded or cancelled."""
    hold: str | None = None
    """The id of the work's hold."""
    code: int | str | None = None
    event_time: str | None = None
    """As it was sent, in RFC 3339."""
    request: str = field(default="", repr=False)
    """If `pending` is set: the whole charge as text, for `repeat_charge`."""


@dataclass(frozen=True)
class Bill:
    """All that is needed to book a charge. It is stored as JSON, which the library for TypeScript reads too."""

    id: str
    account: str
    amount: str
    hold: HoldState
    details: Fields
    """The reference, the code and the event time."""
    capture: Fields = field(default_factory=dict)
    """The fields of a `hold.capture`, with its id."""
    rounding: Rounding | None = None

    @property
    def cost(self) -> Decimal:
        """What stays uncharged if the bill is lost."""
        return Decimal(0 if self.hold == "refund" else self.amount)

    @property
    def is_capture(self) -> bool:
        """Reports whether the bill is from `hold.capture`, which has an id and conditions of its own."""
        return bool(self.capture) and self.capture.get("id") not in (None, derived_id(self.id, "/charge"))

    def outcome(self, **how: Any) -> Charge:
        about: Fields = {"amount": Decimal(self.amount), "refund_of": self.details.get("charge")} | how
        about |= {name: self.details.get(name) for name in ("reference", "code", "event_time")}
        if how.get("pending"):
            about["request"] = to_json({"version": VERSION} | vars(self))
        return Charge(self.id, self.account, hold=None if self.hold in ("none", "refund") else self.id, **about)


def read_bill(text: str | bytes) -> Bill:
    """Reads a file's content or a charge's `request`. It raises a ValueError or a TypeError for other text."""
    fields = dict(json.loads(text))
    if fields.pop("version", None) not in (1, VERSION):
        raise ValueError(f"it does not have version 1 or {VERSION}")
    fields.pop("origin", None)
    bill = Bill(**fields)
    has_types = [type(part) for part in (bill.id, bill.account, bill.details, bill.capture)] == [str, str, dict, dict]
    is_refund = has_types and bill.hold == "refund" and isinstance(bill.details.get("charge"), str)
    is_charge = has_types and bill.hold != "refund" and bill.hold in get_args(HoldState)
    if not ((read_amount(bill.amount) and is_charge) or is_refund):
        raise ValueError("a field is wrong")
    checked_id(bill.id)
    checked_name("account", bill.account)
    checked_rounding(bill.rounding)
    return replace(bill, details=as_sent(bill.details), capture=as_sent(bill.capture))


def checked_rounding(rounding: Rounding | None) -> Rounding | None:
    if rounding not in (None, *ROUNDINGS):
        raise ValueError(f'The rounding must be "up" or "down", but is {rounding!r}.')
    return rounding


def raise_if_unsaved(charge: Charge) -> Charge:
    """Raises for a charge that has no answer and is on no disk."""
    if isinstance(charge.error, PendingChargeError):
        raise charge.error
    return charge


@dataclass(frozen=True)
class Booked:
    """How much of a bill is booked."""

    cost: Decimal
    """The bill's cost, after the rounding that it asks for."""
    applied: AppliedAmount
    error: BallastError | None = None
    """Why less than the cost is booked."""

    def outcome(self, bill: Bill) -> Charge:
        uncharged = EXACT.subtract(self.cost, self.applied.amount)
        return bill.outcome(amount=self.cost, uncharged=uncharged, error=self.error, effect=self.applied.effect)


def derived_id(id: str, suffix: str) -> str:
    fits = len((id + suffix).encode()) <= MAX_ID_BYTES
    return (id if fits else hashlib.sha256(id.encode()).hexdigest()) + suffix
