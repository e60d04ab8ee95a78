"""Values that a careless conversion would turn into another valid request."""

import decimal
from datetime import timedelta

import pytest

from ballast import Ballast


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
