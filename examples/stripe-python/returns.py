"""Takes credit back when its money goes back. Nothing in this file is about Stripe."""

import math
from collections.abc import Callable, Sequence
from contextlib import suppress
from decimal import Decimal
from fractions import Fraction
from typing import Any, TypeVar

import ballast
from ballast.params import Operation
from ballast.types import Entry, GrantRecord, TopUpRecord

Payment = GrantRecord | TopUpRecord  # the latter is a top-up that has bought no grant
P = TypeVar("P", bound=Payment)
# Returns the operations that take back what some money has bought.
Way = Callable[[P, Decimal, str], list[Operation]]


class NotYet(Exception):
    """The same call can succeed later."""


class Uncovered(NotYet):
    """More money has gone back than is left of the grants' prices."""


# With these refusals, spending or another delivery came between our read and our write.
OVERTAKEN = (
    ballast.AlreadyReversedError,
    ballast.ConflictError,
    ballast.ExceedsEntryError,
    ballast.ExceedsGrantError,
    ballast.ExceedsPaymentError,
    ballast.GrantEndedError,
    ballast.InsufficientFundsError,
)


def as_dispute(grant: Payment, money: Decimal, reference: str) -> list[Operation]:
    """Spent credit becomes debt, and the customer's top-ups are paused."""
    terms: Any = {"amount": money, "currency": grant.currency, "reference": reference}
    return [{"chargeback": terms | {"payment": grant.id}}]


def as_refund(grant: GrantRecord, money: Decimal, reference: str) -> list[Operation]:
    """Spent credit is forgiven."""
    grant = ballast.get_grant(grant.id)  # a dispute that was won may just have returned its credit
    credit = grant.left + grant.held + (grant.waiting or 0)
    value = (grant.deferred or 0) if grant.price else credit  # at face value
    value_kept = Fraction(value - money)
    kept = math.ceil(value_kept * grant.amount_units / Fraction(grant.price or grant.amount))
    terms: Any = {"grant": grant.id, "reference": reference}
    if kept <= 0:  # this ends the grant
        return [{"revoke_grant": terms | {"refund": money, "currency": grant.currency}}]
    if kept <= grant.held_units:
        raise NotYet(f"Holds have the credit of {grant.id}. Try again when they have ended.")
    amount = credit - Decimal(kept).scaleb(-grant.scale)
    return [{"revoke_grant": terms | {"amount": amount}}] if amount > 0 else []


def as_reversal(top_up: TopUpRecord, money: Decimal, reference: str) -> list[Operation]:
    """Refunds plain balance. That cannot forgive spent credit, so it becomes debt."""
    terms: Any = {"amount": money, "in_parts": True, "reference": reference}
    reversal: list[Operation] = [{"reverse": terms | {"sequence": top_up.last_sequence}}]
    try:
        preview(reversal)
    except ballast.RefusedError:
        return as_dispute(top_up, money, reference)
    return reversal


def as_unused_time(grant: GrantRecord, money: Decimal, reference: str) -> list[Operation]:
    """Spent credit is taken from the customer's other credit. If that fails, it becomes debt."""
    refund, dispute = as_refund(grant, money, reference), as_dispute(grant, money, reference)
    if money < (grant.deferred or 0):
        return refund
    if grant.held:
        raise NotYet(f"Holds have the credit of {grant.id}. Try again when they have ended.")
    units = math.ceil(Fraction(money) * grant.amount_units / Fraction(grant.price or grant.amount))
    bought = Decimal(units).scaleb(-grant.scale)  # a chargeback also takes what a refund forgave
    spent = min(total_of(preview(dispute), "revoked"), bought)
    spent -= total_of(preview(refund), "revoked")
    if spent <= 0:
        return refund
    refund.append({"debit": {"account": grant.account, "amount": spent, "reference": reference}})
    try:
        preview(refund)
    except ballast.RefusedError:
        return dispute
    return refund


def take_back(grants: Sequence[P], total: Decimal, reference: str, way: Way[P], currency: str = "") -> None:
    """Takes from grants until a total is booked under a reference. A repeat takes nothing."""
    booked = returned(reference)
    for grant in grants:
        if booked < total and (part := min(total - booked, returnable(grant))):
            if operations := way(grant, part, reference):
                submit(operations, f"{reference}-{booked:.3f}")
            booked += part
    if booked < total and returned(reference) < total:  # another delivery may have booked it
        unit = f" {currency.upper()}".rstrip()
        raise Uncovered(f"No grant covers {total - booked}{unit} of the {total}{unit} for {reference}.")


def give_back(dispute: str) -> None:
    """Reverses the chargebacks of a dispute that you have won."""
    won = f"{dispute}-won"
    for entry in entries_of(dispute, "chargeback"):
        with suppress(ballast.AlreadyReversedError):
            ballast.reverse(entry.sequence, id=f"{won}-{entry.sequence}", reference=won, retry_refused=True)


def submit(operations: list[Operation], step: str) -> None:
    """Deliveries that have read the same bookings name the same step, so only one takes effect."""
    try:
        ballast.submit_group(operations, id=unrefused_id(step))
    except OVERTAKEN as error:
        raise NotYet(f"The account has changed during {step}. Try again.") from error


def unrefused_id(prefix: str) -> str:
    """Skips refused ids, because spending can change a retry's operations."""
    tries = 0
    while (result := ballast.get_operation(f"{prefix}-{tries}").result) and not result.sequence:
        tries += 1
    return f"{prefix}-{tries}"


def returned(reference: str) -> Decimal:
    """Returns the money that is booked as returned under a reference."""
    entries = entries_of(reference, "grant_revoked", "chargeback", "reversal")
    return sum(map(money_of, {x.operation_id: x for x in entries}.values()), Decimal(0))


def money_of(entry: Entry) -> Decimal:
    """Returns the money that went back with an entry. Without a price, that is its credit."""
    if entry.kind == "reversal":
        return entry.amount
    refund = total_of(ballast.get_operation(entry.operation_id).result, "refund")
    if not refund and entry.grant and ballast.get_grant(entry.grant.id).price is None:
        return entry.amount
    return refund


def returnable(grant: Payment) -> Decimal:
    """Returns the part of a grant's price that has not gone back yet."""
    try:
        return total_of(preview([{"chargeback": {"payment": grant.id}}]), "refund")
    except (ballast.ExceedsPaymentError, ballast.NotAPaymentError):
        return Decimal(0)


def entries_of(reference: str, *kinds: str) -> list[Entry]:
    if (found := ballast.find(reference)).incomplete:
        raise NotYet("A member lacks a part of the history. Try again.")
    return [entry for entry in found.entries if entry.kind in kinds]


def preview(operations: list[Operation]) -> Any:
    return ballast.preview(operations).operations[0]


def total_of(answer: Any, field: str) -> Decimal:
    return Decimal(sum(getattr(change, field) or 0 for change in answer.effect.changes))
