import json
from collections.abc import Iterator
from decimal import Decimal
from itertools import count

import ballast
import media
import pytest
from ballast.testing import Cluster

KEY = "acme/ann/ci"


@pytest.fixture(autouse=True)
def acme(ballast_cluster: Cluster) -> None:
    media.set_up()
    media.set_up()  # as at every start
    media.add_key("acme", "acme/ann", KEY, "100.00")
    media.set_plan("acme", "order-1", "basic")


def credit(code: str) -> str:
    """Returns what a charge with the code could spend."""
    return str(ballast.get_budget("acme", code=code).spendable)


def books(month: str) -> str:
    r = media.revenue(month)
    return f"sold {r.sold}, earned {r.earned}, breakage {r.breakage}, returned {r.returned}, deferred {r.closing}"


def test_the_plan_pays_first_and_then_the_wallet() -> None:
    media.sell("acme", "payment-1")
    for _ in range(2):  # a retry is not charged again
        media.charge(KEY, "request-1", "image", 600)
    assert (credit("image"), credit("video")) == ("96.00", "132.00")
    assert media.usage("acme", "2027-01") == {"image": Decimal("24.00")}

    ballast.advance_clock(to="2027-02-01T00:00:00Z")
    assert (credit("image"), credit("video")) == ("116.00", "132.00")
    assert books("2027-01") == "sold 108.00, earned 13.20, breakage 0.00, returned 0.00, deferred 94.80"
    assert books("2027-02") == "sold 28.00, earned 0.00, breakage 18.00, returned 0.00, deferred 104.80"


def test_a_key_has_a_limit_for_each_minute() -> None:
    media.add_key("acme", "acme/ann", "acme/ann/demo", "1.00")
    media.charge("acme/ann/demo", "request-1", "image", 25)
    with pytest.raises(ballast.VelocityExceededError):
        media.charge("acme/ann/demo", "request-2", "image", 1)
    media.charge(KEY, "request-3", "image", 1)
    ballast.advance_clock(by="64s")
    media.charge("acme/ann/demo", "request-4", "image", 25)


def test_a_promotion_is_only_for_video() -> None:
    for _ in range(2):
        media.promote_video("acme", "spring")
    assert (credit("image"), credit("video"), credit("gpu")) == ("20.00", "46.00", "0.00")


def test_a_contract_starts_next_month() -> None:
    media.sell("acme", "contract-1", "12000.00", "10000.00", starts_at="2027-02-01T00:00:00Z")
    with pytest.raises(ballast.InsufficientFundsError):
        media.charge(KEY, "request-1", "gpu", 1)
    assert media.revenue("2027-01").closing == Decimal("10028.00")
    ballast.advance_clock(to="2027-02-01T00:00:00Z")
    assert credit("gpu") == "12000.00"


def test_a_job_stops_when_the_money_runs_out() -> None:
    media.sell("acme", "payment-1", "0.50", "0.50")
    done: list[object] = []
    with pytest.raises(ballast.InsufficientFundsError):
        done.extend(media.run_job(KEY, count()))
    assert (len(done), credit("gpu"), credit("video")) == (25, "0.00", "36.00")


def test_the_plan_changes_in_the_middle_of_the_month() -> None:
    ballast.advance_clock(to="2027-04-16T00:00:00Z")  # half of April is left
    for _ in range(2):
        media.set_plan("acme", "order-2", "pro", prorate=True)
    assert (credit("image"), credit("video")) == ("50.00", "90.00")
    ballast.advance_clock(to="2027-04-21T00:00:00Z")  # and now a third
    media.set_plan("acme", "order-3", "basic", prorate=True)
    media.set_plan("acme", "order-2", "pro", prorate=True)  # a late retry changes nothing
    assert (credit("image"), credit("video")) == ("30.00", "54.00")
    assert (media.revenue("2027-04").sold, media.revenue("2027-04").returned) == (Decimal(70), Decimal(28))


def test_a_pack_that_is_partly_spent_is_charged_back() -> None:
    media.sell("acme", "payment-1")
    media.charge(KEY, "request-1", "gpu", 1500)
    for _ in range(2):
        media.dispute("payment-1")
    assert ballast.get_account("acme").available == Decimal("-30.00")
    assert books("2027-01") == "sold 108.00, earned 0.00, breakage 0.00, returned 80.00, deferred 28.00"


def events() -> Iterator[ballast.webhooks.Event]:
    """Yields the organisation's entries as ballast sink webhook sends them."""
    secret = "whsec_" + "A" * 44
    for entry in ballast.get_statement("acme"):
        body = json.dumps({"type": entry.kind, "data": entry.to_dict()}).encode()
        yield ballast.webhooks.verify(body, ballast.webhooks.sign(body, secret), secret)


def test_one_mail_comes_at_80_percent() -> None:
    for request, images in enumerate([399, 1, 50]):
        media.charge(KEY, f"request-{request}", "image", images)
    mails: list[tuple[str, str]] = []
    for event in events():
        media.on_event(event, lambda to, text: mails.append((to, text)))
    assert mails == [("acme", "You have used 80% of your plan for image.")]


def test_a_customer_gets_back_what_is_left_of_the_payments() -> None:
    media.sell("acme", "payment-1")
    media.sell("acme", "contract-1", "1200.00", "1000.00", starts_at="2027-02-01T00:00:00Z")
    media.promote_video("acme", "spring")
    media.charge(KEY, "request-1", "image", 1250)  # the plan's 500, and 30.00 of the pack
    for _ in range(2):
        assert media.leave("acme") == Decimal("18.00") + Decimal("56.00") + Decimal("1000.00")
    ballast.advance_clock(by="40d")
    assert ballast.get_account("acme").posted == 0


def test_a_customer_leaves_only_after_running_jobs() -> None:
    media.sell("acme", "payment-1")
    for _ in media.run_job(KEY, range(5)):
        with pytest.raises(RuntimeError, match="running jobs"):
            media.leave("acme")
    assert media.leave("acme") == Decimal("28.00") + Decimal("79.92")


def test_the_dashboard() -> None:
    media.add_key("acme", "acme/bo", "acme/bo/web", "100.00")
    media.add_key("zenith", "zenith/cy", "zenith/cy/web", "100.00")
    media.sell("acme", "payment-1")
    media.sell("zenith", "payment-2", "4.99", "4.99")
    media.charge(KEY, "request-1", "image", 10)
    media.charge("acme/bo/web", "request-2", "video", 90)
    low, keys = media.dashboard("acme", "2027-01")
    assert low == ["zenith"]
    assert list(keys.items()) == [("acme/bo/web", Decimal("0.90")), (KEY, Decimal("0.40"))]
