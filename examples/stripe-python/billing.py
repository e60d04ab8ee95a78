"""Follows subscriptions, refunds and disputes at Stripe. See docs/recipes/stripe-dispute.md."""

import itertools
import json
import math
import sys
from calendar import monthrange
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from fractions import Fraction
from typing import Any

import ballast

CREDIT = {"basic": "100.00", "pro": "400.00", "pro-yearly": "4800.00"}  # for a quantity of 1, by the price's lookup key
DECIMALS = {"usd": 2, "eur": 2, "gbp": 2, "jpy": 0}  # see https://docs.stripe.com/currencies
TRIAL_CREDIT = "10.00"
CODE = "900"  # marks the handler's entries
Json = dict[str, Any]


def instant(seconds: int) -> datetime:
    return datetime.fromtimestamp(seconds, timezone.utc)


def money(amount: int, currency: str) -> Decimal:
    return Decimal(amount).scaleb(-DECIMALS[currency])


def add_periods(start: int, periods: int, item: Json) -> int:
    recurring, time = item["price"]["recurring"], instant(start)
    interval, count = recurring["interval"], periods * recurring.get("interval_count", 1)
    if interval in ("day", "week"):
        return int((time + timedelta(**{interval + "s": count})).timestamp())
    year, month = divmod(12 * time.year + time.month - 1 + count * {"month": 1, "year": 12}[interval], 12)
    return int(time.replace(year, month + 1, min(time.day, monthrange(year, month + 1)[1])).timestamp())


def sale(cents: int, currency: str) -> Json:
    """Returns the terms of credit that was billed so. With a price of 0, a plan would count at face value."""
    return {"price": money(cents, currency), "currency": currency} if cents else {"free": True}


def list_price(item: Json) -> int:
    return int(item["price"]["unit_amount"] * item.get("quantity", 1))


def is_proration(line: Json) -> bool:
    return bool(line["parent"][line["parent"]["type"]]["proration"])


def plan_line(invoice: Json) -> Json:
    """Returns what an invoice bills for the plan: `gross`, the `discount`, and what is `net` of that and of tax."""
    if "lines" not in invoice:
        gross, discounts = invoice.get("subtotal", 0), invoice.get("total_discount_amounts") or []
        net = invoice.get("total_excluding_tax", gross)
        return {"gross": gross, "discount": sum(d["amount"] for d in discounts), "net": net}
    lines = [line for line in invoice["lines"]["data"] if line["amount"] > 0 and line["parent"]]
    lines = [line for line in lines if line["parent"]["type"] == "subscription_item_details" or is_proration(line)]
    if not lines:
        return {"gross": 0}
    line = min(lines, key=is_proration)
    discount = sum(d["amount"] for d in line.get("discount_amounts") or [])
    tax = sum(t["amount"] for t in line.get("taxes") or [] if t["tax_behavior"] == "inclusive")
    seconds = line["period"]["end"] - line["period"]["start"] if is_proration(line) else None
    return {"gross": line["amount"], "discount": discount, "net": line["amount"] - discount - tax, "seconds": seconds}


def period_prices(subscription: Json, item: Json, invoice: Json) -> tuple[int, int]:
    """Returns what a whole period costs before tax: the present one, and probably the next."""
    line, listed = plan_line(invoice), list_price(item)
    if line["gross"] <= 0:
        return listed, listed
    has_coupon = subscription.get("discounts") or item.get("discounts")  # Stripe removes one that is used up
    price = round(Fraction(listed * line["net"], line["gross"]))
    if has_coupon and line.get("seconds"):  # Stripe prorates the price that is left after the coupon
        end = item["current_period_end"]
        whole = max(end - add_periods(end, -1, item), end - item["current_period_start"])
        price = min(price, round(Fraction(line["net"] * whole, line["seconds"])))
    if has_coupon:
        return price, price
    taxed = line["gross"] - line["discount"]
    return price, round(Fraction(listed * line["net"], taxed)) if taxed else listed


def plan_grants(account: str) -> list[ballast.types.GrantRecord]:
    """Returns the grants of whole and short periods, newest first."""
    return [g for g in ballast.list_grants(account, all=True) if g.origin == "allowance" or g.id.startswith("days-")]


def granted_since(account: str, start: int) -> list[ballast.types.GrantRecord]:
    return [g for g in plan_grants(account) if g.created >= instant(start).replace(second=0) and g.state != "revoked"]


def end_plan(subscription: Json, unpaid_from: int | None, marks: Json) -> None:
    """Ends the plan, and takes back what it has granted from a time on. After a late event, that may be a renewal."""
    ended = ballast.set_allowance(subscription["customer"], off=True, **marks)
    for grant in granted_since(subscription["customer"], unpaid_from) if unpaid_from else []:
        if grant.price and grant.first_sequence < ended.sequence:
            ballast.revoke_grant(
                grant.id, refund=grant.price.normalize(), currency=subscription["currency"], id="unpaid-" + grant.id
            )


def credit_of(item: Json) -> Decimal:
    return Decimal(CREDIT[item["price"]["lookup_key"]]) * int(item.get("quantity", 1))


def correct_renewal(subscription: Json, item: Json, invoice: Json, cents: int, event_id: str) -> None:
    """Ballast renews before Stripe bills. If Stripe has billed another price, the period must be sold again."""
    account, currency, start = subscription["customer"], subscription["currency"], item.get("current_period_start", 0)
    is_renewal = invoice.get("billing_reason") == "subscription_cycle" and invoice["created"] >= start > 0
    if not is_renewal or plan_line(invoice)["gross"] != list_price(item):
        return
    grants = [g for g in plan_grants(account) if g.created >= instant(start).replace(second=0)]
    if not grants or grants[-1].origin != "allowance" or grants[-1].amount != credit_of(item):
        return
    newest, renewal = grants[0], grants[-1]
    if len(grants) == 1 and renewal.price and renewal.price != money(cents, currency) and renewal.state != "revoked":
        ballast.set_allowance(account, off=True, id="rebill-off-" + renewal.id)
        ballast.revoke_grant(renewal.id, refund=renewal.price.normalize(), currency=currency, id="rebill-" + renewal.id)
    elif renewal.free and cents and (newest is renewal or ballast.get_operation("unpaid-" + newest.id).known):
        with suppress(ballast.GrantEndedError):  # an allowance does not sell a free period again, so a grant does
            ballast.revoke_grant(renewal.id, id="rebill-" + renewal.id)
            rest = max(renewal.amount - sum(g.spent + g.held for g in grants), Decimal(1).scaleb(-renewal.scale))
            terms: Json = sale(cents, currency) | {
                "expires_at": instant(item["current_period_end"]),
                "id": "days-" + event_id,
            }
            ballast.create_grant(account, rest, **terms)


def credits_old_plan(invoice: Json) -> bool:
    """Reports whether the invoice of a new schedule gives back the rest of the old period."""
    if "lines" in invoice:
        return any(line["amount"] < 0 and line["parent"] and is_proration(line) for line in invoice["lines"]["data"])
    return invoice.get("billing_reason") != "subscription_create"


def set_plan(subscription: Json, item: Json, invoice: Json, times: int, marks: Json) -> None:
    account, currency, recurring = subscription["customer"], subscription["currency"], item["price"]["recurring"]
    interval, count = recurring["interval"], recurring.get("interval_count", 1)
    start = instant(subscription["billing_cycle_anchor"]).strftime("%Y-%m-%dT%H:%M")
    cents, next_cents = period_prices(subscription, item, invoice)
    correct_renewal(subscription, item, invoice, cents, marks["id"])
    is_paid = False
    for plan in ballast.list_allowances(account):
        if plan.allowance and not plan.allowance.name and plan.started_at:
            if datetime.fromisoformat(plan.allowance.from_) == datetime.fromisoformat(start):
                is_paid = not plan.allowance.off or bool(granted_since(account, int(plan.started_at.timestamp())))
            elif not plan.allowance.off and credits_old_plan(invoice):  # Stripe sells a whole new period
                ballast.set_allowance(account, off=True, prorate=True, id=marks["id"] + "-old")
    every = (
        interval if count == 1 else {"day": f"{count}d", "week": f"{7 * count}d", "month": f"{count}months"}[interval]
    )
    terms: Json = {"amount": credit_of(item), "every": every, "from_": start, "times": times}
    reference = subscription["latest_invoice"] or ""
    ballast.set_allowance(account, prorate=is_paid, reference=reference, **terms, **sale(cents, currency), **marks)
    if next_cents != cents:
        ballast.set_allowance(account, id=marks["id"] + "-next", **terms, **sale(next_cents, currency))


def sell_short_period(subscription: Json, item: Json, invoice: Json, whole_seconds: int, event_id: str) -> None:
    account, reference = subscription["customer"], subscription["latest_invoice"] or ""
    start, end = item["current_period_start"], item["current_period_end"]
    share, credit, line = Decimal(end - start) / whole_seconds, credit_of(item), plan_line(invoice)
    cents = round(period_prices(subscription, item, invoice)[0] * share) if reference else 0
    if line.get("seconds") == end - start:  # the invoice is for just these days
        cents = line["net"]
    if not granted_since(account, start):
        with suppress(ballast.GrantEndedError):  # the event came after the period
            terms: Json = sale(cents, subscription["currency"]) | {"reference": reference, "id": "days-" + event_id}
            ballast.create_grant(account, (credit * share).quantize(credit), expires_at=instant(end), **terms)


def follow_active(subscription: Json, item: Json, invoice: Json, marks: Json) -> None:
    anchor, start = subscription["billing_cycle_anchor"], item.get("current_period_start", 0)
    ends = subscription.get("cancel_at") or (
        item["current_period_end"] if subscription["cancel_at_period_end"] else None
    )
    times = next(n for n in itertools.count() if add_periods(anchor, n + 1, item) > ends) if ends else 0
    cutoff = add_periods(anchor, times, item)  # the end of the last whole period
    if (times or not ends) and not ballast.get_operation(marks["id"]).known:
        with suppress(ballast.GrantEndedError):
            set_plan(subscription, item, invoice, times, marks)
    if not ballast.get_operation(marks["id"]).entry:  # no whole period is left
        end_plan(subscription, max(cutoff, item["current_period_end"]), marks | {"id": marks["id"] + "-end"})
    if ends and (start >= cutoff or ends == anchor):
        sell_short_period(subscription, item, invoice, add_periods(start, 1, item) - start, marks["id"])
    elif 0 < start < anchor:
        sell_short_period(subscription, item, invoice, anchor - add_periods(anchor, -1, item), marks["id"])


def money_returned(entry: ballast.types.Entry) -> Decimal:
    result = ballast.get_operation(entry.operation_id).result
    changes = result.effect.changes if result and result.effect else []
    return sum((change.refund for change in changes if change.refund), Decimal(0))


def take_back(grant: ballast.types.GrantRecord, refund: Decimal, currency: str, marks: Json) -> None:
    """Takes back the credit that some money has bought."""
    if refund <= 0:
        return
    price, deferred = grant.price or grant.amount, grant.deferred or 0
    kept = math.ceil(Fraction(deferred - refund) * grant.amount_units / Fraction(price))
    if kept <= grant.held_units:  # what is left is worth no more than the refund
        ballast.revoke_grant(grant.id, refund=refund, currency=currency, **marks)
    elif (units := grant.left_units + grant.held_units - kept) > 0:
        ballast.revoke_grant(grant.id, amount=Decimal(units).scaleb(-grant.scale), **marks)


def return_rest(subscription: Json, invoice: Json, marks: Json) -> None:
    """Books the credit of a cancellation, less the refunds that pay it out and have arrived first."""
    account, currency, ended = subscription["customer"], subscription["currency"], instant(subscription["ended_at"])
    if ballast.get_operation(marks["id"]).known:
        return
    last = {g.id: g for g in plan_grants(account) if g.origin == "allowance" and g.expires_at and g.expires_at > ended}
    entries = list(ballast.get_statement(account, code=CODE, from_time=ended))
    if refunds := [e for e in entries if e.operation_id.startswith("refund-") and e.grant and e.grant.id in last]:
        booked = sum(money_returned(e) for e in entries if e in refunds or e.operation_id.endswith("-rest"))
        credit = money(-invoice["total_excluding_tax" if "total_excluding_tax" in invoice else "total"], currency)
        take_back(next(last[e.grant.id] for e in refunds if e.grant), credit - booked, currency, marks)
    else:
        ballast.set_allowance(account, off=True, prorate=True, **marks)


def follow_subscription(event: Json, invoice: Json) -> None:
    subscription, marks = event["data"]["object"], {"id": event["id"], "code": CODE}
    account, status, item = subscription["customer"], subscription["status"], subscription["items"]["data"][0]
    if "created" in event:
        marks["event_time"] = instant(event["created"])
        last = next((e for e in ballast.get_statement(account, code=CODE) if e.event_time), None)
        if last and last.event_time > marks["event_time"]:
            return
    reason = invoice.get("billing_reason")
    is_uncollected = (
        reason == "subscription_cycle" and invoice["status"] not in ("open", "paid") and not invoice["auto_advance"]
    )
    if status in ("past_due", "unpaid") and reason == "subscription_update":
        end_plan(subscription, invoice["created"], marks)
    elif status in ("past_due", "unpaid"):
        begun = [int(a.started_at.timestamp()) for a in ballast.list_allowances(account) if a.started_at]
        end_plan(subscription, item.get("current_period_start") or max(begun, default=None), marks)
    elif status == "canceled":
        end_plan(subscription, subscription["ended_at"], marks)
        if (
            invoice.get("total", 0) < 0 and invoice["created"] > subscription["ended_at"] - 60
        ):  # not an earlier downgrade
            return_rest(subscription, invoice, {"id": event["id"] + "-rest", "code": CODE})
    elif status == "trialing":
        end_plan(subscription, item["current_period_end"], marks)
        end = subscription["trial_end"]
        with suppress(ballast.GrantEndedError):  # the event came after the trial
            ballast.create_grant(account, TRIAL_CREDIT, free=True, expires_at=instant(end), id=f"trial-{account}-{end}")
    elif status == "paused" or (status == "active" and (subscription.get("pause_collection") or is_uncollected)):
        end_plan(subscription, item["current_period_end"], marks)
    elif status == "active":
        follow_active(subscription, item, invoice, marks)


def grant_of(payment_intent: str, invoice: Json) -> str:
    """Returns the id of the grant that a payment has bought."""
    if not invoice:
        return payment_intent
    entry = ballast.find(invoice["id"]).entries[-1]
    return next(g.id for g in plan_grants(entry.credit_account) if g.created <= entry.log_time)


def returned_before(grant: ballast.types.GrantRecord, charge_id: str) -> Decimal:
    """Adds up a charge's refunds that are booked, and the credit of a cancellation, which a refund only pays out."""
    returned = Decimal(0)
    for entry in ballast.get_statement(grant.account, code=CODE, after_sequence=grant.first_sequence, forward=True):
        is_in_period = grant.origin == "allowance" and grant.expires_at and entry.log_time <= grant.expires_at
        if entry.reference == charge_id or (entry.operation_id.endswith("-rest") and is_in_period):
            returned += money_returned(entry)
    return returned


def follow_refund(charge: Json, invoice: Json) -> None:
    """Books what is new of a charge's refunds. The event has the sum of all of them."""
    grant, currency = ballast.get_grant(grant_of(charge["payment_intent"], invoice)), charge["currency"]
    share = Decimal(charge["amount_refunded"]) / charge["amount"]  # so tax is refunded in proportion
    refund = ((grant.price or grant.amount) * share).quantize(money(1, currency)) - returned_before(grant, charge["id"])
    marks: Json = {"id": f"refund-{charge['id']}-{charge['amount_refunded']}", "code": CODE, "reference": charge["id"]}
    take_back(grant, refund, currency, marks)


def follow_dispute(dispute: Json, invoice: Json) -> None:
    payment, currency = grant_of(dispute["payment_intent"], invoice), dispute["currency"]
    try:  # both events make the chargeback, and its id makes it happen once
        taken = ballast.chargeback(
            payment=payment, amount=money(dispute["amount"], currency), currency=currency, id=dispute["id"]
        )
    except ballast.ExceedsPaymentError:  # it includes tax, or a part was refunded
        taken = ballast.chargeback(payment=payment, id=dispute["id"] + "-all")
    if dispute["status"] == "won":  # a lost one reinstates only what you had refunded
        ballast.reverse(taken.sequence, id=dispute["id"] + "-won")


def handle(event: Any, invoice: Any = None) -> None:
    # Stripe's objects print as JSON, and are no dicts since version 15.
    event, invoice = (x if type(x) is dict else json.loads(str(x)) for x in (event, invoice or {}))
    if event["type"].startswith("customer.subscription."):
        follow_subscription(event, invoice)
    elif event["type"] == "charge.refunded":
        follow_refund(event["data"]["object"], invoice)
    elif event["type"].startswith("charge.dispute.funds_"):
        follow_dispute(event["data"]["object"], invoice)


if __name__ == "__main__":
    handle(json.load(sys.stdin), *sys.argv[1:])
