"""Sells credit for Stripe's paid invoices, and takes it back with the money. See docs/recipes/stripe-dispute.md."""

import json
import math
import sys
from calendar import monthrange
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from fractions import Fraction
from typing import Any, NamedTuple

import ballast
from ballast.types import Entry, GrantRecord


class Plan(NamedTuple):
    credit: str  # for a whole period and a quantity of 1
    months: int = 0
    days: int = 0


PLANS = {  # by the price's id. Keep old prices for as long as they have subscribers.
    "price_basic": Plan("100.00", months=1),
    "price_pro": Plan("400.00", months=1),
    "price_pro_yearly": Plan("4800.00", months=12),
}
TRIAL_CREDIT = "10.00"
GRACE = timedelta(days=3)  # how long credit outlasts its period, while Stripe collects the next payment
DECIMALS = {"usd": 2, "eur": 2, "gbp": 2, "jpy": 0}  # see https://docs.stripe.com/currencies
Json = dict[str, Any]


def require(is_understood: object, problem: str) -> None:
    if not is_understood:
        raise ValueError(f"Cannot book all of this event: {problem}. See docs/recipes/stripe-dispute.md.")


def money(cents: int | Fraction, currency: str) -> Decimal:
    require(currency in DECIMALS, f"add the currency {currency} to DECIMALS")
    return Decimal(round(cents)).scaleb(-DECIMALS[currency])


def period_of(line: Json) -> tuple[datetime, datetime]:
    start, end = (datetime.fromtimestamp(line["period"][side], timezone.utc) for side in ("start", "end"))
    return start, end


def details_of(line: Json) -> Any:
    return line["parent"][line["parent"]["type"]]


def plan_of(line: Json) -> Plan:
    price = line["pricing"]["price_details"]["price"]
    require(price in PLANS, f"add the price {price} to PLANS")
    return PLANS[price]


def net_cents(line: Json) -> int:
    """Returns a line's price after discounts and without tax."""
    discounts = sum(discount["amount"] for discount in line["discount_amounts"] or [])
    tax = sum(tax["amount"] for tax in line["taxes"] or [] if tax["tax_behavior"] == "inclusive")
    return int(line["amount"] - discounts - tax)


def plan_lines(invoice: Json) -> list[Json]:
    """Returns the lines about credit, largest first. One-off items, such as a setup fee, are left out."""
    require(not invoice["lines"]["has_more"], "fetch all lines of the invoice")
    lines = [line for line in invoice["lines"]["data"] if line["parent"]]
    lines = [line for line in lines if line["parent"]["subscription_item_details"] or details_of(line)["proration"]]
    return sorted((line for line in lines if Decimal(plan_of(line).credit)), key=net_cents, reverse=True)


def share_of_period(account: str, line: Json) -> Decimal:
    if not details_of(line)["proration"]:
        return Decimal(1)
    plan, (start, end) = plan_of(line), period_of(line)
    year, month = divmod(12 * end.year + end.month - 1 - plan.months, 12)
    began = end.replace(year, month + 1, min(end.day, monthrange(year, month + 1)[1])) - timedelta(plan.days)
    # A month that ends on 28 February may have begun as late as 31 January. The month's own grant has that day.
    days = [began + timedelta(n) for n in range(4 if plan.months else 1)]
    grants = ballast.get_statement(account, kinds=["grant_created"], from_time=began)
    began = min((e.event_time for e in grants if e.event_time and e.event_time in days), default=began)
    require(began <= start, "a proration is longer than its plan's period, so correct PLANS")
    return Decimal((end - start).total_seconds() / (end - began).total_seconds())


def sell(invoice: Json, line: Json) -> None:
    """Makes the grant of a line, with the line's id."""
    if ballast.get_operation(line["id"]).entry:
        return
    account, currency, cents = invoice["customer"], invoice["currency"], net_cents(line)
    unit = Decimal(1).scaleb(-ballast.get_account(account).scale)
    credit = Decimal(plan_of(line).credit) * (line["quantity"] or 0) * share_of_period(account, line)
    start, end = period_of(line)
    terms: Json = {"id": line["id"], "reference": invoice["id"], "event_time": start, "retry_refused": True}
    terms |= {"price": money(cents, currency), "currency": currency} if cents else {"free": True}
    terms |= {"expires_at": end + GRACE} if ballast.get_clock().time < end else {"expires_in": end - start + GRACE}
    ballast.create_grant(account, max(credit.quantize(unit), unit), **terms)


def entries_of(reference: str, *kinds: str) -> list[Entry]:
    found = ballast.find(reference)
    require(not found.incomplete, "a member lacks a part of the history, so send the event again")
    return [entry for entry in found.entries if entry.kind in kinds]


def money_in(answer: Any) -> Decimal:
    return Decimal(sum(change.refund or 0 for change in answer.effect.changes))


def returned(reference: str) -> Decimal:
    """Returns the money that is booked as returned for a negative line, a charge or a dispute."""
    ids = {entry.operation_id for entry in entries_of(reference, "grant_revoked", "chargeback")}
    return sum((money_in(ballast.get_operation(id).result) for id in ids), Decimal(0))


def returnable(grant: GrantRecord) -> Decimal:
    """Returns the part of a grant's price that has not gone back yet."""
    try:
        return money_in(ballast.preview([{"chargeback": {"payment": grant.id}}]).operations[0])
    except (ballast.ExceedsPaymentError, ballast.NotAPaymentError):
        return Decimal(0)


def take_back(grant: GrantRecord, refund: Decimal, currency: str, **marks: Any) -> None:
    """Takes back the credit that some money has bought. The customer owes nothing for credit that is spent."""
    price, deferred = grant.price or grant.amount, grant.deferred or 0
    kept = math.ceil(Fraction(deferred - refund) * grant.amount_units / Fraction(price))
    if kept <= grant.held_units:  # what is left is worth no more than the refund
        ballast.revoke_grant(grant.id, refund=refund, currency=currency, **marks)
    elif (units := grant.left_units + grant.held_units - kept) > 0:
        ballast.revoke_grant(grant.id, amount=Decimal(units).scaleb(-grant.scale), **marks)


def charge_back(grant: GrantRecord, amount: Decimal, currency: str, **marks: Any) -> None:
    ballast.chargeback(payment=grant.id, amount=amount, currency=currency, **marks)


def book_return(grants: list[GrantRecord], total: Decimal, currency: str, reference: str, take: Any) -> None:
    """Takes from grants until a total is booked under a reference. So a repeated or older event takes nothing."""
    rest = total - returned(reference)
    for grant in grants:
        if rest > 0 and (part := min(rest, returnable(grant))):
            take(grant, part, currency, reference=reference, id=f"{reference}-{grant.id}-{grant.last_sequence}")
            rest -= part
    require(rest <= 0, f"no grant covers {rest} {currency} of the money that went back for {reference}")


def grants_of(account: str, line_ids: list[str]) -> list[GrantRecord]:
    """Returns the grants of some lines, and then those of later lines, which a credit for unused time may have paid."""
    sold = {g.id: g for g in ballast.list_grants(account, all=True) if g.id.startswith("il_")}
    own = [sold.pop(id) for id in line_ids if id in sold]
    return own + [g for g in reversed(sold.values()) if own and g.first_sequence > own[0].first_sequence]


def credited_ids(line: Json, lines: list[Json]) -> list[str]:
    """Returns the lines that a negative line concerns. Stripe cannot name a line that was not invoiced yet."""
    if credited := (details_of(line)["proration_details"] or {}).get("credited_items"):
        return list(credited["invoice_line_items"])
    earlier = [x for x in lines if x["amount"] > 0 and period_of(x)[0] < period_of(line)[0] < period_of(x)[1]]
    return [x["id"] for x in sorted(earlier, key=period_of, reverse=True) if plan_of(x) is plan_of(line)]


def bought_by(invoice: Json, cents: int) -> tuple[list[GrantRecord], Decimal]:
    """Returns an invoice's grants, and the share of some of its money that paid for them. That leaves tax out."""
    lines = plan_lines(invoice)
    share = Fraction(sum(map(net_cents, lines)) * cents, max(invoice["total"], cents, 1))
    return grants_of(invoice["customer"], [line["id"] for line in lines]), money(share, invoice["currency"])


def was_given_by_allowance(account: str, line: Json) -> bool:
    """Reports whether the earlier handler has given a line's period. Without that handler, you need no such check."""
    start, end = (time.replace(second=0) for time in period_of(line))
    grants = (g for g in ballast.list_grants(account, all=True) if g.price and g.state != "revoked" and not g.allowance)
    return any(start <= g.created < end for g in grants if g.origin == "allowance" or g.id.startswith("days-"))


def follow_invoice(invoice: Json) -> None:
    account, currency, lines = invoice["customer"], invoice["currency"], plan_lines(invoice)
    is_given = any(was_given_by_allowance(account, line) for line in lines)
    require(not is_given, "an allowance has given this period already, so check that the allowance is off")
    is_trial = not any(line["amount"] > 0 for line in lines)
    for line in lines:
        is_whole, end = not details_of(line)["proration"], period_of(line)[1] + GRACE
        if line["amount"] > 0 or (is_whole and line["quantity"] and not is_trial):
            sell(invoice, line)
        elif is_whole and is_trial:
            id = f"trial-{account}-{line['period']['end']}"  # a change of plan in the trial makes another invoice
            with suppress(ballast.GrantEndedError, ballast.ConflictError):  # the trial is over, or was given before
                ballast.create_grant(account, TRIAL_CREDIT, id=id, free=True, expires_at=end, retry_refused=True)
    for line in sorted((line for line in lines if line["amount"] < 0), key=period_of):
        grants = grants_of(account, credited_ids(line, lines))
        book_return(grants, money(-net_cents(line), currency), currency, line["id"], take_back)
    if cents := invoice["pre_payment_credit_notes_amount"]:
        book_return(*bought_by(invoice, cents), currency, invoice["id"] + "-credited", take_back)


def follow_refund(charge: Json, invoice: Json) -> None:
    """Books what is new of a charge's refunds. The event has the sum of all of them."""
    cents = charge["amount_refunded"] - int(charge["metadata"].get("balance_paid_out", 0))
    if invoice:
        grants, total = bought_by(invoice, cents)
    else:
        pack = ballast.get_grant(charge["payment_intent"])
        share = (pack.price or pack.amount) * cents / charge["amount"]
        grants, total = [pack], share.quantize(money(1, charge["currency"]))
    book_return(grants, total, charge["currency"], charge["id"], take_back)


def follow_dispute(dispute: Json, invoice: Json) -> None:
    id, currency = dispute["id"], dispute["currency"]
    if invoice:  # a dispute may include money that you have refunded, and Stripe returns that part even if you lose
        grants, total = bought_by(invoice, dispute["amount"])
        total = min(total, bought_by(invoice, invoice["amount_paid"])[1] - returned(dispute["charge"]))
    else:
        pack = ballast.get_grant(dispute["payment_intent"])
        grants, total = [pack], min(money(dispute["amount"], currency), returnable(pack) + returned(id))
    try:  # both events make the chargebacks, because they may come in either order
        if not entries_of(id + "-won", "reversal"):
            book_return(grants, total, currency, id, charge_back)
    finally:
        for entry in entries_of(id, "chargeback") if dispute["status"] == "won" else []:
            ballast.reverse(entry.sequence, id=f"{id}-won-{entry.sequence}", reference=id + "-won", retry_refused=True)


def handle(event: Any, invoice: Any = None) -> None:
    # Stripe's objects print as JSON, and are no dicts since version 15.
    event, invoice = (x if type(x) is dict else json.loads(str(x)) for x in (event, invoice or {}))
    kind, about = event["type"], event["data"]["object"]
    if kind == "invoice.paid":
        follow_invoice(invoice or about)
    elif kind == "charge.refunded":
        follow_refund(about, invoice)
    elif kind.startswith("charge.dispute.funds_"):
        follow_dispute(about, invoice)
    elif kind == "credit_note.created" and about["type"] != "pre_payment":
        refunded = sum(refund["amount_refunded"] for refund in about["refunds"])
        require(refunded == about["total"], f"revoke the credit of the credit note {about['id']} by hand")
    elif kind == "refund.failed":
        require(False, f"the refund {about['id']} has failed, so pay the customer in another way")


if __name__ == "__main__":
    handle(json.load(sys.stdin), *sys.argv[1:])
