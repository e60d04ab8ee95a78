"""Values, errors and lists, on a real cluster."""

import asyncio
import inspect
import json
import os
import pickle
import re
import subprocess
import sys
import time
import uuid
from collections.abc import Callable
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
from conftest import ask

import ballast
from ballast import AsyncBallast, Ballast
from ballast.testing import Cluster

PROJECT = Path(__file__).parent.parent


def test_generated_code_is_current() -> None:
    subprocess.run([sys.executable, PROJECT / "generate.py", "--check"], check=True)


def test_each_route_of_the_member_has_a_method(cluster: Cluster) -> None:
    paths = ask(cluster, "GET", "/v1/openapi.json")[1]["paths"]
    del paths["/v1/batch"]
    for route in (route for verbs in paths.values() for route in verbs.values()):
        name = re.sub("[A-Z]", r"_\g<0>", route["operationId"]).lower()
        assert all(hasattr(where, name) for where in (ballast, Ballast, AsyncBallast)), name


def test_each_amount_of_an_answer_has_the_type_decimal() -> None:
    records = [record for record in vars(ballast.types).values() if isinstance(record, type)]
    fields = map(inspect.get_annotations, records)
    amounts = [(hints, name) for hints in fields for name in hints if f"{name}_units" in hints]
    assert len(amounts) > 50
    for hints, name in amounts:
        assert (hints[name].split()[0], hints[f"{name}_units"].split()[0]) == ("Decimal", "int"), name


def test_usage_by_the_names_of_codes(client: Ballast, alice: str) -> None:
    assert client.name_code("usd", 101, "gpt-4") in client.list_codes("usd")
    client.debit(alice, "0.25", code="gpt-4")
    client.debit(alice, "1.00")
    assert [entry.code_name for entry in client.get_statement(alice, code="gpt-4")] == ["gpt-4"]
    usage = client.get_usage(alice, from_=client.get_clock().time or "")
    assert {row.code: row.sums.used for row in usage.codes} == {0: 1, 101: Decimal("0.25")}
    with pytest.raises(ballast.NotFoundError):
        client.debit(alice, "1.00", code="gpt-5")


def test_amounts_are_decimals(client: Ballast, alice: str) -> None:
    applied = client.debit(alice, Decimal("0.10") * 3, reference="three")
    assert (applied.amount, applied.available, applied.available_units) == (Decimal("0.30"), Decimal("9.70"), 970)
    assert applied.credit_posted is None
    assert uuid.UUID(applied.operation).version == 7
    assert client.credit(alice, Decimal("1E+2")).available == Decimal("109.70")
    assert client.credit(alice, Decimal("0.3000")).available == 110
    assert client.credit(alice, "900719925474099.31").available == Decimal("900719925474209.31")
    assert json.loads(json.dumps(applied.to_dict()))["available"] == "9.70"
    assert pickle.loads(pickle.dumps(applied)) == applied


@pytest.mark.parametrize(
    ("amount", "options", "error"),
    [
        (0.1, {}, TypeError),
        (1, {}, ballast.InvalidRequestError),
        ("0.001", {}, ballast.InvalidRequestError),
        (Decimal("NaN"), {}, ballast.InvalidRequestError),
        ("1.00", {"id": ""}, ValueError),
        ("1.00", {"id": 17}, TypeError),
        ("1.00", {"id": "ü" * 128}, ValueError),
        ("1.00", {"id": " 17"}, ValueError),
        ("1.00", {"id": "a\r\nb"}, ValueError),
        ("1.00", {"id": "\ud800"}, ValueError),
        ("1.00", {"idempotency_key": "k"}, ballast.InvalidRequestError),
        ("1.00", {"event_time": datetime.fromisoformat("2027-01-01T00:00:00")}, ValueError),
    ],
)
def test_a_slip_moves_nothing(client: Ballast, alice: str, amount: Any, options: Any, error: type[Exception]) -> None:
    with pytest.raises(error):
        client.debit(alice, amount, **options)
    assert client.get_account(alice).available == 10


def test_none_does_not_capture_everything(client: Ballast, alice: str) -> None:
    hold = client.create_hold(alice, "1.00").operation
    with pytest.raises(ballast.InvalidRequestError):
        client.capture_hold(hold, amount=None)  # type: ignore[arg-type]
    assert client.get_hold(hold).state == "open"


def test_times_and_durations(client: Ballast, alice: str) -> None:
    now = client.get_clock().time
    grant = client.create_grant(alice, "5.00", expires_in=timedelta(days=14, microseconds=5)).operation
    assert client.get_grant(grant).expires_at == now + timedelta(days=14, microseconds=5)
    tokyo = datetime(2026, 5, 1, 9, 0, 0, 120000, timezone(timedelta(hours=9)))
    assert client.get_entry(client.debit(alice, "1.00", event_time=tokyo).sequence).event_time == tokyo
    assert list(client.get_statement(alice, until_time=tokyo)) == []
    client.set_caps(alice, caps=[{"limit": Decimal(2), "window": "1d"}])
    assert client.get_account(alice).caps[0].cap.window == timedelta(days=1)
    client.set_allowance(alice, amount="1.00", every="month", from_="2027-01-15")
    assert client.get_allowance(alice).allowance.from_.startswith("2027-01-15")


@pytest.mark.parametrize("name", ["a/b", "ü?x=1#", "..", "%2F"])
def test_ids_stay_text(client: Ballast, name: str) -> None:
    client.create_account(name, ledger="usd", id=f"open {name}")
    assert client.get_account(name).id == name
    assert client.get_operation(f"open {name}").known
    assert [account.id for account in client.get_accounts(ids=[name, "nobody"]).accounts] == [name]


def test_a_refusal_has_its_type_and_amounts(client: Ballast, alice: str) -> None:
    with pytest.raises(ballast.InsufficientFundsError) as caught:
        client.debit(alice, "12.00", id=alice)
    error = pickle.loads(pickle.dumps(caught.value))
    assert (error.asked, error.available, error.account, error.id) == (12, 10, alice, alice)
    assert "asked 12.00, available 10.00" in str(error)

    client.credit(alice, "5.00")
    with pytest.raises(ballast.InsufficientFundsError):
        client.debit(alice, "12.00", id=alice)
    for replayed in (False, True):
        applied = client.debit(alice, "12.00", id=alice, retry_refused=True)
        assert (applied.attempt, applied.replayed, applied.available) == (2, replayed, 3)
    with pytest.raises(ballast.ConflictError):
        client.debit(alice, "1.00", id=alice, retry_refused=True)
    with pytest.raises(ballast.UnknownAccountError):
        client.get_account("nobody")


def test_a_group_takes_effect_whole_or_not_at_all(client: Ballast, alice: str) -> None:
    with pytest.raises(ballast.InsufficientFundsError) as caught:
        client.submit_group([{"debit": {"account": alice, "amount": Decimal(6)}}] * 2)
    assert caught.value.field == "operations[1]"
    group = client.submit_group([{"debit": {"account": alice, "amount": Decimal(4)}}] * 2)
    assert [applied.available for applied in group.operations] == [6, 2]


def test_lists_fetch_their_pages(cluster: Cluster, client: Ballast, alice: str) -> None:
    holds = [client.create_hold(alice, "1.00") for _ in range(5)]
    sequences = [hold.sequence for hold in holds]
    assert {hold.id for hold in client.list_holds(alice, page_size=2)} == {hold.operation for hold in holds}
    assert [entry.sequence for entry in client.get_statement(alice, page_size=2)][:5] == sequences[::-1]
    assert "usd" in [ledger.name for ledger in client.list_ledgers()]

    async def forward() -> list[int]:
        async with AsyncBallast(cluster.url) as client:
            return [entry.sequence async for entry in client.get_statement(alice, page_size=2, forward=True)]

    assert asyncio.run(forward())[2:] == sequences


def test_a_search_and_refusals_have_all_their_pages(client: Ballast, alice: str) -> None:
    for _ in range(3):
        client.debit(alice, "0.01", reference=f"stream-{alice}")
    for _ in range(21):
        with pytest.raises(ballast.InsufficientFundsError):
            client.debit(alice, "100000.00", reference=f"stream-{alice}")
    found = client.find(f"stream-{alice}", page_size=2)
    assert (len(found.entries), len(found.refusals), found.incomplete) == (3, 21, False)
    assert len(client.get_refusals(alice)) == 20
    assert len(list(client.list_refusals(alice, page_size=8))) == 21


def test_a_merge_keeps_terms_and_a_read_can_be_sent_back(client: Ballast, alice: str) -> None:
    client.set_allowance(alice, amount="5.00", every="month", free=True)
    client.set_allowance(alice, amount="8.00", merge=True, keep_off=True)
    terms = client.get_allowance(alice).allowance
    assert terms is not None
    assert (terms.amount, terms.free) == (Decimal("8.00"), True)
    effect = client.set_allowance(**terms.to_dict()).effect
    assert effect is not None
    assert effect.unchanged


def test_the_feed_continues_at_a_position(client: Ballast, alice: str) -> None:
    start = next(client.watch(from_now=True))
    client.debit(alice, "1.00", reference="line\u2028break")
    feed = client.watch(after_sequence=start.sequence, after_link=start.link, accounts=[alice], kinds=["debit"])
    entry = next(entry for part in feed for entry in part.entries)
    assert (entry.amount, entry.reference) == (1, "line\u2028break")
    with pytest.raises(ballast.NotDoneError):
        next(client.watch(after_sequence=start.sequence, after_link="1"))


def test_what_is_dropped_closes_its_connections(cluster: Cluster, alice: str) -> None:
    client = Ballast(cluster.url)
    feed = client.watch()
    next(feed)
    client.get_account(alice)
    [session] = client._sessions.values()
    connections, direct = session._members.pool._open, session._members._direct
    for _ in range(100):  # on a busy machine, the event loop may take the connection over
        if client.get_account(alice) and direct._idle:
            break
    assert any(connection.exchange for connection in connections.copy())
    del feed
    wait_until(lambda: not any(connection.exchange for connection in connections.copy()))
    del client
    wait_until(lambda: not connections and not direct._idle)


def wait_until(holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 60
    while not holds():
        assert time.monotonic() < deadline
        time.sleep(0.005)


@pytest.mark.parametrize(
    "settings", [{"url": "bank-1:7431"}, {"url": []}, {"url": "http://bank-1:port"}, {"token": "a\nb"}, {"timeout": 0}]
)
def test_wrong_settings_fail_at_once(settings: Any) -> None:
    with pytest.raises(ValueError):
        Ballast(**settings)


def test_one_client_serves_several_event_loops(cluster: Cluster, alice: str) -> None:
    client = AsyncBallast(cluster.url)
    assert [asyncio.run(client.debit(alice, "1.00")).available for _ in range(2)] == [9, 8]


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_client_works_after_a_fork(client: Ballast, alice: str) -> None:
    if (child := os.fork()) == 0:
        try:
            client.debit(alice, "1.00")
        finally:
            os._exit(0)
    os.waitpid(child, 0)
    assert client.debit(alice, "1.00").available == 8


def test_the_fixture_and_the_functions_share_a_cluster(ballast_cluster: Cluster) -> None:
    ballast.create_ledger("eur", "EUR", 2)
    ballast.create_account("bob", ledger="eur")
    ballast.create_grant("bob", "5.00", expires_in="14d")
    assert ballast_cluster.client.get_account("bob").available == 5
    ballast.advance_clock(by="14d")
    assert ballast.get_account("bob").available == 0


def test_generated_grpc_modules_import_beside_the_library(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "ballast/v1").mkdir(parents=True)
    (tmp_path / "ballast/v1/money_pb2.py").write_text("DESCRIPTOR = 'money'")
    monkeypatch.syspath_prepend(tmp_path)
    from ballast.v1 import money_pb2  # type: ignore[import-not-found]

    assert money_pb2.DESCRIPTOR == "money"


def test_optimistic_tries_share_one_id(client: Ballast, alice: str) -> None:
    version = client.get_account(alice).version
    client.debit(alice, "1.00")
    with pytest.raises(ballast.VersionMismatchError):
        client.debit(alice, "5.00", id=alice, if_version=version, optimistic=True)
    tries = [client.debit(alice, "5.00", id=alice, if_version=version + n, optimistic=True) for n in (1, 2)]
    assert [(paid.replayed, paid.available) for paid in tries] == [(False, 4), (True, 4)]
    assert isinstance(tries[0], ballast.types.Applied)
