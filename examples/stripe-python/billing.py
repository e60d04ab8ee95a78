"""Sells credit for Stripe's paid invoices, and books refunds and disputes. See docs/recipes/stripe-dispute.md."""

import json
import sys
from calendar import monthrange
from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from fractions import Fraction
from functools import partial
from typing import Any, NamedTuple

import ballast
import returns
from ballast.types import GrantRecord, TopUpRecord


class Plan(NamedTuple):
    credit: str  # for a whole period and a quantity of 1
    months: int = 0  # the length of a period, in months or in days
    days: int = 0
    free: bool = False  # the price is 0


PLANS = {  # by the price's id. Keep old prices for as long as they have subscribers.
    "price_basic": Plan("100.00", months=1),
    "price_pro": Plan("400.00", months=1),
    "price_pro_yearly": Plan("4800.00", months=12),
}
TRIAL_CREDIT = "10.00"
GRACE = timedelta(days=3)  # how long credit outlasts its period, while Stripe collects
DECIMALS = {"usd": 2, "eur": 2, "gbp": 2, "jpy": 0}  # see https://docs.stripe.com/currencies
HIGHEST_TAX = Fraction(30, 100)  # a payment that exceeds its pack's price by more has bought something else too
Json = dict[str, Any]
# A repeat of a refund or a dispute would get the same error.
FINAL = (ballast.RefusedError, ballast.InvalidRequestError, ballast.NotFoundError, ballast.HistoryExpiredError)


class Sale(NamedTuple):
    """What a payment has bought. Amounts are in Stripe's unit."""

    grants: Sequence[Any]  # or a top-up that has bought no grant
    currency: str
    net: int  # the price of the credit
    total: int  # with tax and other items
    is_mixed: bool  # a part of the total may be for something else than credit and its tax
    is_reduced: bool = False  # even the whole total does not say what the credit has cost


class ByHand(Exception):
    """A repeat alone will never book this event. Tell a person, and answer 200."""


def require(is_understood: object, remedy: str) -> None:
    if not is_understood:
        raise returns.NotYet(f"Cannot book this event yet: {remedy}.")


def money(cents: int | Fraction, currency: str) -> Decimal:
    require(currency in DECIMALS, f"add the currency {currency} to DECIMALS")
    return Decimal(round(cents)).scaleb(-DECIMALS[currency])


def in_words(cents: int, currency: str) -> str:
    return f"{money(cents, currency) if currency in DECIMALS else f'{cents} minor units of'} {currency.upper()}"


def period_of(line: Json) -> list[datetime]:
    return [datetime.fromtimestamp(line["period"][x], timezone.utc) for x in ("start", "end")]


def details_of(line: Json) -> Any:
    return line["parent"][line["parent"]["type"]] if line["parent"] else {}


def plan_of(line: Json) -> Plan:
    price = line["pricing"]["price_details"]["price"]
    require(price in PLANS, f"add the price {price} to PLANS")
    return PLANS[price]


def net_cents(line: Json) -> int:
    """Returns a line's price after discounts and without tax, also for an exempt customer."""
    taxes = [tax for tax in line["taxes"] or [] if tax["tax_behavior"] == "inclusive"]
    net = line["amount"] - sum(x["amount"] for x in taxes + (line["discount_amounts"] or []))
    exempt = [tax["taxable_amount"] for tax in taxes if not tax["amount"] and tax["taxable_amount"]]
    return int(min([net, *exempt], key=abs))


def split_lines(invoice: Json) -> tuple[list[Json], list[Json]]:
    """Returns the lines about credit, largest first, and the others, such as a setup fee."""
    require(not invoice["lines"]["has_more"], "fetch all lines of the invoice")
    lines = sorted(invoice["lines"]["data"], key=net_cents, reverse=True)
    plans = [x for x in lines if x["parent"]]
    plans = [x for x in plans if x["parent"]["subscription_item_details"] or is_proration(x)]
    plans = [x for x in plans if Decimal(plan_of(x).credit)]
    return plans, [x for x in lines if x["amount"] and x not in plans]


def is_proration(line: Json) -> bool:
    return bool(details_of(line).get("proration"))


def share_of_period(account: str, line: Json) -> Decimal:
    if not is_proration(line):
        return Decimal(1)
    plan, (start, end) = plan_of(line), period_of(line)
    year, month = divmod(12 * end.year + end.month - 1 - plan.months, 12)
    day = min(end.day, monthrange(year, month + 1)[1])
    began = end.replace(year, month + 1, day) - timedelta(plan.days)
    # A month that ends on 28 February may have begun as late as 31 January. Its grant has the day.
    days = [began + timedelta(n) for n in range(4 if plan.months else 1)]
    grants = ballast.get_statement(account, kinds=["grant_created"], from_time=began)
    began = min((x.event_time for x in grants if x.event_time in days), default=None) or began
    require(began <= start, "a proration is longer than its plan's period, so correct PLANS")
    return Decimal((end - start).total_seconds() / (end - began).total_seconds())


def sell(invoice: Json, line: Json) -> None:
    """Makes the grant of a line, with the line's id."""
    if ballast.get_operation(line["id"]).entry:
        return
    account, currency, cents = invoice["customer"], invoice["currency"], net_cents(line)
    unit = Decimal(1).scaleb(-ballast.get_account(account).scale)
    credit = Decimal(plan_of(line).credit) * line["quantity"] * share_of_period(account, line)
    start, end = period_of(line)
    terms: Json = {"id": line["id"], "reference": invoice["id"], "event_time": start}
    terms |= {"price": money(cents, currency), "currency": currency} if cents else {"free": True}
    is_late = ballast.get_clock().time > start + GRACE
    terms |= {"expires_in": end - start + GRACE} if is_late else {"expires_at": end + GRACE}
    ballast.create_grant(account, max(credit.quantize(unit), unit), retry_refused=True, **terms)


def give_trial(account: str, line: Json) -> None:
    terms: Json = {"id": f"trial-{account}-{line['period']['end']}", "retry_refused": True}
    end = period_of(line)[1] + GRACE
    with suppress(ballast.GrantEndedError, ballast.ConflictError):  # it is over, or was given
        ballast.create_grant(account, TRIAL_CREDIT, free=True, expires_at=end, **terms)


def order_of(grant: GrantRecord) -> tuple[datetime, int]:
    """Sorts by the period's start, because invoices may be booked in any order."""
    entry = ballast.get_operation(grant.id).entry
    return (entry and entry.event_time) or grant.created, grant.first_sequence


def grants_of(account: str, line_ids: list[str]) -> list[GrantRecord]:
    """Returns the grants of some lines, and then later ones, which unused time may have paid."""
    sold = {g.id: g for g in ballast.list_grants(account, all=True) if g.id.startswith("il_")}
    own = [sold.pop(id) for id in line_ids if id in sold]
    later = [g for g in sold.values() if own and order_of(g) > order_of(own[0])]
    return own + sorted(later, key=order_of)


def credited_ids(line: Json, lines: list[Json]) -> list[str]:
    """Returns the lines that a negative line concerns. Stripe names only invoiced ones."""
    if credited := (details_of(line)["proration_details"] or {}).get("credited_items"):
        return list(credited["invoice_line_items"])
    sold = [x for x in lines if x["amount"] > 0 and plan_of(x) is plan_of(line)]
    earlier = [x for x in sold if period_of(x)[0] < period_of(line)[0] < period_of(x)[1]]
    return [x["id"] for x in sorted(earlier, key=period_of, reverse=True)]


def sale_of_invoice(invoice: Json) -> Sale:
    lines, others = split_lines(invoice)
    total, net = invoice["total"], sum(map(net_cents, lines))
    is_reduced = any(x["amount"] < 0 and (total < net or not is_proration(x)) for x in others)
    grants = grants_of(invoice["customer"], [line["id"] for line in lines])
    return Sale(grants, invoice["currency"], net, total, bool(others), is_reduced or not lines)


def share_of(sale: Sale, cents: int, about: Json, is_unclear: bool = False) -> Decimal:
    """Returns how much of some money that goes back has paid for credit."""
    parts = [cents, *(x["amount"] for x in about.get("live_refunds", []))]
    is_unclear |= sale.is_reduced or (cents < sale.total and (sale.is_mixed or sale.total - sale.net in parts))
    told = [str(about.get("metadata", {}).get(x, 0)) for x in ("plan_cents", "other_cents")]
    if not is_unclear and told == ["0", "0"]:
        return money(Fraction(sale.net * cents, max(sale.total, cents, 1)), sale.currency)
    most = max(min(sale.net, cents), 0)
    if not all(map(str.isdecimal, told)) or sum(map(int, told)) != cents or int(told[0]) > most:
        raise ByHand(
            f"Set the metadata plan_cents and other_cents of {about['id']} to a sum of {cents}, "
            f"with plan_cents from 0 to {most}. Then resend the event."
        )
    return money(int(told[0]), sale.currency)


def follow_invoice(invoice: Json) -> None:
    lines, others = split_lines(invoice)
    paid = [x["pricing"] for x in lines if x["amount"] > 0 and not is_proration(x)]
    zeros = [x for x in lines if not x["amount"] and x["quantity"] and not is_proration(x)]
    trials = [x for x in zeros if not plan_of(x).free and x["pricing"] not in paid]
    for line in lines:
        if line["amount"] > 0 and not line["quantity"]:
            raise ByHand(f"The line {line['id']} is a tier's flat fee.")
        if line["amount"] and is_proration(line) and not net_cents(line):
            raise ByHand(f"A coupon has paid all of the proration {line['id']}.")
    is_renewal = invoice.get("billing_reason") == "subscription_cycle"
    require(not (trials and is_renewal), "a renewal costs nothing, so mark its plan as free")
    credited = invoice["pre_payment_credit_notes_amount"]
    credited -= sum(x["amount"] for x in others if x["amount"] < 0 and not is_proration(x))
    if credited:
        share_of(sale_of_invoice(invoice), credited, invoice)  # refuses before anything is booked
    for line in lines:
        if line["amount"] > 0 or (line in zeros and line not in trials):
            sell(invoice, line)
    if trials and invoice["billing_reason"] == "subscription_create":
        give_trial(invoice["customer"], trials[0])
    for line in sorted((x for x in lines if x["amount"] < 0), key=period_of):
        grants = grants_of(invoice["customer"], credited_ids(line, lines))
        total = money(-net_cents(line), invoice["currency"])
        returns.take_back(grants, total, line["id"], returns.as_unused_time, invoice["currency"])
    if credited:
        sale = sale_of_invoice(invoice)
        total = share_of(sale, credited, invoice)
        returns.take_back(sale.grants, total, invoice["id"] + "-credited", returns.as_refund, sale.currency)


def top_up_of(charge: Json) -> returns.Payment:
    """Returns the top-up that a charge has paid, or the grant that the top-up has bought."""
    id = charge["metadata"].get("ballast_top_up")  # a charge has its PaymentIntent's metadata
    for entry in returns.entries_of(charge["payment_intent"] or charge["id"], "top_up_succeeded"):
        id = entry.top_up and entry.top_up.id
    if not id:
        raise ByHand(
            f"{charge['id']} is about neither an invoice nor a pack nor a top-up. "
            "If it has bought credit, set its metadata ballast_grant to the grant's id, and resend the event."
        )
    top_up = ballast.get_top_up(id)
    require(top_up.state != "open", f"the top-up {id} is not credited")
    if top_up.state != "succeeded":
        raise ByHand(f"The top-up {id} of the account {top_up.account} has ended as {top_up.state}.")
    return ballast.get_grant(id) if ballast.get_entry(top_up.last_sequence).grant else top_up


def pack_of(charge: Json, invoice: Json) -> returns.Payment | None:
    """Returns the pack or top-up that a charge has paid, or None for a subscription."""
    if named := charge["metadata"].get("ballast_grant"):
        return ballast.get_grant(named)
    try:
        pack = ballast.get_grant(charge["payment_intent"] or charge["id"])
    except ballast.NotFoundError:
        return None if invoice else top_up_of(charge)
    if invoice and split_lines(invoice)[0]:
        raise ByHand(f"{charge['id']} is about both a pack and a subscription. Book it by hand.")
    return pack


def sale_of_pack(pack: returns.Payment, charge: Json) -> Sale:
    assets = {ledger.name: ledger.asset for ledger in ballast.list_ledgers()}
    if (pack.currency or assets[pack.ledger]).lower() != charge["currency"]:
        raise ByHand(f"{charge['id']} is in another currency than its pack. Book it by hand.")
    net, total = round((pack.price or pack.amount) / money(1, charge["currency"])), charge["amount"]
    # An imported pack has only the price of what was left, so the rest of its payment is not all tax.
    is_mixed = total > net and (
        total > net * (1 + HIGHEST_TAX) or ballast.get_entry(pack.first_sequence).opening_balance
    )
    return Sale([pack], charge["currency"], net, total, bool(is_mixed))


def take_back(sale: Sale, total: Decimal, reference: str, way: returns.Way[Any]) -> None:
    try:
        returns.take_back(sale.grants, total, reference, way, sale.currency)
    except returns.Uncovered as error:
        if not sale.grants:
            raise  # the invoice's event is late
        raise ByHand(f"{error} The rest is booked.") from error


def follow_refunds(sale: Sale, charge: Json) -> None:
    """Books the sum of all refunds less what is booked, so a failed refund that is made again counts once."""
    if cents := charge["amount_refunded"]:
        is_cash = any(isinstance(x, TopUpRecord) for x in sale.grants)
        total = share_of(sale, cents, charge)
        take_back(sale, total, charge["id"], returns.as_reversal if is_cash else returns.as_refund)


def taken_for_failed_refunds(sale: Sale, charge: Json, refunded: Decimal, earlier_disputes: int) -> Decimal:
    """A failed refund has taken credit and returned no money, so a dispute of that money must not take it again."""
    if len(charge.get("live_refunds", [])) == len(charge.get("refund_ids", [])):
        return Decimal(0)
    gone = money(Fraction(sale.net * earlier_disputes, max(sale.total, 1)), sale.currency)
    if cents := charge["amount_refunded"]:
        gone += share_of(sale, cents, charge)
    return refunded - min(refunded, gone)


def follow_dispute(
    sale: Sale, charge: Json, dispute: Json, cents: int, pack: returns.Payment | None, earlier: int = 0
) -> None:
    """`earlier` is the money of the charge's older disputes that you have not won."""
    id = dispute["id"]
    if cents <= 0 or returns.entries_of(f"{id}-won", "reversal"):
        return
    total = share_of(sale, cents, dispute, is_unclear="other_cents" in charge["metadata"])
    refunded = returns.returned(charge["id"])  # with refunds that have failed since
    total -= taken_for_failed_refunds(sale, charge, refunded, earlier)
    total = min(total, money(sale.net, sale.currency) - refunded)
    if pack and (most := returns.returnable(pack) + returns.returned(id)):
        total = min(total, most)  # a part of the pack was revoked by hand
    take_back(sale, total, id, returns.as_dispute)


def follow_win(chargeback: Callable[[], None], id: str) -> None:
    """Makes the chargeback first, or a slow delivery of the dispute's first event could make it later."""
    with suppress(ByHand, returns.Uncovered):
        chargeback()
    returns.give_back(id)


def follow_charge(sale: Sale, charge: Json, disputes: list[Json], pack: returns.Payment | None) -> None:
    """Books all that has happened to a payment, so the order of its events does not matter."""
    # A dispute may include refunded money, and Stripe returns that part even if you lose.
    rest = charge["amount"] - charge["amount_refunded"]
    steps: list[Callable[[], None]] = []
    for won in (x for x in disputes if x["status"] == "won"):
        chargeback = partial(follow_dispute, sale, charge, won, min(won["amount"], rest), pack)
        steps.append(partial(follow_win, chargeback, won["id"]))
    steps.append(partial(follow_refunds, sale, charge))
    earlier = 0
    for dispute in (x for x in disputes if x["status"] != "won"):
        cents = min(dispute["amount"], rest - earlier)
        steps.append(partial(follow_dispute, sale, charge, dispute, cents, pack, earlier))
        earlier += dispute["amount"]
    errors: list[Exception] = []
    for step in steps:  # a refund that waits must not hold up a dispute
        try:
            step()
        except (ByHand, returns.NotYet, *FINAL) as error:
            errors.append(error)
    if errors:
        raise next((x for x in errors if isinstance(x, returns.NotYet)), errors[0])
    if earlier and not any(returns.returned(x["id"]) for x in disputes):
        raise ByHand(
            "The dispute takes no credit, so no chargeback protects the card. Switch the customer's top-ups off."
        )


def check_failed_refunds(sale: Sale, charge: Json, disputes: list[Json], subject: str) -> None:
    """Asks for another refund only while the customer lacks the money, so that a repeated event does not pay twice."""
    ids = charge.get("refund_ids", [])  # newest first
    live = {x["id"] for x in charge.get("live_refunds", [])}
    if len(live) == len(ids):
        return
    standing = [x for x in disputes if x["status"] != "won"]
    booked = returns.returned(charge["id"])
    rest = charge["amount"] - charge["amount_refunded"]
    for dispute in standing:
        booked += returns.returned(dispute["id"])
        if cents := min(dispute["amount"], rest):
            booked -= share_of(sale, cents, dispute, is_unclear="other_cents" in charge["metadata"])
        rest -= cents
    if owed := taken_for_failed_refunds(sale, charge, booked, 0):
        raise ByHand(
            f"A refund has failed. In all, credit for {owed} {sale.currency.upper()} without tax "
            "is revoked and not paid back, so refund that money again."
        )
    if subject in ids and not standing and live.isdisjoint(ids[: ids.index(subject)]):
        raise ByHand(f"The refund {subject} has failed, and no later refund has replaced it, so refund again.")


def follow_return(kind: str, about: Json, invoice: Json) -> None:
    """Follows an event about a charge, its dispute or its failed refund. An alert says whose money it is."""
    charge, account = about.get("charge", about), invoice.get("customer")
    disputes = charge.get("disputes", [about] if kind.startswith("charge.dispute.") else [])
    try:
        pack = pack_of(charge, invoice)
        account = pack.account if pack else account
        sale = sale_of_pack(pack, charge) if pack else sale_of_invoice(invoice)
        if kind.startswith("charge."):
            follow_charge(sale, charge, disputes, pack)
        if kind.startswith("refund.") or kind == "charge.dispute.funds_reinstated":
            check_failed_refunds(sale, charge, disputes, about["id"])
    except (ByHand, *FINAL) as error:
        amount = in_words(about["amount_refunded" if about is charge else "amount"], charge["currency"])
        whose = f", account {account}" if account else ""
        raise ByHand(f"{kind}, {amount}, charge {charge['id']}{whose}: {error}") from error


def is_failed_refund(kind: str, about: Json) -> bool:
    has_failed = kind == "refund.failed" or (kind == "refund.updated" and about["status"] == "canceled")
    return has_failed and bool(about["charge"])


def handle(kind: str, about: Json, invoice: Json) -> None:
    """Books an event. For a charge, a dispute or a refund, the invoice is the one that was paid, or {}."""
    if kind == "invoice.paid":
        try:
            follow_invoice(about)
        except ballast.AccountClosedError as error:
            raise ByHand(f"Ballast cannot book {about['id']}: {error}") from error
    elif kind == "credit_note.created" and about["type"] != "pre_payment":
        if sum(refund["amount_refunded"] for refund in about["refunds"]) != about["total"]:
            raise ByHand(f"The credit note {about['id']} is not a refund.")
    elif kind == "charge.refunded" or kind.startswith("charge.dispute.funds_") or is_failed_refund(kind, about):
        follow_return(kind, about, invoice)


if __name__ == "__main__":
    event = json.load(sys.stdin)
    handle(event["type"], event["data"]["object"], json.loads(sys.argv[1]) if sys.argv[1:] else {})
