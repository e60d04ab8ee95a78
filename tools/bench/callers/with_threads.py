"""Makes the calls of `ballastbench callers` with threads. languages.go describes its input and output."""

import os
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from decimal import Decimal
from uuid import uuid4

import ballast
import psycopg


class WithBallast:
    ESTIMATE, COST = Decimal("0.000010"), Decimal("0.000007")

    def __init__(self, client: ballast.Ballast, account: str) -> None:
        self.client, self.account = client, account
        self.open_meter: ballast.Meter | None = None

    def job(self) -> None:
        with self.client.hold(self.account, self.ESTIMATE, id=str(uuid4())) as hold:
            hold.charge(self.COST)

    def debit(self) -> None:
        self.client.debit(self.account, self.COST, id=str(uuid4()))

    def balance(self) -> None:
        self.client.get_account(self.account)

    def meter(self) -> None:
        self.open_meter = self.open_meter or self.client.meter(self.account, self.COST)
        self.open_meter.add(self.COST)


class WithPostgres:
    ESTIMATE, COST = 10, 7

    def __init__(self, connection: psycopg.Connection, account: str) -> None:
        self.connection, self.account, self.step = connection, account, ""

    def query(self, sql: str, *values: object) -> None:
        self.connection.execute(sql, values).fetchone()

    def job(self) -> None:
        id = str(uuid4())
        self.query("SELECT hold(%s, %s, %s)", id, self.account, self.ESTIMATE)
        self.query("SELECT charge(%s, %s, %s)", id, self.account, self.COST)

    def debit(self) -> None:
        self.query("SELECT debit(%s, %s, %s)", str(uuid4()), self.account, self.COST)

    def balance(self) -> None:
        self.query("SELECT posted - held FROM wallets WHERE id = %s", self.account)

    def meter(self) -> None:
        previous, self.step = self.step, str(uuid4())
        self.query("SELECT step(%s, %s, %s, %s)", previous, self.step, self.account, self.COST)


@contextmanager
def connect(accounts: list[str]) -> Iterator[list[WithBallast] | list[WithPostgres]]:
    with ExitStack() as stack:
        if os.environ["SYSTEM"] == "postgres":
            yield [WithPostgres(stack.enter_context(psycopg.connect(autocommit=True)), account) for account in accounts]
        else:
            client = stack.enter_context(ballast.Ballast())
            yield [WithBallast(client, account) for account in accounts]


def repeat(work: Callable[[], None], end: float) -> int:
    count = 0
    while count == 0 or time.monotonic() < end:
        work()
        count += 1
    return count


def main() -> None:
    with connect(sys.argv[1:]) as callers, ThreadPoolExecutor(len(callers)) as threads:
        for line in sys.stdin:
            work, number, milliseconds = line.split()
            end = time.monotonic() + int(milliseconds) / 1000
            counts = [threads.submit(repeat, getattr(caller, work), end) for caller in callers[: int(number)]]
            print(sum(count.result() for count in counts), flush=True)


if __name__ == "__main__":
    main()
