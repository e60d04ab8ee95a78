"""Prices, payouts, chargebacks and the revenue report, on a real cluster."""

from decimal import Decimal

import pytest

import ballast
from ballast import Ballast


def test_a_payout_takes_only_cash(client: Ballast, alice: str) -> None:
    client.create_grant(alice, "5.00", free=True)
    with pytest.raises(ballast.InvalidRequestError):
        client.payout(alice)
    with pytest.raises(ballast.InsufficientFundsError):
        client.payout(alice, amount="10.01")
    paid = client.payout(alice, all=True)
    assert (paid.amount, paid.posted) == (Decimal("10.00"), Decimal("5.00"))
    [row] = client.get_report("usd", accounts=[alice]).accounts
    assert (row.sums.revoked, row.sums.paid_out) == (Decimal("10.00"), Decimal("10.00"))


def test_a_pack_in_another_currency_is_disputed(client: Ballast, alice: str) -> None:
    pack = client.create_grant(alice, "100.00", price="8000", currency="JPY").operation
    client.debit(alice, "30.00")
    client.revoke_grant(pack, amount="10.00")
    grant = client.get_grant(pack)
    assert (str(grant.price), str(grant.deferred), grant.currency) == ("8000", "4800", "JPY")

    with pytest.raises(ballast.CurrencyMismatchError):
        client.chargeback(payment=pack, amount="10.00")
    with pytest.raises(ballast.ExceedsPaymentError):
        client.chargeback(payment=pack, amount="7201", currency="JPY")
    dispute = client.chargeback(payment=pack)
    assert dispute.posted == Decimal("-20.00")
    money = client.get_entry(dispute.sequence).chargeback
    assert money is not None and (str(money.amount), money.currency) == ("7200", "JPY")
    yen = client.get_revenue("usd", accounts=[alice]).currencies[1]
    assert (yen.currency, str(yen.sold), str(yen.earned), str(yen.returned)) == ("JPY", "8000", "0", "8000")
    assert client.reverse(dispute.sequence).available == Decimal("70.00")


def test_a_credit_is_charged_back_by_its_number(client: Ballast, alice: str) -> None:
    credit = client.credit(alice, "5.00")
    assert client.chargeback(sequence=credit.sequence, amount="2.00").posted == Decimal("13.00")
