"""Plays customers' stories against billing.py. All events are invented, after Stripe's documents and library.

Each story ends with a comparison of the books and what the simulated Stripe has kept, and of the credit that was used
and paid for. `pytest -s` prints the figures.
"""

import itertools
import json
from contextlib import closing
from datetime import datetime, timezone
from decimal import Decimal
from types import SimpleNamespace

import ballast
import billing
import pytest
import returns
import stripe
import stripe_webhook
from ballast.testing import Cluster

pytestmark = pytest.mark.filterwarnings("ignore:production would have forgotten")  # ended free grants are listed
numbers = itertools.count(1)
invoices = {}  # all that the simulated Stripe has made, by id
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
        self.paid_for = 0  # the credit that the paid lines stand for
        self.used = 0
        self.is_forgiven = False  # a refund forgives spent credit
        self.charges = {}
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
        self.used += Decimal(amount)

    def spend_all(self):
        if Decimal(self.credit) > 0:
            self.spend(self.credit)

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
        fields |= {"billing_reason": "subscription_create", "metadata": {}}
        return invoices.setdefault(fields["id"], checked(stripe.Invoice, fields | more))

    def collect(self, invoice):
        """Pays an invoice from the customer's balance first, and then by card."""
        due = invoice["total"] - invoice["pre_payment_credit_notes_amount"] - self.balance
        invoice |= {"status": "paid", "amount_paid": max(due, 0), "starting_balance": -self.balance}
        self.cash, self.balance = self.cash + max(due, 0), max(-due, 0)
        fees = sum(x["amount"] for x in lines_of(invoice) if x["parent"]["invoice_item_details"])
        self.not_credit += invoice["total"] - invoice["total_excluding_tax"] + fees
        self.paid_for += sum(map(credit_of, lines_of(invoice)))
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
        deliver(kind, about, invoice)
        deliver(kind, about, invoice)  # Stripe may deliver any event again
        self.events.append((kind, about, invoice))

    def move_back(self, cents, tax):
        self.cash -= cents
        self.not_credit -= tax

    def refund(self, invoice, cents, *, tax=0, before=0, **metadata):
        self.move_back(cents, tax)
        self.is_forgiven = True
        charge = charge_of(invoice["id"], invoice["amount_paid"], before + cents, self.currency, **metadata)
        self.charges[invoice["id"]] = charge
        self.send("charge.refunded", checked(stripe.Charge, charge), invoice if "lines" in invoice else None)

    def dispute(self, invoice, cents, status="needs_response", **metadata):
        charge = self.charges.get(invoice["id"]) or charge_of(invoice["id"], invoice["amount_paid"], 0, self.currency)
        dispute = {"id": "dp_" + invoice["id"], "charge": charge, "metadata": metadata}
        dispute |= {"amount": cents, "currency": self.currency, "status": status}
        kind = "charge.dispute.funds_" + ("withdrawn" if status == "needs_response" else "reinstated")
        self.send(kind, checked(stripe.Dispute, dispute), invoice if "lines" in invoice else None)

    def buy_pack(self, cents):
        self.cash += cents
        self.paid_for += 100
        ballast.create_grant(self.id, "100.00", price=Decimal(cents) / 100, id="pi_" + self.id)
        return {"id": self.id, "amount_paid": cents}

    def top_up(self, reference=True, **terms):
        """Pays 50.00 for a top-up, as payments.py would."""
        ballast.set_top_up_policy(self.id, **{"threshold": "10.00", "amount": "50.00"} | terms)
        id = ballast.get_top_up_policy(self.id).open_top_up
        ballast.settle_top_up(id, "succeeded", reference="pi_" + self.id if reference else "")
        self.cash += 5000
        self.paid_for += ballast.get_top_up(id).amount
        return {"id": self.id, "amount_paid": 5000, "top_up": id}

    def buy_pack_with_invoice(self):
        invoice = self.pay(self.fee(8000))
        self.not_credit -= 8000
        ballast.create_grant(self.id, "100.00", price="80.00", id="pi_" + invoice["id"])
        return invoice


def charge_of(name, amount, refunded, currency="usd", **metadata):
    charge = {"id": "ch_" + name, "payment_intent": "pi_" + name, "currency": currency}
    return charge | {"amount": amount, "amount_refunded": refunded, "metadata": metadata}


def deliver(kind, about, invoice):
    """Gives an event to the webhook's code, and answers that code's requests with Stripe's objects."""
    charge = about.get("charge", about)
    refund = {"id": "re_" + charge.get("id", ""), "amount": charge.get("amount_refunded"), "status": "succeeded"}

    def answer(fields):
        return stripe.StripeObject.construct_from(json.loads(json.dumps(fields)), None)

    def find(id):
        return next(x for x in (charge, about, invoice, invoices.get(id)) if x and x["id"] == id)

    def retrieve(id):
        found = find(id)
        if "lines" in found:  # an invoice comes with only its first lines
            return answer(found | {"lines": {"data": lines_of(found)[:1], "has_more": True}})
        return answer(found)

    def pages(items):
        return SimpleNamespace(auto_paging_iter=lambda: map(answer, items))

    objects = SimpleNamespace(retrieve=retrieve)
    objects.list = lambda params: pages([x for x in invoices.values() if params.items() <= x.items()])
    objects.line_items = SimpleNamespace(list=lambda id: pages(lines_of(find(id))))
    payments = SimpleNamespace(list=lambda params: pages([{"invoice": invoice["id"]}] if invoice else []))
    api = SimpleNamespace(invoices=objects, charges=objects, invoice_payments=payments)
    api.refunds = SimpleNamespace(list=lambda params: pages([refund] if refund["amount"] else []))
    api.disputes = SimpleNamespace(list=lambda params: pages([] if charge is about else [about]))
    stripe_webhook.follow(SimpleNamespace(v1=api), kind, about if charge is about else about | {"charge": charge["id"]})


def credit_of(line):
    """Returns the credit that a line stands for, by its share of the plan's list price."""
    rates = {"price_basic": 5, "price_pro": 8, "price_pro_yearly": Decimal("9.6")}
    return Decimal(line["amount"]) * rates.get(line["pricing"]["price_details"]["price"], 0) / 100


def lines_of(invoice):
    return invoice["lines"]["data"]


def refused(problem):
    return pytest.raises(returns.NotYet, match=problem)


def left_to_a_person(problem):
    return pytest.raises(billing.ByHand, match=problem)


def unused_years(patch):
    """Yields years of 365 days. A test clock ends before 2100, so a new cluster takes over then."""
    while True:
        with Cluster() as cluster:
            patch.setenv("BALLAST_URL", cluster.url)
            for ledger in [("usd", "USD", 2), ("micro", "USD", 6), ("tokens", "tokens", 3)]:
                ballast.create_ledger(*ledger)
            yield from (year for year in range(2029, 2099) if year % 4)


@pytest.fixture(scope="module")
def years():
    with pytest.MonkeyPatch.context() as patch, closing(unused_years(patch)) as years:
        plans = {"price_weekly": billing.Plan("70.00", days=7), "price_metered": billing.Plan("0")}
        plans["price_free"] = billing.Plan("25.00", months=1, free=True)
        patch.setattr(billing, "PLANS", billing.PLANS | plans | {"price_dearer": billing.Plan("100.00", months=1)})
        yield years


@pytest.fixture
def c(years, request):
    """A customer. At the end, all events come again in reverse order, and the books must agree with Stripe."""
    ledger = getattr(request, "param", "usd")
    customer = Customer(request.node.name.removeprefix("test_"), next(years), ledger)
    yield customer
    credit = customer.credit
    for event in reversed(customer.events):
        deliver(*event)
    rows = ballast.get_revenue(ledger, accounts=[customer.id], from_=customer.at("01-01")).currencies
    booked = sum(row.sold - row.returned for row in rows)
    kept = billing.money(customer.cash - customer.not_credit - customer.balance, customer.currency)
    collected = billing.money(customer.cash, customer.currency)
    print(f"\n{customer.id[4:]:52} collected {collected:>6}  kept {kept:>6}  booked {booked:6.2f}  credit {credit:>7}")
    assert (booked, customer.credit) == (kept, credit)
    if not customer.is_forgiven:  # debt is not a gift, and Stripe rounds each proration
        assert customer.used + min(Decimal(credit), 0) <= max(customer.paid_for, 0) + Decimal("0.50")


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
    c.pay(c.line(0, ("01-05", "01-15"), "pro"), billing_reason="subscription_update")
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
    c.send("customer.subscription.created", {"customer": c.id, "status": "active"})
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
    ballast.set_top_up_policy(c.id, threshold="1.00", amount="10.00", payment_reference="cus_1/pm_1")
    first = c.subscribe()
    c.spend("100.00")
    c.upgrade(first)
    assert c.credit == "150.00"
    assert not ballast.get_top_up_policy(c.id).paused
    assert not list(ballast.get_statement(c.id, kinds=["chargeback"]))


def change_every_minute(c, *plans):
    """Spends all credit and changes the plan, again and again. A plan is a name, its cents and a quantity."""
    last = c.pay(c.line(plans[0][1], plan=plans[0][0], quantity=plans[0][2]))
    for minute, (old, new) in enumerate(itertools.pairwise(plans), 1):
        c.spend_all()
        rest, share = (f"01-01T00:{minute:02}", "02-01"), 1 - minute / 44640
        c.advance(rest[0])
        unused = c.proration(-round(old[1] * share), rest, old[0], quantity=old[2], of=last)
        last = c.pay(unused, c.proration(round(new[1] * share), rest, new[0], quantity=new[2]))
    c.spend_all()


def test_plans_changed_in_a_loop(c):
    change_every_minute(c, *[("pro", 5000, 1), ("basic", 2000, 1)] * 3, ("pro", 5000, 1))
    assert (round(c.used), round(Decimal(c.credit))) == (400, 0)


def test_seats_added_one_by_one(c):
    change_every_minute(c, *[("basic", 2000 * seats, seats) for seats in range(1, 5)])
    assert (round(c.used), c.credit) == (400, "0.00")


def test_year_spent_and_changed_to_a_month(c):
    year = c.pay(c.line(50000, ("01-01", "+01-01"), "pro_yearly"))
    c.spend_all()
    c.advance("01-02")
    c.pay(c.proration(-49863, ("01-02", "+01-01"), "pro_yearly", of=year), c.line(5000, ("01-02", "02-02"), "pro"))
    assert c.credit == "-4386.84"


def test_spent_downgrade_billed_with_the_renewal(c):
    first, rest = c.pay(c.line(5000, plan="pro")), (NOON, "02-01")
    c.spend_all()
    c.advance("02-01T01:00")
    c.pay(c.proration(-2500, rest, "pro", of=first), c.proration(1000, rest), c.line(2000, FEBRUARY))
    assert c.credit == "-50.00"


def test_failed_upgrade(c):
    first = c.subscribe()
    c.advance(NOON)
    c.send("invoice.payment_failed", c.invoice(c.proration(-1000, of=first), c.proration(2500, plan="pro")))
    assert c.credit == "100.00"


def test_unpaid_time_buys_no_credit(c):
    first = c.subscribe()
    c.advance(NOON)
    declined = c.invoice(c.proration(-1000, of=first), c.proration(50000, quantity=50))
    fewer = c.collect(c.invoice(c.proration(-50000, of=declined), c.proration(49000, quantity=49)))
    fewest = c.collect(c.invoice(c.proration(-49000, of=fewer), c.proration(48000, quantity=48)))
    for invoice in fewer, fewest:
        with refused("first collect the invoice " + declined["id"]):
            c.send("invoice.paid", invoice)
    assert c.credit == "100.00"
    for invoice in c.collect(declined), fewer, fewest:
        c.send("invoice.paid", invoice)
    assert c.credit == "2450.00"


def test_unpaid_time_in_the_customers_balance_buys_no_credit(c):
    first = c.subscribe()
    c.advance(NOON)
    declined = c.invoice(c.proration(-1000, of=first), c.proration(50000, quantity=50))
    fewer = c.collect(c.invoice(c.proration(-50000, of=declined), c.proration(1000)))
    c.advance("02-01")
    renewal = c.collect(c.invoice(c.line(40000, FEBRUARY, quantity=20)))
    with refused("first collect the invoice " + declined["id"]):
        c.send("invoice.paid", renewal)
    assert c.credit == "100.00"
    for invoice in c.collect(declined), fewer, renewal:
        c.send("invoice.paid", invoice)
    assert c.credit == "2100.00"


def test_unpaid_seats_without_credit_buy_no_credit(c):
    declined = c.invoice(c.line(5000, plan="metered", quantity=5))
    c.advance(NOON)
    lines = c.proration(-2500, plan="metered", of=declined), c.proration(2500, plan="pro")
    with refused("first collect"):
        c.send("invoice.paid", c.invoice(*lines, status="paid"))
    assert c.credit == "0.00"


@pytest.mark.parametrize("seats", [4, 1])
def test_seats_without_credit_change_before_a_renewal(c, seats):
    first = c.pay(c.line(2000), c.line(3000, plan="metered", quantity=3))
    c.advance("02-04")
    change = c.proration(-1500, plan="metered", of=first), c.proration(500 * seats, plan="metered")
    renewal = c.pay(*change, c.line(2000, FEBRUARY), c.line(1000 * seats, FEBRUARY, "metered"))
    assert c.credit == "100.00"
    c.refund(renewal, renewal["total"])
    c.not_credit += 3000
    assert c.credit == "0.00"


def test_inclusive_tax_of_an_exempt_customer(c):
    def invoice(taxable):
        tax = {"amount": 0, "tax_behavior": "inclusive", "taxable_amount": taxable}
        line = c.line(5000, plan="pro") | {"taxes": [checked(stripe.InvoiceLineItem.Tax, tax)]}
        return c.invoice(line, total=4000, total_excluding_tax=4000, status="paid")

    with left_to_a_person("do not add up"):
        c.send("invoice.paid", invoice(taxable=0))
    c.send("invoice.paid", c.collect(invoice(taxable=4000)))
    assert [(str(grant.amount), str(grant.price)) for grant in ballast.list_grants(c.id)] == [("400.00", "40.00")]


def test_upgrade_arrives_before_first_invoice(c):
    first = c.collect(c.invoice(c.line(2000)))
    c.advance(NOON)
    upgrade = c.collect(c.invoice(c.proration(-1000, of=first), c.proration(2500, plan="pro")))
    with refused("No grant covers 10.00"):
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


@pytest.mark.parametrize("spent, held, credit", [("8.00", "360.00", "242.00"), ("300.00", "100.00", "-50.00")])
def test_downgrade_waits_for_a_hold(c, spent, held, credit):
    first = c.pay(c.line(5000, plan="pro"))
    c.advance(NOON)
    c.spend(spent)
    ballast.create_hold(c.id, held, timeout="1h")
    downgrade = c.collect(c.invoice(c.proration(-2500, plan="pro", of=first), c.proration(1000)))
    with refused("Holds have"):
        c.send("invoice.paid", downgrade)
    c.advance("01-17")
    c.send("invoice.paid", downgrade)
    assert c.credit == credit


def test_more_seats(c):
    first = c.pay(c.line(4000, quantity=2))
    c.advance(NOON)
    c.pay(c.proration(-2000, quantity=2, of=first), c.proration(3000, quantity=3))
    assert c.credit == "250.00"


def test_tiers(c):
    first = c.pay(c.line(0), c.line(4000, quantity=2), c.line(0, quantity=0))
    assert c.credit == "300.00"
    c.refund(first, 4000)
    assert c.credit == "100.00"  # the first seat is free


def test_free_plan_and_no_seats(c):
    c.pay(c.line(0, plan="free"), c.line(0, quantity=0))
    assert c.credit == "25.00"
    c.advance("02-04")
    c.pay(c.line(0, FEBRUARY, "free"), c.line(0, FEBRUARY, quantity=0), billing_reason="subscription_cycle")
    assert c.credit == "25.00"


def test_trial_extended(c):
    c.pay(c.line(0, ("01-01", "01-15")))
    c.advance("01-05")
    c.pay(c.line(0, ("01-05", "01-22")), billing_reason="subscription_update")
    assert c.credit == "10.00"


def test_trial_beside_a_pending_proration(c):
    first = c.subscribe()
    c.advance(NOON)
    changes = c.proration(-1000, of=first), c.proration(2500, plan="pro")
    c.pay(*changes, c.line(0, (NOON, "01-27"), "pro"), billing_reason="subscription_update")
    assert c.credit == "250.00"


def test_payment_on_day_30(c):
    c.advance("01-31")
    c.subscribe()
    assert [grant.expires_at for grant in ballast.list_grants(c.id)] == [c.at("03-06")]


@pytest.mark.parametrize("item", ["setup_fee", "overage", "vat", "plan"])
def test_refund_of_one_item(c, item):
    others = {"overage": [c.line(900, plan="metered", quantity=9)], "vat": []}.get(item, [c.fee(900)])
    first = c.pay(c.line(2000, tax=0 if others else 900), *others)
    c.not_credit += 900 * (item == "overage")
    with left_to_a_person("plan_cents and other_cents of ch_in_.* to a sum of 900"):
        c.refund(first, 900, tax=0 if item == "plan" else 900)
    assert c.credit == "100.00"
    metadata = {"plan_cents" if item == "plan" else "other_cents": "900"}
    c.refund(first, 0, before=900, **metadata)
    assert c.credit == ("55.00" if item == "plan" else "100.00")
    with left_to_a_person("to a sum of 1000"):  # the metadata is about the first refund
        c.refund(first, 0, before=1000, **metadata)


@pytest.mark.parametrize("plan, other", [("2380", "0"), ("-1", "2381")])
def test_metadata_that_the_invoice_contradicts(c, plan, other):
    first = c.subscribe(tax=380)
    c.advance("02-04")
    c.pay(c.line(2000, FEBRUARY))
    with left_to_a_person("plan_cents .* from 0 to 2000"):
        c.refund(first, 2380, tax=380, plan_cents=plan, other_cents=other)
    c.refund(first, 0, before=2380, plan_cents="2000", other_cents="380")
    assert c.credit == "100.00"


def test_negative_one_off_item(c):
    invoice = c.collect(c.invoice(c.fee(-1500), c.line(2000)))
    c.not_credit = 0  # the item is a discount on the plan
    with left_to_a_person("to a sum of 1500"):
        c.send("invoice.paid", invoice)
    assert c.credit == "0.00"
    c.send("invoice.paid", invoice | {"metadata": {"plan_cents": "1500"}})
    assert c.credit == "25.00"


def test_refund_of_a_pack_with_an_invoice(c):
    c.refund(c.buy_pack_with_invoice(), 2000)
    assert c.credit == "75.00"


def test_dispute_of_a_pack_with_an_invoice(c):
    c.dispute(c.buy_pack_with_invoice(), 8000)
    c.move_back(8000, 0)
    assert c.credit == "0.00"


TOP_UPS = {"plain": {}, "grant": {"expires_in": "300d"}, "priced": {"amount": "200.00", "price": "50.00"}}
each_top_up = pytest.mark.parametrize("terms", TOP_UPS.values(), ids=TOP_UPS)


@each_top_up
def test_dispute_of_a_top_up(c, terms):
    paid = c.top_up(**terms)
    credit = Decimal(c.credit)
    c.spend("20.00")
    c.dispute(paid, 5000)
    assert c.credit == "-20.00"
    assert ballast.get_top_up_policy(c.id).paused
    c.dispute(paid, 5000, "won")
    assert Decimal(c.credit) == credit - 20


@each_top_up
def test_refunds_of_a_top_up(c, terms):
    paid = c.top_up(**terms)
    credit = Decimal(c.credit)
    c.refund(paid, 1000)
    assert Decimal(c.credit) == credit * 4 / 5
    assert ballast.get_top_up_policy(c.id).paused
    c.spend("20.00")
    c.refund(paid, 4000, before=1000)
    assert c.credit == ("0.00" if terms else "-20.00")


@each_top_up
def test_each_partial_refund_of_a_top_up_counts_once(c, terms):
    paid = c.top_up(**terms)
    credit = Decimal(c.credit)
    c.refund(paid, 1000)
    c.refund(paid, 1500, before=1000)
    assert Decimal(c.credit) == credit / 2


def test_refund_of_a_top_up_that_was_never_credited(c):
    ballast.set_top_up_policy(c.id, threshold="10.00", amount="50.00")
    id = ballast.get_top_up_policy(c.id).open_top_up
    charge = charge_of("2", 5000, 5000, ballast_top_up=id)
    with refused("is not credited"):
        deliver("charge.refunded", charge, None)
    ballast.settle_top_up(id, "declined")
    with left_to_a_person("has ended as declined"):
        deliver("charge.refunded", charge, None)


def test_top_up_that_was_settled_by_hand(c):
    paid = c.top_up(reference=False)
    with left_to_a_person("nor a top-up"):
        deliver("charge.refunded", charge_of("2", 5000, 1), None)
    c.refund(paid, 5000, ballast_top_up=paid["top_up"])
    assert c.credit == "0.00"


def test_pack_that_is_left_to_a_person(c):
    pack = c.buy_pack(8000)
    with left_to_a_person("both a pack and a subscription"):
        c.dispute(c.subscribe() | pack, 8000)
    with left_to_a_person("another currency"):
        c.send("charge.refunded", charge_of(c.id, 8000, 1, "jpy"))
    assert c.credit == "200.00"


def test_dispute_after_a_payout(c):
    first = c.subscribe()
    c.advance(NOON)
    c.pay(c.proration(-1000, of=first))
    c.balance = 0
    c.refund(first, 1000, other_cents="1000")
    c.advance("02-10")
    c.pay(c.line(2000, ("02-10", "03-10")))
    with left_to_a_person("plan_cents and other_cents of dp_"):
        c.dispute(first, 2000)
    c.dispute(first, 2000, "lost", plan_cents="1000")
    c.move_back(1000, 0)
    assert c.credit == "100.00"


def test_dispute_won_after_the_period(c):
    first = c.subscribe()
    c.dispute(first, 2000)
    c.advance("03-14")
    c.dispute(first, 2000, "won")
    assert c.credit == "0.00"  # the credit has returned, and expired at once


def test_refunds_ten_days_apart(c):
    first = c.subscribe()
    c.refund(first, 500)
    c.advance("01-12")
    c.refund(first, 500, before=500)
    assert c.credit == "50.00"


def test_repeat_at_the_same_time(c, monkeypatch):
    first, returned = c.subscribe(), returns.returned

    def overtaken(reference):
        monkeypatch.undo()
        booked = returned(reference)
        c.spend("1.00")
        c.refund(first, 0, before=500)
        return booked

    monkeypatch.setattr(returns, "returned", overtaken)
    c.refund(first, 500)
    assert c.credit == "74.00"


@pytest.mark.parametrize("before, meanwhile, credit", [("10.00", "60.00", "180.00"), ("100.00", "190.00", "-40.00")])
def test_spending_during_an_upgrade(c, monkeypatch, before, meanwhile, credit):
    first, submit_group = c.subscribe(), ballast.submit_group
    c.spend(before)
    c.advance(NOON)
    upgrade = c.collect(c.invoice(c.proration(-1000, of=first), c.proration(2500, plan="pro")))

    def overtaken(*operations, **terms):
        monkeypatch.undo()
        c.spend(meanwhile)
        return submit_group(*operations, **terms)

    monkeypatch.setattr(ballast, "submit_group", overtaken)
    with refused("has changed"):
        c.send("invoice.paid", upgrade)
    c.send("invoice.paid", upgrade)
    assert c.credit == credit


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
    steps = [lambda: c.send("invoice.paid", final), lambda: c.refund(first, 1000, other_cents="1000")]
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


def test_refund_after_invoices_out_of_order(c):
    first = c.collect(c.invoice(c.line(2000)))
    c.advance(NOON)
    upgrade = c.collect(c.invoice(c.proration(-1000, of=first), c.proration(2500, plan="pro")))
    with refused("No grant covers"):
        c.send("invoice.paid", upgrade)
    c.send("invoice.paid", first)
    c.send("invoice.paid", upgrade)
    c.refund(first, 2000)
    assert c.credit == "120.00"


def test_refund_before_an_upgrade_billed_with_the_renewal(c):
    first = c.subscribe()
    c.advance("02-01T01:00")
    renewal = c.line(5000, FEBRUARY, "pro")
    c.pay(c.proration(-1000, of=first), c.proration(2500, plan="pro"), renewal)
    c.refund(first, 2000)
    assert ballast.get_grant(renewal["id"]).left == 400


def test_upgrade_after_a_refund_of_spent_credit(c):
    first = c.subscribe()
    c.spend("100.00")
    c.refund(first, 500)
    c.upgrade(first)
    assert c.credit == "150.00"  # what the refund forgave stays forgiven


def test_refund_arrives_before_its_invoice(c):
    first = c.collect(c.invoice(c.line(2000)))
    with refused("No grant covers 5.00"):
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


def test_invoice_of_a_closed_account(c):
    ballast.close_account(c.id)
    with left_to_a_person("closed"):
        c.send("invoice.paid", c.invoice(c.line(2000), status="paid"))


def test_what_is_refused(c):
    for problem, invoice in [
        ("price_gold to PLANS", c.invoice(c.line(2000), c.line(900, plan="gold"))),
        ("chf to DECIMALS", c.invoice(c.line(2000), currency="chf")),
        ("longer than its plan", c.invoice(c.proration(9000, ("01-01", "07-01")))),
        ("No grant covers", c.invoice(c.proration(-1000))),
        ("mark its plan as free", c.invoice(c.line(0), billing_reason="subscription_cycle")),
    ]:
        with refused(problem):
            c.send("invoice.paid", invoice | {"status": "paid"})
    with refused("all lines"):
        billing.handle("invoice.paid", {"customer": c.id, "lines": {"has_more": True}}, {})
    note = {"id": "cn_1", "type": "post_payment", "total": 500, "refunds": [{"amount_refunded": 200}]}
    coupon = c.proration(-1000, off=-1000), c.proration(2500, plan="pro", off=2500)
    for problem, kind, about in [
        ("flat fee", "invoice.paid", c.invoice(c.line(0, quantity=3), c.line(5000, quantity=0), status="paid")),
        ("coupon has paid all", "invoice.paid", c.invoice(*coupon, status="paid")),
        ("credit note cn_1", "credit_note.created", checked(stripe.CreditNote, note)),
        ("neither", "charge.refunded", charge_of("1", 500, 500)),
    ]:
        with left_to_a_person(problem):
            c.send(kind, about)
    c.send("credit_note.created", note | {"total": 200})  # charge.refunded books that money
    assert c.credit == "0.00"


def test_the_webhook_answers_200_unless_a_repeat_can_help(monkeypatch, caplog):
    monkeypatch.setenv("STRIPE_SECRET_KEY", "sk_test_1")
    monkeypatch.setenv("STRIPE_WEBHOOK_SECRET", "whsec_1")
    note = {"id": "cn_1", "type": "post_payment", "total": 500, "refunds": []}
    body = json.dumps({"id": "evt_1", "object": "event", "type": "credit_note.created", "data": {"object": note}})
    now = int(datetime.now(timezone.utc).timestamp())
    signature = stripe.WebhookSignature._compute_signature(f"{now}.{body}", "whsec_1")

    def post(signature):
        headers = {"Stripe-Signature": f"t={now},v1={signature}"}
        return stripe_webhook.app.test_client().post("/stripe", data=body, headers=headers).status_code

    assert (post("forged"), post(signature)) == (400, 200)
    assert "evt_1 needs a person" in caplog.text and "cn_1 is not a refund" in caplog.text
    monkeypatch.setattr(billing, "handle", lambda *event: billing.require(False, "wait"))
    assert post(signature) == 500
