"""The billing of an AI media platform. Ballast is its only database. See README.md."""

from collections.abc import Callable, Iterable, Iterator
from decimal import Decimal
from typing import Any

import ballast

PRICES = {"image": Decimal("0.04"), "video": Decimal("0.01"), "gpu": Decimal("0.02")}  # an image, or a second
PLANS = {"basic": {"image": 500, "video": 3600}, "pro": {"image": 2000, "video": 14400}}  # a month, at half price


def set_up() -> None:
    ballast.create_ledger("usd", "USD", 2, id="ledger")
    for number, name in enumerate(PRICES, 1):
        ballast.name_code("usd", number, name)


def add_key(org: str, member: str, key: str, per_minute: str) -> None:
    ballast.create_account(org, ledger="usd", id=f"open/{org}")
    ballast.create_account(member, parent=org, id=f"open/{member}")
    ballast.create_account(key, parent=member, id=f"open/{key}")
    ballast.set_caps(key, caps=[{"window": "1m", "limit": per_minute}])


def set_plan(org: str, order: str, plan: str, prorate: bool = False) -> None:
    terms: dict[str, Any] = {"every": "month", "alerts": [80], "prorate": prorate}
    for code, included in PLANS[plan].items():
        worth = included * PRICES[code]
        ballast.set_allowance(org, name=code, only=[code], amount=worth, price=worth / 2, id=f"{order}/{code}", **terms)


def promote_video(org: str, campaign: str) -> None:
    ballast.create_grant(org, "10.00", only=["video"], free=True, expires_in="30d", id=f"{campaign}/{org}")


def sell(org: str, payment: str, amount: str = "100.00", price: str = "80.00", **terms: Any) -> None:
    ballast.create_grant(org, amount, price=price, expires_in="365d", id=payment, **terms)


def dispute(payment: str) -> None:
    ballast.chargeback(payment=payment, id=f"dispute/{payment}")


def charge(key: str, request: str, code: str, units: int) -> None:
    ballast.debit(key, units * PRICES[code], code=code, id=request)


def run_job(key: str, seconds: Iterable[object]) -> Iterator[object]:
    with ballast.meter(key, "0.20", code="gpu") as meter:
        for second in seconds:
            meter.add(PRICES["gpu"])
            yield second


def on_event(event: ballast.webhooks.Event, mail: Callable[[str, str], None]) -> None:
    account, alert = event.data.account, event.data.allowance_alert
    if account and alert:
        mail(account, f"You have used {alert.percent}% of your plan for {alert.name}.")


def usage(org: str, month: str) -> dict[str, Decimal]:
    return {c.code_name: c.sums.used - c.sums.refunded for c in ballast.get_usage(org, month=month).codes if c.code}


def revenue(month: str) -> ballast.types.Revenue:
    return ballast.get_revenue("usd", month=month).currencies[0]


def leave(org: str) -> Decimal:
    if ballast.get_account(org).held:
        raise RuntimeError(f"{org} has running jobs. Stop them, and try again.")
    for code in PLANS["basic"]:
        ballast.set_allowance(org, name=code, off=True)
    for grant in ballast.list_grants(org):
        ballast.revoke_grant(grant.id)
    return ballast.get_revenue("usd", accounts=[org]).currencies[0].revoked


def dashboard(org: str, month: str) -> tuple[list[str], dict[str, Decimal]]:
    low = [account.id for account in ballast.list_accounts(ledger="usd", below="5.00")]
    return low, {key.account: key.spent for key in ballast.list_spenders(org, month=month)}
