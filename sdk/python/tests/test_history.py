from ballast import Ballast


def test_a_history_has_a_row_for_each_run(client: Ballast, alice: str) -> None:
    for reference in "run-2", "run-1", "run-2":
        client.debit(alice, "2.00", reference=reference)
    rows = list(client.list_history(alice, timezone="Europe/Berlin", page_size=1))
    assert [(row.kind, row.reference, row.count, str(row.amount)) for row in rows] == [
        ("charge", "run-2", 2, "-4.00"),
        ("charge", "run-1", 1, "-2.00"),
        ("purchase", "", 1, "10.00"),
    ]
    assert {entry.account for entry in client.get_statement(alice)} == {alice}
