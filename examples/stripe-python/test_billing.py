"""Plays customers' stories against billing.py. All events are invented, after Stripe's documents and library.

Each story ends with a comparison of the books and what the simulated Stripe has kept. `pytest -s` prints the figures.
"""

import itertools
import json
from datetime import datetime, timezone
from decimal import Decimal

import ballast
import billing
import pytest
import stripe
from ballast.testing import Cluster

pytestmark = pytest.mark.filterwarnings("ignore:production would have forgotten")  # ended free grants are listed
numbers = itertools.count(1)
NOON = "01-16T12:00"
JANUARY, FEBRUARY, REST = ("01-01", "02-01"), ("02-01", "03-01"), (NOON, "02-01")


def checked(kind, fields):
    assert fields.keys() <= kind.__annotations__.keys(), f"Stripe's {kind.__name__} lacks one of {list(fields)}"
    return fields


class Customer:
    """A customer at a simulated Stripe, with a calendar year of its own. Amounts at Stripe are in cents."""

    def __init__(self, name, year, ledger):
        self.id, self.year, self.currency = "cus_" + name, year, "usd"
        self.cash = 0  # collected, less refunds and disputes
        self.not_credit = 0  # tax and fees that are billed, less those that went back
        self.balance = 0  # what Stripe owes the customer
        self.events = []
        self.advance("01-01")
        ballast.create_account(self.id, ledger=ledger)

    def at(self, day):
        time = datetime.fromisoformat(f"{self.year + day.count('+')}-{day.lstrip('+')}")
        return time.replace(tzinfo=timezone.utc)

    def advance(self, day):
        ballast.advance_clock(to=self.at(day))

    @property
    def credit(self):
        return str(ballast.get_account(self.id).posted)

    def spend(self, amount):
        ballast.debit(self.id, amount)

    def line(self, amount, period=JANUARY, plan="basic", *, quantity=1, off=0, tax=0, inclusive=False, details=None):
        details = details or {"proration": False, "proration_details": None}
        parent = {"type": "subscription_item_details", "invoice_item_details": None}
        behavior = "inclusive" if inclusive else "exclusive"
        fields = {
            "id": f"il_{next(numbers)}",
            "amount": amount,
            "quantity": quantity,
            "discount_amounts": [{"amount": off}] if off else None,
            "taxes": [{"amount": tax, "tax_behavior": behavior}] if tax else None,
            "period": {"start": int(self.at(period[0]).timestamp()), "end": int(self.at(period[1]).timestamp())},
            "pricing": {"price_details": {"price": "price_" + plan}},
            "parent": checked(stripe.InvoiceLineItem.Parent, parent | {"subscription_item_details": details}),
        }
        checked(stripe.InvoiceLineItem.Parent.SubscriptionItemDetails, details)
        return checked(stripe.InvoiceLineItem, fields)

    def proration(self, amount, period=REST, plan="basic", *, of=None, **more):
        credited = of and {
            "invoice": of["id"],
            "invoice_line_items": [x["id"] for x in lines_of(of) if x["amount"] > 0],
        }
        details = {"proration": True, "proration_details": {"credited_items": credited}}
        return self.line(amount, period, plan, details=details, **more)

    def fee(self, amount):
        parent = {"type": "invoice_item_details", "subscription_item_details": None}
        return self.line(amount, plan="setup") | {"parent": parent | {"invoice_item_details": {"proration": False}}}

    def invoice(self, *lines, **more):
        taxes = [tax for x in lines for tax in x["taxes"] or []]
        total = sum(x["amount"] - sum(d["amount"] for d in x["discount_amounts"] or []) for x in lines)
        total += sum(tax["amount"] for tax in taxes if tax["tax_behavior"] == "exclusive")
        fields = {"id": f"in_{next(numbers)}", "customer": self.id, "currency": self.currency, "status": "open"}
        fields |= {"total": total, "total_excluding_tax": total - sum(tax["amount"] for tax in taxes)}
        fields |= {"lines": {"data": lines, "has_more": False}, "pre_payment_credit_notes_amount": 0}
        return checked(stripe.Invoice, fields | more)

    def collect(self, invoice):
        """Pays an invoice from the customer's balance first, and then by card."""
        due = invoice["total"] - invoice["pre_payment_credit_notes_amount"] - self.balance
        invoice |= {"status": "paid", "amount_paid": max(due, 0)}
        self.cash, self.balance = self.cash + max(due, 0), max(-due, 0)
        fees = sum(x["amount"] for x in lines_of(invoice) if x["parent"]["invoice_item_details"])
        self.not_credit += invoice["total"] - invoice["total_excluding_tax"] + fees
        return invoice

    def pay(self, *lines, **more):
        invoice = self.collect(self.invoice(*lines, **more))
        self.send("invoice.paid", invoice)
        return invoice

    def subscribe(self, **more):
        return self.pay(self.line(2000, **more))

    def upgrade(self, first):
        self.advance(NOON)
        return self.pay(self.proration(-1000, of=first), self.proration(2500, plan="pro"))

    def send(self, kind, about, invoice=None):
        event = json.dumps({"object": "event", "type": kind, "data": {"object": about}})
        event, invoice = stripe.Event.construct_from(json.loads(event), None), json.loads(json.dumps(invoice))
        billing.handle(event, invoice and stripe.Invoice.construct_from(invoice, None))
        billing.handle(event, invoice)  # Stripe may deliver any event again
        self.events.append((event, invoice))

    def move_back(self, cents, tax):
        self.cash -= cents
        self.not_credit -= tax

    def refund(self, invoice, cents, *, tax=0, before=0, **metadata):
        self.move_back(cents, tax)
        charge = {"id": "ch_" + invoice["id"], "payment_intent": "pi_" + invoice["id"], "currency": self.currency}
        charge |= {"amount": invoice["amount_paid"], "amount_refunded": before + cents, "metadata": metadata}
        self.send("charge.refunded", checked(stripe.Charge, charge), invoice if "lines" in invoice else None)

    def dispute(self, invoice, cents, status="needs_response"):
        dispute = {
            "id": "dp_" + invoice["id"],
            "charge": "ch_" + invoice["id"],
            "payment_intent": "pi_" + invoice["id"],
        }
        dispute |= {"amount": cents, "currency": self.currency, "status": status}
        kind = "charge.dispute.funds_" + ("withdrawn" if status == "needs_response" else "reinstated")
        self.send(kind, checked(stripe.Dispute, dispute), invoice if "lines" in invoice else None)

    def buy_pack(self, cents):
        self.cash += cents
        ballast.create_grant(self.id, "100.00", price=Decimal(cents) / 100, id="pi_" + self.id)
        return {"id": self.id, "amount_paid": cents}

    def set_old_plan(self):
        """Does what the earlier handler did for an active subscription."""
        ballast.set_allowance(self.id, amount="100.00", every="month", price="20.00", currency="usd")
        self.cash += 2000


def lines_of(invoice):
    return invoice["lines"]["data"]


def refused(problem):
    return pytest.raises(ValueError, match=problem)


@pytest.fixture(scope="module")
def years():
    with Cluster() as cluster, pytest.MonkeyPatch.context() as patch:
        patch.setenv("BALLAST_URL", cluster.url)
        plans = {"price_weekly": billing.Plan("70.00", days=7), "price_metered": billing.Plan("0")}
        patch.setattr(billing, "PLANS", billing.PLANS | plans | {"price_dearer": billing.Plan("100.00", months=1)})
        for ledger in [("usd", "USD", 2), ("micro", "USD", 6), ("tokens", "tokens", 3)]:
            ballast.create_ledger(*ledger)
        yield (year for year in itertools.count(2029) if year % 4)


@pytest.fixture
def c(years, request):
    """A customer. At the end, all events come again in reverse order, and the books must agree with Stripe."""
    ledger = getattr(request, "param", "usd")
    customer = Customer(request.node.name.removeprefix("test_"), next(years), ledger)
    yield customer
    credit = customer.credit
    for event, invoice in reversed(customer.events):
        billing.handle(event, invoice)
    rows = ballast.get_revenue(ledger, accounts=[customer.id], from_=customer.at("01-01")).currencies
    booked = sum(row.sold - row.returned for row in rows)
    kept = billing.money(customer.cash - customer.not_credit - customer.balance, customer.currency)
    collected = billing.money(customer.cash, customer.currency)
    print(f"\n{customer.id[4:]:52} collected {collected:>6}  kept {kept:>6}  booked {booked:6.2f}  credit {credit:>7}")
    assert (booked, customer.credit) == (kept, credit)


def test_renewal(c):
    c.subscribe()
    c.spend("70.00")
    c.advance("02-01T00:30")
    assert c.credit == "30.00"  # Stripe has not collected yet
    c.advance("02-01T01:00")
    c.pay(c.line(2000, FEBRUARY))
    c.spend("10.00")
    assert c.credit == "120.00"
    c.advance("02-04")
    assert c.credit == "100.00"


def test_trial(c):
    c.pay(c.line(0, ("01-01", "01-15")))
    c.advance("01-05")
    c.pay(c.line(0, ("01-05", "01-15"), "pro"))
    c.advance("01-15T01:00")
    assert c.credit == "10.00"
    c.pay(c.line(5000, ("01-15", "02-15"), "pro"))
    c.advance("01-18")
    assert c.credit == "400.00"


def test_trial_reported_after_its_end(c):
    c.advance("01-20")
    c.pay(c.line(0, ("01-01", "01-15")))
    assert c.credit == "0.00"


def test_failed_renewal_and_new_card(c):
    c.subscribe()
    c.spend("100.00")
    c.advance("02-01T01:00")
    renewal = c.invoice(c.line(2000, FEBRUARY))
    c.send("invoice.payment_failed", renewal)
    assert c.credit == "0.00"
    c.advance("02-05")
    c.send("invoice.paid", c.collect(renewal))
    assert c.credit == "100.00"


def test_failed_bank_debit_and_void_invoice(c):
    first = c.invoice(c.line(2000))
    c.send("customer.subscription.created", {"customer": c.id, "status": "active"}, first)
    c.advance("01-05")
    c.send("invoice.voided", first | {"status": "void"})
    assert c.credit == "0.00"


def test_payment_after_its_period(c):
    c.advance("03-01")
    c.subscribe()
    assert [grant.expires_at for grant in ballast.list_grants(c.id)] == [c.at("04-04")]
    assert c.credit == "100.00"


def test_price_rise(c):
    """The old price has lost its lookup key to the dearer one."""
    c.subscribe()
    c.advance("02-04")
    c.pay(c.line(2000, FEBRUARY))
    assert c.credit == "100.00"
    c.advance("03-04")
    c.pay(c.line(3000, ("03-01", "04-01"), "dearer"))
    assert c.credit == "100.00"


def test_upgrade(c):
    c.upgrade(c.subscribe())
    assert c.credit == "250.00"


def test_upgrade_after_spending_everything(c):
    first = c.subscribe()
    c.spend("100.00")
    c.upgrade(first)
    assert c.credit == "200.00"


def test_failed_upgrade(c):
    first = c.subscribe()
    c.advance(NOON)
    c.send("invoice.payment_failed", c.invoice(c.proration(-1000, of=first), c.proration(2500, plan="pro")))
    assert c.credit == "100.00"


def test_upgrade_arrives_before_first_invoice(c):
    first = c.collect(c.invoice(c.line(2000)))
    c.advance(NOON)
    upgrade = c.collect(c.invoice(c.proration(-1000, of=first), c.proration(2500, plan="pro")))
    with refused("no grant covers 10.00 usd"):
        c.send("invoice.paid", upgrade)
    assert c.credit == "200.00"
    c.send("invoice.paid", first)
    c.send("invoice.paid", upgrade)
    assert c.credit == "250.00"


def test_two_changes_billed_with_the_renewal(c):
    first = c.subscribe()
    c.advance("02-01T01:00")
    late = ("01-24T06:00", "02-01")
    changes = c.proration(-1000, of=first), c.proration(2500, plan="pro"), c.proration(-1250, late, "pro")
    c.pay(*changes, c.proration(500, late), c.line(2000, FEBRUARY))
    assert c.credit == "275.00"  # 50 + 100 + 25 for January, and 100 for February


def test_upgrade_in_a_month_from_the_31st(c):
    c.advance("01-31")
    first = c.pay(c.line(2000, ("01-31", "02-28")))
    c.advance("02-14")
    c.pay(c.proration(-1000, ("02-14", "02-28"), of=first), c.proration(2500, ("02-14", "02-28"), "pro"))
    assert c.credit == "250.00"


def test_upgrade_in_the_last_minutes(c):
    first = c.subscribe()
    c.advance("01-31T23:57")
    c.pay(c.proration(0, ("01-31T23:57", "02-01"), of=first), c.proration(0, ("01-31T23:57", "02-01"), "pro"))
    assert c.credit == "100.00"


def test_rounded_proration(c):
    first, rest = c.subscribe(), ("01-28T09:00", "02-01")
    c.advance(rest[0])
    c.pay(c.proration(-234, rest, of=first), c.proration(585, rest, "pro"))
    assert c.credit == "135.07"


def test_downgrade_whose_credit_pays_the_renewal(c):
    first = c.pay(c.line(5000, plan="pro"))
    c.advance(NOON)
    c.pay(c.proration(-2500, plan="pro", of=first), c.proration(1000))
    assert (c.credit, c.balance) == ("250.00", 1500)
    c.advance("02-04")
    assert c.pay(c.line(2000, FEBRUARY))["amount_paid"] == 500
    assert c.credit == "100.00"


def test_downgrade_during_a_hold(c):
    first = c.pay(c.line(5000, plan="pro"))
    c.advance(NOON)
    ballast.create_hold(c.id, "150.00", timeout="1h")
    c.pay(c.proration(-2500, plan="pro", of=first), c.proration(1000))
    c.advance("01-17")
    assert c.credit == "250.00"


def test_downgrade_during_a_hold_of_nearly_all(c):
    first = c.pay(c.line(5000, plan="pro"))
    c.advance(NOON)
    ballast.create_hold(c.id, "360.00", timeout="1h")
    c.pay(c.proration(-2500, plan="pro", of=first), c.proration(1000))
    c.advance("01-17")
    assert c.credit == "50.00"  # the old grant has ended


def test_more_seats(c):
    first = c.pay(c.line(4000, quantity=2))
    c.advance(NOON)
    c.pay(c.proration(-2000, quantity=2, of=first), c.proration(3000, quantity=3))
    assert c.credit == "250.00"


def test_tiers(c):
    first = c.pay(c.line(0), c.line(4000, quantity=2), c.line(300, quantity=0), c.line(0, quantity=0))
    assert c.credit == "300.01"  # the flat fee needs a grant too
    c.refund(first, 4300)
    assert c.credit == "100.00"  # the first seat is free


def test_change_to_a_year(c):
    first = c.subscribe()
    c.advance(NOON)
    c.pay(c.proration(-1000, of=first), c.line(50000, (NOON, "+" + NOON), "pro_yearly"))
    assert c.credit == "4850.00"


def test_short_first_period(c):
    c.advance(NOON)
    c.pay(c.proration(1000))
    assert c.credit == "50.00"


def test_weekly_plan(c):
    c.pay(c.proration(300, ("01-01", "01-04"), "weekly"))
    assert c.credit == "30.00"


def test_cancellation_at_the_end(c):
    c.subscribe()
    c.advance("02-01")
    c.send("customer.subscription.deleted", {"customer": c.id, "status": "canceled"})
    c.advance("02-04")
    assert c.credit == "0.00"


def test_cancellation_with_credit_and_return(c):
    first = c.subscribe()
    c.advance(NOON)
    c.pay(c.proration(-1000, of=first))
    assert (c.credit, c.balance) == ("50.00", 1000)
    c.pay(c.line(2000, (NOON, "02-16T12:00")))
    assert c.credit == "150.00"


@pytest.mark.parametrize("order", ["credit_first", "refund_first"])
def test_cancellation_paid_out(c, order):
    first = c.subscribe()
    c.advance(NOON)
    final = c.collect(c.invoice(c.proration(-1000, of=first)))
    c.balance = 0  # the seller debits the balance, and refunds the money
    steps = [lambda: c.send("invoice.paid", final), lambda: c.refund(first, 1000, balance_paid_out="1000")]
    for step in steps if order == "credit_first" else reversed(steps):
        step()
    assert c.credit == "50.00"


def test_coupons(c):
    c.subscribe(off=2000)
    assert [grant.free for grant in ballast.list_grants(c.id)] == [True]
    c.advance("02-04")
    c.pay(c.line(2000, FEBRUARY, off=500))
    c.advance("03-04")
    c.pay(c.line(2000, ("03-01", "04-01")))
    assert c.credit == "100.00"


def test_upgrade_with_coupon_and_inclusive_tax(c):
    first = c.subscribe(off=500, tax=239, inclusive=True)
    c.advance(NOON)  # a proration's amount has the discount already
    c.pay(c.proration(-750, of=first, tax=-120, inclusive=True), c.proration(1875, plan="pro", tax=299, inclusive=True))
    assert c.credit == "250.04"


def test_setup_fee_and_metered_price(c):
    c.pay(c.fee(9900), c.line(2000, tax=380), c.line(700, plan="metered", quantity=7))
    c.not_credit += 700
    assert c.credit == "100.00"


def test_yen(c):
    c.currency = "jpy"
    c.refund(c.pay(c.line(3000)), 750)
    assert (c.credit, [grant.currency for grant in ballast.list_grants(c.id)]) == ("75.00", ["JPY"])


@pytest.mark.parametrize("c", ["micro", "tokens"], indirect=True)
def test_other_ledger(c):
    first = c.subscribe()
    c.spend("33.333")
    upgrade = c.upgrade(first)
    c.refund(first, 2000)
    c.refund(upgrade, 500)
    c.move_back(1000, 0)
    c.dispute(upgrade, 1500)
    assert Decimal(c.credit) == 0


def test_refunds_with_tax(c):
    first = c.subscribe(tax=380)
    c.refund(first, 595, tax=95)
    c.refund(first, 595, tax=95, before=595)
    assert c.credit == "50.00"


def test_refund_after_the_balance_paid_a_part(c):
    c.cash = c.balance = 1500  # an earlier overpayment
    first = c.subscribe()
    c.refund(first, first["amount_paid"])
    assert (first["amount_paid"], c.credit) == (500, "75.00")


def test_refunds_of_spent_credit(c):
    first = c.subscribe()
    c.spend("90.00")
    c.refund(first, 500)
    c.refund(first, 500, before=500)
    assert c.credit == "0.00"


def test_refund_of_an_ended_period(c):
    first = c.subscribe()
    c.advance("02-10")
    c.pay(c.line(2000, FEBRUARY))
    c.refund(first, 2000)
    assert c.credit == "100.00"


def test_refund_of_an_upgrade(c):
    c.refund(c.upgrade(c.subscribe()), 1500)
    assert c.credit == "130.00"


def test_refund_of_the_payment_before_an_upgrade(c):
    first = c.subscribe()
    c.upgrade(first)
    c.advance("02-01T01:00")
    c.pay(c.line(5000, FEBRUARY, "pro"))
    c.refund(first, 2000)
    assert [str(grant.left) for grant in ballast.list_grants(c.id)] == ["120.00", "400.00"]


def test_refund_arrives_before_its_invoice(c):
    first = c.collect(c.invoice(c.line(2000)))
    with refused("no grant covers 5.00 usd"):
        c.refund(first, 500)
    c.send("invoice.paid", first)
    c.refund(first, 0, before=500)
    assert c.credit == "75.00"


def test_refund_of_a_pack(c):
    pack = c.buy_pack(7777)
    c.spend("13.13")
    c.refund(pack, 1001)
    assert c.credit == "73.99"


def test_credit_note_before_the_payment(c):
    c.pay(c.line(2000), pre_payment_credit_notes_amount=500)
    assert c.credit == "75.00"


def test_lost_dispute_with_tax(c):
    first = c.subscribe(tax=380)
    c.spend("30.00")
    c.move_back(2380, 380)
    c.dispute(first, 2380)
    assert c.credit == "-30.00"


def test_partial_dispute_with_tax(c):
    first = c.subscribe(tax=380)
    c.move_back(1190, 190)
    c.dispute(first, 1190)
    assert c.credit == "50.00"


def test_won_dispute_after_an_upgrade(c):
    first = c.subscribe()
    c.upgrade(first)
    c.dispute(first, 2000)
    assert c.credit == "120.00"
    c.dispute(first, 2000, "won")
    assert c.credit == "250.00"


def test_won_dispute_out_of_order(c):
    first = c.subscribe()
    c.dispute(first, 2000, "won")
    c.dispute(first, 2000)
    assert c.credit == "100.00"


def test_lost_dispute_after_a_refund(c):
    first = c.subscribe()
    c.refund(first, 500)
    c.advance("02-01T01:00")
    c.pay(c.line(2000, FEBRUARY))
    c.dispute(first, 2000)
    c.dispute(first, 2000, "lost")  # Stripe returns the 5.00
    c.move_back(1500, 0)
    assert c.credit == "100.00"


def test_lost_dispute_of_a_refunded_pack(c):
    pack = c.buy_pack(8000)
    c.refund(pack, 800)
    c.dispute(pack, 8000)
    c.dispute(pack, 8000, "lost")
    c.move_back(7200, 0)
    assert c.credit == "0.00"


def test_won_dispute_of_a_pack_with_tax(c):
    pack = c.buy_pack(8000)
    c.dispute(pack, 9520)
    assert c.credit == "0.00"
    c.dispute(pack, 9520, "won")
    assert c.credit == "100.00"


def test_move_while_a_renewal_is_collected(c):
    c.set_old_plan()
    c.advance("02-01T00:30")
    ballast.set_allowance(c.id, off=True)
    with refused("an allowance has given this period"):
        c.pay(c.line(2000, FEBRUARY))
    assert c.credit == "100.00"
    c.advance("03-01T01:00")
    c.pay(c.line(2000, ("03-01", "04-01")))
    assert c.credit == "100.00"


def test_move_while_a_renewal_is_past_due(c):
    c.set_old_plan()
    c.advance("02-01T01:00")
    ballast.set_allowance(c.id, off=True)
    ballast.revoke_grant(next(iter(ballast.list_grants(c.id))).id, refund="20.00")  # as the earlier handler did
    c.pay(c.line(2000, FEBRUARY))
    assert c.credit == "100.00"


def test_move_and_upgrade(c):
    c.set_old_plan()
    ballast.set_allowance(c.id, off=True)
    [old] = ballast.list_grants(c.id)
    c.advance(NOON)
    unused = c.proration(-1000, of=c.invoice(c.line(2000)))
    upgrade = c.collect(c.invoice(unused, c.proration(2500, plan="pro")))
    with refused("no grant covers 10.00 usd of the money that went back for " + unused["id"]):
        c.send("invoice.paid", upgrade)
    billing.take_back(old, Decimal("10.00"), "usd", reference=unused["id"])
    c.send("invoice.paid", upgrade)
    assert c.credit == "250.00"


def test_what_is_refused(c):
    paid = c.invoice(c.line(2000))
    note = {"id": "cn_1", "type": "post_payment", "total": 500, "refunds": [{"amount_refunded": 200}]}
    for problem, kind, about in [
        ("price_gold to PLANS", "invoice.paid", c.invoice(c.line(2000), c.line(900, plan="gold"))),
        ("chf to DECIMALS", "invoice.paid", paid | {"currency": "chf"}),
        ("all lines", "invoice.paid", paid | {"lines": paid["lines"] | {"has_more": True}}),
        ("longer than its plan", "invoice.paid", c.invoice(c.proration(9000, ("01-01", "07-01")))),
        ("no grant covers", "invoice.paid", c.invoice(c.proration(-1000))),
        ("credit note cn_1", "credit_note.created", checked(stripe.CreditNote, note)),
        ("re_1 has failed", "refund.failed", {"id": "re_1"}),
    ]:
        with refused(problem):
            c.send(kind, about)
    c.send("credit_note.created", note | {"total": 200})  # charge.refunded books that money
    assert c.credit == "0.00"
