"""Plays the lives of subscriptions against the recipe's handler, on a test clock that begins on 1 January 2027."""

import hashlib
import hmac
import itertools
import json
import time
import typing
from datetime import datetime, timezone
from typing import Any

import billing
import stripe

import ballast

SECRET = "whsec_test"
numbers = itertools.count()
seen: set[str] = set()


def at(day: str) -> int:
    return int(datetime.fromisoformat("2027-" + day).replace(tzinfo=timezone.utc).timestamp())


def advance(day: str) -> None:
    ballast.advance_clock(to=billing.instant(at(day)))


def event(customer: str, status: str, created: str, period: tuple[str, str] = ("01-01", "02-01"), **more: Any) -> str:
    plan, cents, interval = more.pop("plan", ("basic", 2000, "month"))
    price = {"object": "price", "lookup_key": plan, "unit_amount": cents, "recurring": {"interval": interval, "interval_count": 1}}
    item = {"object": "subscription_item", "current_period_start": at(period[0]), "current_period_end": at(period[1]), "price": price}
    subscription = {
        "object": "subscription", "id": "sub_" + customer, "customer": customer, "status": status, "currency": "usd",
        "latest_invoice": "in_" + customer, "billing_cycle_anchor": at("01-01"), "cancel_at_period_end": False, "cancel_at": None,
        "ended_at": None, "trial_end": None, "pause_collection": None, "items": {"object": "list", "data": [item]},
    } | more
    assert subscription.keys() <= stripe.Subscription.__annotations__.keys()
    assert item.keys() <= stripe.SubscriptionItem.__annotations__.keys()
    seen.add(status)
    about = {"object": "event", "id": f"evt_{next(numbers)}", "type": "customer.subscription.updated", "created": at(created)}
    return json.dumps(about | {"data": {"object": subscription}})


def send(payload: str) -> str:
    now = int(time.time())
    signature = hmac.new(SECRET.encode(), f"{now}.{payload}".encode(), hashlib.sha256).hexdigest()
    for _ in range(2):  # Stripe may deliver any event again
        billing.handle(stripe.Webhook.construct_event(payload, f"t={now},v1={signature}", SECRET))
    return payload


def want(**balances: str) -> None:
    found = {customer: str(ballast.get_account(customer).posted) for customer in balances}
    assert found == balances, f"{found}, want {balances}"


def kept(customer: str) -> str:
    """Returns what the customer has paid in all."""
    [row] = ballast.get_revenue("usd", accounts=[customer], from_=billing.instant(at("01-01"))).currencies
    return str(row.sold - row.returned)


subscribers = ["paused", "collection", "leaving", "at_end", "in_march", "late", "late_delete", "failing", "yearly", "unordered"]
for customer in [*subscribers, "trial", "incomplete"]:
    ballast.create_account(customer, ledger="usd")
for customer in subscribers:
    send(event(customer, "active", "01-01"))
send(event("trial", "trialing", "01-01", ("01-01", "01-15"), trial_end=at("01-15"), billing_cycle_anchor=at("01-15")))
send(event("incomplete", "incomplete", "01-01"))
send(event("incomplete", "incomplete_expired", "01-01T23:00"))
want(trial="10.00", incomplete="0.00", paused="100.00")

advance("01-16T12:00:07")
send(event("trial", "active", "01-15", ("01-15", "02-15"), billing_cycle_anchor=at("01-15")))
send(event("paused", "paused", "01-16"))
send(event("collection", "active", "01-16", pause_collection={"behavior": "void"}))
send(event("leaving", "active", "01-16", cancel_at=at("02-01")))
send(event("at_end", "active", "01-16", cancel_at_period_end=True))
send(event("in_march", "active", "01-16", cancel_at=at("03-01")))
send(event("unordered", "canceled", "01-16T12:00", ended_at=at("01-16T12:00")))
send(event("unordered", "active", "01-16T11:00"))
year = {"plan": ("pro-yearly", 50000, "year"), "billing_cycle_anchor": at("01-16T12:00")}
send(event("yearly", "active", "01-16T12:00", ("01-16T12:00", "12-31"), **year))  # seven seconds late
newest = next(iter(ballast.list_grants("yearly", all=True)))
assert (str(newest.amount), str(newest.price)) == ("4800.00", "500.00"), newest
want(trial="100.00", paused="100.00", collection="100.00", leaving="100.00", unordered="50.00")

advance("02-01T01:00")
send(event("late", "active", "01-31T23:59", cancel_at=at("02-01")))
send(event("late_delete", "canceled", "02-01", ended_at=at("02-01")))
failure = send(event("failing", "past_due", "02-01T01:00", ("02-01", "03-01")))
send(event("failing", "unpaid", "02-01T01:00", ("02-01", "03-01")))
want(paused="0.00", collection="0.00", leaving="0.00", at_end="0.00", in_march="100.00", late="0.00", late_delete="0.00", failing="0.00")
assert [kept(customer) for customer in ("late", "late_delete", "failing")] == ["20.00"] * 3
send(event("failing", "active", "02-01T01:00", ("02-01", "03-01")))
send(failure)
send(event("collection", "active", "02-01T01:00", ("02-01", "03-01")))
want(failing="100.00", collection="100.00")

advance("04-02")
want(paused="0.00", in_march="0.00", late="0.00", unordered="0.00", failing="100.00", trial="100.00")
statuses = set(typing.get_args(stripe.Subscription.__annotations__["status"]))
assert seen == statuses, f"Stripe's library has the statuses {statuses}"
