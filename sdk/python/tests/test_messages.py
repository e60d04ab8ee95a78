"""What a person reads: the text of errors and of answers."""

import pytest

from ballast import (
    AccountExistsError,
    Ballast,
    ConflictError,
    ExceedsEntryError,
    InsufficientFundsError,
    NotFoundError,
    UnknownAccountError,
)


def test_errors_name_arguments_instead_of_headers(client: Ballast, alice: str) -> None:
    with pytest.raises(InsufficientFundsError, match="call again with the same id and retry_refused=True"):
        client.debit(alice, "11.00", id=f"{alice}-refused")
    client.debit(alice, "1.00", id=alice)
    with pytest.raises(ConflictError, match=r"^Refused: the id .* give it a new id\.$"):
        client.debit(alice, "2.00", id=alice)


def test_an_answer_prints_the_values_of_its_attributes(client: Ballast, alice: str) -> None:
    assert "available=Decimal('10.00')" in repr(client.get_account(alice))
    assert "from_=datetime.datetime(2027, 1, 1, " in repr(client.get_usage(alice, month="2027-01"))


def test_a_refused_refund_of_an_overrun_points_to_its_second_entry(client: Ballast, alice: str) -> None:
    hold = client.create_hold(alice, "1.00").operation
    capture = client.capture_hold(hold, amount="1.50", overrun=True)
    with pytest.raises(ExceedsEntryError, match="second entry"):
        client.reverse(capture.sequence, amount=capture.amount or "")
    assert client.reverse(capture.sequence + 1).available == 9


def test_every_read_of_a_missing_account_raises_the_same_error(client: Ballast, alice: str) -> None:
    for read in (client.get_account, client.get_budget, client.get_allowance, client.get_refusals):
        with pytest.raises(UnknownAccountError):
            read("nobody")
    with pytest.raises(UnknownAccountError):
        list(client.get_statement("nobody"))
    with pytest.raises(NotFoundError, match="never had an allowance"):
        client.get_allowance(alice)


def test_a_remembered_refusal_says_so(client: Ballast, alice: str) -> None:
    for is_remembered in (False, True):
        with pytest.raises(InsufficientFundsError) as transient:
            client.debit(alice, "50.00", id=alice + "-order")
        with pytest.raises(AccountExistsError) as lasting:
            client.create_account(alice, ledger="usd", id=alice + "-again")
        texts = str(transient.value), str(lasting.value)
        assert ["earlier answer" in text for text in texts] == [is_remembered] * 2
    assert [text.count("retry_refused=True") for text in texts] == [1, 1]
    charges = [client.charge(alice, "5000.00", id=alice + "-job") for _ in range(2)]
    assert "never charged" in str(charges[1].error)
    assert "new id" not in "".join([*texts, str(charges[1].error)])
