"""What the answer to a top-up policy says, and a policy that is sent back."""

from typing import Any

import pytest

from ballast import Ballast, InvalidRequestError


def test_many_top_ups_in_a_row_are_logged(client: Ballast, alice: str, caplog: pytest.LogCaptureFixture) -> None:
    client.set_top_up_policy(alice, threshold="3.00", amount="1.00")
    assert "in a row" not in caplog.text
    client.set_top_up_policy(alice, threshold="10.00", amount="1.00")
    assert f"Account {alice}: This top-up policy can charge the card 10 times in a row" in caplog.text


def test_a_policy_that_is_sent_back_keeps_what_its_price_buys(client: Ballast, alice: str) -> None:
    client.set_top_up_policy(alice, threshold="1.00", amount="55.00", price="50.00")
    policy = client.get_top_up_policy(alice).policy
    assert policy
    read: dict[str, Any] = {name: value for name, value in policy.to_dict().items() if not name.endswith("_units")}
    read["amount"] = "5000.00"
    with pytest.raises(InvalidRequestError, match="its price has not"):
        client.set_top_up_policy(**read)
    read["price"] = "4500.00"
    client.set_top_up_policy(**read)
