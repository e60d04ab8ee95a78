"""The meter, which charges for a stream as it goes."""

import asyncio
import decimal
from collections.abc import AsyncIterator
from decimal import Decimal
from typing import Any

import anyio
import pytest
from conftest import Proxy, Seen, lose_answer, problem, until

import ballast
from ballast import AsyncBallast, Ballast
from ballast.testing import Cluster


def books(client: Ballast, account: str) -> tuple[str, str]:
    found = client.get_account(account)
    return str(found.posted), str(found.held)


def test_it_holds_a_step_at_a_time_and_charges_the_sum(client: Ballast, alice: str) -> None:
    with client.meter(alice, "1.00", reference="chat-7", code=5) as meter:
        assert books(client, alice) == ("10.00", "1.00")
        for _ in range(4):
            meter.add("0.30")
        assert books(client, alice) == ("9.10", "1.00")
        meter.add(Decimal("2.5"))  # more than a step
        assert books(client, alice) == ("8.80", "2.50")
    assert (meter.total, books(client, alice)) == (Decimal("3.70"), ("6.30", "0.00"))
    assert {(e.reference, e.code) for e in client.get_statement(alice) if e.hold} == {("chat-7", 5)}
    with pytest.raises(RuntimeError, match="closed"):
        meter.add("0.01")


def test_it_stops_the_work_when_the_money_runs_out(client: Ballast, alice: str) -> None:
    with pytest.raises(ballast.InsufficientFundsError), client.meter(alice, "4.00") as meter:
        for _ in range(100):
            meter.add("0.30")
    assert (meter.total, books(client, alice)) == (Decimal("9.90"), ("0.10", "0.00"))
    with client.meter(alice, "4.00") as rest:
        rest.add("0.10")
    with pytest.raises(ballast.InsufficientFundsError):
        client.meter(alice, "4.00")


def test_a_cap_stops_it_too(client: Ballast, alice: str) -> None:
    client.set_caps(alice, caps=[{"limit": "2.50", "window": "1d"}])
    with pytest.raises(ballast.VelocityExceededError), client.meter(alice, "1.00") as meter:
        for _ in range(100):
            meter.add("0.25")
    assert books(client, alice) == ("7.50", "0.00")


def test_work_that_fails_pays_for_what_it_delivered(client: Ballast, alice: str) -> None:
    for cost in ("0", "0.40"):
        with pytest.raises(KeyError), client.meter(alice, "1.00") as meter:
            meter.add(cost)
            raise KeyError
    assert books(client, alice) == ("9.60", "0.00")


@pytest.mark.parametrize("cost", ["0.001", "-0.01", "NaN", "1e3", "", 0.1, None])
def test_a_cost_that_the_ledger_cannot_book_is_not_counted(client: Ballast, alice: str, cost: Any) -> None:
    with client.meter(alice, "1.00") as meter, pytest.raises((TypeError, ValueError)):
        meter.add("0.010")
        meter.add(cost)
    assert books(client, alice) == ("9.99", "0.00")


def test_a_reader_that_leaves_pays_for_what_it_got(cluster: Cluster, client: Ballast, alice: str) -> None:
    async def words(streaming: AsyncBallast) -> AsyncIterator[str]:
        async with await streaming.meter(alice, "1.00") as meter:
            while True:
                await asyncio.sleep(0)
                await meter.add("1.01")
                yield "a word"

    async def read_three() -> None:
        decimal.getcontext().prec = 1  # the meter does not round
        async with AsyncBallast(cluster.url) as streaming:
            with anyio.CancelScope() as scope:
                got = []
                async for word in words(streaming):
                    got.append(word)
                    if len(got) == 3:
                        scope.cancel()
            assert books(client, alice) == ("6.97", "0.00")

    with decimal.localcontext():
        asyncio.run(read_three())


def test_tasks_can_share_a_meter(cluster: Cluster, client: Ballast, alice: str) -> None:
    async def add_together() -> None:
        async with AsyncBallast(cluster.url) as streaming, await streaming.meter(alice, "1.00") as meter:
            await asyncio.gather(*(meter.add("0.07") for _ in range(50)))

    asyncio.run(add_together())
    assert books(client, alice) == ("6.50", "0.00")


def test_a_meter_that_is_idle_or_dropped_holds_nothing(client: Ballast, alice: str) -> None:
    meter = client.meter(alice, "1.00", timeout="300ms")
    for posted in ("9.60", "9.20"):
        meter.add("0.40")
        until(lambda: books(client, alice) == (posted, "0.00"))  # noqa: B023
    client.meter(alice, "1.00", timeout="1h").add("0.20")
    until(lambda: books(client, alice) == ("9.00", "0.00"))


def test_closing_the_client_charges_its_meters(cluster: Cluster, client: Ballast, alice: str) -> None:
    with Ballast(cluster.url) as own:
        meter = own.meter(alice, "1.00")
        meter.add("0.40")
    assert books(client, alice) == ("9.60", "0.00")


def test_a_charge_with_an_unknown_outcome_is_repeated_and_booked_once(
    proxy: Proxy, client: Ballast, alice: str
) -> None:
    with Ballast(proxy.url).meter(alice, "1.00") as meter:
        meter.add("0.80")
        proxy.script = [lose_answer, lambda _: problem(401, "unauthenticated")]
        with pytest.raises(ballast.UnknownOutcomeError):
            meter.add("0.80")
        meter.add("0.10")
    assert books(client, alice) == ("9.10", "0.00")


def test_a_failed_charge_is_raised_unless_the_block_has_an_error(
    proxy: Proxy, client: Ballast, alice: str, caplog: pytest.LogCaptureFixture
) -> None:
    with pytest.raises(KeyError), Ballast(proxy.url).meter(alice, "1.00") as meter:
        meter.add("0.40")
        proxy.script = [lambda _: problem(401, "unauthenticated")] * 2
        raise KeyError
    assert f"could not charge 0.40 to {alice}" in caplog.text
    with pytest.raises(ballast.AuthenticationError):
        meter.close()
    meter.close()
    assert books(client, alice) == ("9.60", "0.00")


def test_what_was_delivered_is_debited_if_the_hold_has_expired(ballast_cluster: Cluster) -> None:
    ballast.create_ledger("usd", "USD", 2)
    ballast.create_account("alice", ledger="usd")
    ballast.credit("alice", "10.00")
    with ballast.meter("alice", "1.00", timeout="1h") as meter:
        meter.add("0.40")
        ballast.advance_clock(by="2h")
    assert books(ballast_cluster.client, "alice") == ("9.60", "0.00")


def test_a_step_that_expires_before_its_answer_comes_is_held_again(proxy: Proxy, client: Ballast, alice: str) -> None:
    def answer_too_late(request: Seen) -> None:
        request.forward()
        client.advance_clock(by="2m")

    proxy.script = [lambda budget: budget.forward(), answer_too_late]
    with Ballast(proxy.url).meter(alice, "1.00") as meter:
        meter.add("0.40")
    assert books(client, alice) == ("9.60", "0.00")
