"""Follows subscriptions and disputes at Stripe. See docs/recipes/stripe-dispute.md."""

import itertools
import json
import sys
from calendar import monthrange
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from decimal import Decimal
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


def set_plan(subscription: Json, item: Json, times: int, marks: Json) -> None:
    account, price, quantity = subscription["customer"], item["price"], item.get("quantity", 1)
    interval, count = price["recurring"]["interval"], price["recurring"].get("interval_count", 1)
    start = instant(subscription["billing_cycle_anchor"]).strftime("%Y-%m-%dT%H:%M")
    is_paid = False
    for plan in ballast.list_allowances(account):
        if plan.allowance and not plan.allowance.name and plan.started_at:
            if datetime.fromisoformat(plan.allowance.from_) == datetime.fromisoformat(start):
                is_paid = not plan.allowance.off or bool(granted_since(account, int(plan.started_at.timestamp())))
            else:  # Stripe sells a whole new period
                ballast.set_allowance(account, off=True, prorate=True, id=marks["id"] + "-old")
    ballast.set_allowance(
        account,
        amount=Decimal(CREDIT[price["lookup_key"]]) * quantity,
        every=interval
        if count == 1
        else {"day": f"{count}d", "week": f"{7 * count}d", "month": f"{count}months"}[interval],
        from_=start,
        times=times,
        price=money(price["unit_amount"] * quantity, subscription["currency"]),
        currency=subscription["currency"],
        prorate=is_paid,
        reference=subscription["latest_invoice"] or "",
        **marks,
    )


def sell_short_period(subscription: Json, item: Json, whole_seconds: int, event_id: str) -> None:
    account, currency, invoice = subscription["customer"], subscription["currency"], subscription["latest_invoice"]
    start, end = item["current_period_start"], item["current_period_end"]
    share = Decimal(end - start) * item.get("quantity", 1) / whole_seconds
    credit = Decimal(CREDIT[item["price"]["lookup_key"]])
    sale: Json = {
        "price": money(round(item["price"]["unit_amount"] * share), currency),
        "currency": currency,
        "reference": invoice,
    }
    if not granted_since(account, start):
        with suppress(ballast.GrantEndedError):  # the event came after the period
            terms = sale if invoice else {"free": True}
            ballast.create_grant(
                account, (credit * share).quantize(credit), expires_at=instant(end), id="days-" + event_id, **terms
            )


def follow_active(subscription: Json, item: Json, marks: Json) -> None:
    anchor, start = subscription["billing_cycle_anchor"], item.get("current_period_start", 0)
    ends = subscription.get("cancel_at") or (
        item["current_period_end"] if subscription["cancel_at_period_end"] else None
    )
    times = next(n for n in itertools.count() if add_periods(anchor, n + 1, item) > ends) if ends else 0
    cutoff = add_periods(anchor, times, item)  # the end of the last whole period
    if (times or not ends) and not ballast.get_operation(marks["id"]).known:
        with suppress(ballast.GrantEndedError):
            set_plan(subscription, item, times, marks)
    if not ballast.get_operation(marks["id"]).entry:  # no whole period is left
        end_plan(subscription, max(cutoff, item["current_period_end"]), marks | {"id": marks["id"] + "-end"})
    if ends and (start >= cutoff or ends == anchor):
        sell_short_period(subscription, item, add_periods(start, 1, item) - start, marks["id"])
    elif 0 < start < anchor:
        sell_short_period(subscription, item, anchor - add_periods(anchor, -1, item), marks["id"])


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
            ballast.set_allowance(account, off=True, prorate=True, id=event["id"] + "-rest")
    elif status == "trialing":
        end_plan(subscription, item["current_period_end"], marks)
        end = subscription["trial_end"]
        with suppress(ballast.GrantEndedError):  # the event came after the trial
            ballast.create_grant(account, TRIAL_CREDIT, free=True, expires_at=instant(end), id=f"trial-{account}-{end}")
    elif status == "paused" or (status == "active" and (subscription.get("pause_collection") or is_uncollected)):
        end_plan(subscription, item["current_period_end"], marks)
    elif status == "active":
        follow_active(subscription, item, marks)


def follow_dispute(dispute: Json, invoice: Json) -> None:
    payment = dispute["payment_intent"]
    if invoice:
        entry = ballast.find(invoice["id"]).entries[-1]
        payment = next(g.id for g in plan_grants(entry.credit_account) if g.created <= entry.log_time)
    currency = dispute["currency"]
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
    elif event["type"].startswith("charge.dispute.funds_"):
        follow_dispute(event["data"]["object"], invoice)


if __name__ == "__main__":
    handle(json.load(sys.stdin), *sys.argv[1:])
