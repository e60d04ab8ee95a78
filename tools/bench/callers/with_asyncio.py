"""Makes the calls of `ballastbench callers` with asyncio. languages.go describes its input and output."""

import asyncio
import os
import sys
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from decimal import Decimal
from uuid import uuid4

import ballast
import psycopg


class WithBallast:
    ESTIMATE, COST = Decimal("0.000010"), Decimal("0.000007")

    def __init__(self, client: ballast.AsyncBallast, account: str) -> None:
        self.client, self.account = client, account
        self.open_meter: ballast.AsyncMeter | None = None

    async def job(self) -> None:
        async with self.client.hold(self.account, self.ESTIMATE, id=str(uuid4())) as hold:
            await hold.charge(self.COST)

    async def debit(self) -> None:
        await self.client.debit(self.account, self.COST, id=str(uuid4()))

    async def balance(self) -> None:
        await self.client.get_account(self.account)

    async def meter(self) -> None:
        self.open_meter = self.open_meter or await self.client.meter(self.account, self.COST)
        await self.open_meter.add(self.COST)


class WithPostgres:
    ESTIMATE, COST = 10, 7

    def __init__(self, connection: psycopg.AsyncConnection, account: str) -> None:
        self.connection, self.account, self.step = connection, account, ""

    async def query(self, sql: str, *values: object) -> None:
        await (await self.connection.execute(sql, values)).fetchone()

    async def job(self) -> None:
        id = str(uuid4())
        await self.query("SELECT hold(%s, %s, %s)", id, self.account, self.ESTIMATE)
        await self.query("SELECT charge(%s, %s, %s)", id, self.account, self.COST)

    async def debit(self) -> None:
        await self.query("SELECT debit(%s, %s, %s)", str(uuid4()), self.account, self.COST)

    async def balance(self) -> None:
        await self.query("SELECT posted - held FROM wallets WHERE id = %s", self.account)

    async def meter(self) -> None:
        previous, self.step = self.step, str(uuid4())
        await self.query("SELECT step(%s, %s, %s, %s)", previous, self.step, self.account, self.COST)


@asynccontextmanager
async def connect(accounts: list[str]) -> AsyncIterator[list[WithBallast] | list[WithPostgres]]:
    async with AsyncExitStack() as stack:
        if os.environ["SYSTEM"] == "postgres":
            connections = [await psycopg.AsyncConnection.connect(autocommit=True) for _ in accounts]
            for connection in connections:
                await stack.enter_async_context(connection)
            yield list(map(WithPostgres, connections, accounts))
        else:
            client = await stack.enter_async_context(ballast.AsyncBallast())
            yield [WithBallast(client, account) for account in accounts]


async def repeat(work: Callable[[], Awaitable[None]], end: float) -> int:
    count = 0
    while count == 0 or time.monotonic() < end:
        await work()
        count += 1
    return count


async def main() -> None:
    async with connect(sys.argv[1:]) as callers:
        while line := await asyncio.to_thread(sys.stdin.readline):
            work, number, milliseconds = line.split()
            end = time.monotonic() + int(milliseconds) / 1000
            counts = await asyncio.gather(*(repeat(getattr(caller, work), end) for caller in callers[: int(number)]))
            print(sum(counts), flush=True)


if __name__ == "__main__":
    asyncio.run(main())
