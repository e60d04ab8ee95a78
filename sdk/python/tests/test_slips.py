"""Values that a careless conversion would turn into another valid request."""

import decimal
from collections.abc import Callable
from datetime import timedelta

import pytest
from conftest import Proxy

from ballast import Ballast, InvalidRequestError


def test_the_callers_decimal_context_rounds_nothing(client: Ballast, alice: str) -> None:
    lifetime = timedelta(days=14, seconds=1, microseconds=5)
    with decimal.localcontext(decimal.Context(prec=2)):
        grant = client.get_grant(client.create_grant(alice, decimal.Decimal("1234.56"), expires_in=lifetime).operation)
    now = client.get_clock().time
    assert now
    assert (str(grant.amount), grant.expires_at) == ("1234.56", now + lifetime)


def test_an_empty_list_does_not_select_everything(client: Ballast) -> None:
    with pytest.raises(ValueError, match="accounts"):
        next(client.watch(accounts=[]))


def test_a_path_that_is_too_long_is_not_sent(client: Ballast) -> None:
    with pytest.raises(ValueError, match="URL"):
        client.void_hold("x" * 30_000)


def test_a_cost_may_have_any_number_of_decimal_places(client: Ballast, alice: str) -> None:
    tenth = decimal.Decimal.from_float(0.1)  # it has 55 places, and is a little more than 0.1
    assert str(client.charge(alice, tenth, rounding="down").amount) == "0.10"
    with client.hold(alice, "1.00") as hold:
        assert str(hold.charge("0.1" + "0" * 60 + "1", rounding="up").amount) == "0.11"
    assert str(client.charge(alice, "0.0" + "9" * 60, rounding="down").amount) == "0.09"
    with pytest.raises(InvalidRequestError, match="Nothing was charged"):
        client.charge(alice, tenth)
    assert str(client.get_account(alice).available) == "9.70"
    with pytest.raises(ValueError, match="40 after it"):
        client.meter(alice, step=tenth)


def test_half_of_a_character_is_refused_in_names_and_replaced_in_free_text(proxy: Proxy, alice: str) -> None:
    half = "\ud83d"
    with Ballast(proxy.url) as client:
        slips: list[Callable[[], object]] = [
            lambda: client.credit(alice + half, "1.00"),
            lambda: client.get_account(alice + half),
            lambda: client.charge(alice + half, "1.00"),
            lambda: client.charge(alice, "1.00", hold=half),
            lambda: client.charge(alice, "1.00", code=half),
            lambda: client.hold(alice + half, "1.00"),
            lambda: client.queue_refund(half),
            lambda: client.set_labels(alice, labels={half: "a"}),
        ]
        for slip in slips:
            with pytest.raises(ValueError, match="half of a character"):
                slip()
        assert not proxy.seen
        with client.hold(alice, "1.00", reference=alice + half) as hold:
            assert hold.charge("0.40").error is None
        assert {entry.reference for entry in client.find(alice + half).entries} == {alice + "\ufffd"}
        client.set_labels(alice, labels={"name": half})
        assert client.get_account(alice).labels == {"name": "\ufffd"}
