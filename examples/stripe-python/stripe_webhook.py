"""Receives Stripe's events, and fetches what billing.py needs to book them."""

import json
import os
from typing import Any

import billing
import returns
import stripe
from flask import Flask, request

app = Flask(__name__)


def plain(stripe_object: object) -> Any:
    return json.loads(str(stripe_object))  # Stripe's objects print as JSON, but are not dicts


def fetch_invoice(client: stripe.StripeClient, id: str) -> Any:
    lines = [plain(x) for x in client.v1.invoices.line_items.list(id).auto_paging_iter()]
    return plain(client.v1.invoices.retrieve(id)) | {"lines": {"data": lines, "has_more": False}}


def fetch_charge(client: stripe.StripeClient, id: str, subject: str) -> Any:
    """Returns a charge with its refunds, and with those disputes that have moved money, oldest first."""
    charge = plain(client.v1.charges.retrieve(id))
    refunds = [plain(x) for x in client.v1.refunds.list({"charge": id}).auto_paging_iter()]
    live = [x for x in refunds if x["status"] not in ("failed", "canceled")]
    disputes = [plain(x) for x in client.v1.disputes.list({"charge": id}).auto_paging_iter()]
    # An inquiry moves no money. If the event is about a dispute, that dispute has.
    disputes = [x for x in disputes if x["id"] == subject or not x["status"].startswith(("warning_", "prevented"))]
    charge |= {"amount_refunded": sum(x["amount"] for x in live), "live_refunds": live}
    return charge | {"refund_ids": [x["id"] for x in refunds], "disputes": disputes[::-1]}


def check_paid(client: stripe.StripeClient, invoice: billing.Json, *seen: str) -> None:
    """Refuses money that was never collected. Stripe credits unused time even if it is unpaid."""
    billing.require(invoice["status"] == "paid", f"first collect the invoice {invoice['id']}")
    lines = invoice["lines"]["data"]
    if abs(sum(map(billing.net_cents, lines))) > abs(invoice["total_excluding_tax"]) + len(lines):
        raise billing.ByHand(f"The lines of {invoice['id']} do not add up to its total before tax.")
    prorations = filter(None, (billing.details_of(x).get("proration_details") for x in lines))
    sources = {x["credited_items"]["invoice"] for x in prorations if x["credited_items"]}
    if invoice.get("starting_balance", 0) < 0:  # negative invoices fill the customer's balance
        paid = client.v1.invoices.list({"customer": invoice["customer"], "status": "paid"})
        sources |= {x.id for x in paid.auto_paging_iter() if x.total < 0}
    for id in (x for x in sources if x not in seen and not returns.entries_of(x, "grant_created")):
        check_paid(client, fetch_invoice(client, id), *seen, *sources)


def follow(client: stripe.StripeClient, kind: str, about: billing.Json) -> None:
    """Fetches the event's object again, because a repeated event lacks metadata that is new."""
    invoice, charge = {}, {}
    if kind == "invoice.paid":
        check_paid(client, about := fetch_invoice(client, about["id"]), about["id"])
    elif kind == "charge.refunded":
        about = charge = fetch_charge(client, about["id"], about["id"])
    elif kind.startswith("charge.dispute.funds_") or billing.is_failed_refund(kind, about):
        about = about | {"charge": (charge := fetch_charge(client, about["charge"], about["id"]))}
    if charge.get("payment_intent"):
        payment: Any = {"type": "payment_intent", "payment_intent": charge["payment_intent"]}
        for paid in client.v1.invoice_payments.list({"payment": payment}).auto_paging_iter():
            invoice = fetch_invoice(client, plain(paid)["invoice"])
    billing.handle(kind, about, invoice)


@app.post("/stripe")
def receive() -> tuple[str, int]:
    client = stripe.StripeClient(os.environ["STRIPE_SECRET_KEY"])
    signature, secret = request.headers["Stripe-Signature"], os.environ["STRIPE_WEBHOOK_SECRET"]
    try:
        event = plain(client.construct_event(request.get_data(), signature, secret))
        follow(client, event["type"], event["data"]["object"])
    except stripe.SignatureVerificationError:
        return "", 400
    except billing.ByHand:
        app.logger.exception("Stripe's event %s needs a person", event["id"])  # make this alert a person
    return "", 200  # after any other error, Flask answers 500, and Stripe sends the event again
