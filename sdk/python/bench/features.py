"""Makes the calls that `ballastbench features` asks for. tools/bench/features/libraries.go describes the input."""

import asyncio
import sys
from collections.abc import Iterator

import ballast

CONCURRENCY = 64


async def call(client: ballast.AsyncBallast, name: str, job: str) -> None:
    id, account, other, reference = job.split()
    match name:
        case "balance":
            await client.get_account(account)
        case "statement":
            await anext(client.get_statement(account))
        case "debit":
            await client.debit(account, "0.07", id=id, reference=reference)
        case "transfer":
            await client.transfer(account, other, "0.07", id=id)
        case "charge":
            check(await client.charge(account, "0.07", id=id, reference=reference))
        case "hold and charge":
            async with client.hold(account, "0.10", id=id, reference=reference) as hold:
                check(await hold.charge("0.07"))
        case "debit and refund":
            await client.debit(account, "0.07", id=id, reference=reference)
            await client.refund(id, id=f"re_{id}")
        case "grant":
            await client.create_grant(account, "5.00", expires_in="30d", id=id)
        case "plan":
            await client.set_allowance(account, amount="20.00", every="month", id=id)
        case _:
            raise ValueError(f"unknown call {name}")


def check(charge: ballast.Charge) -> None:
    if charge.error:
        raise charge.error


async def work(client: ballast.AsyncBallast, name: str, jobs: Iterator[str]) -> None:
    for job in jobs:
        await call(client, name, job)


async def main() -> None:
    async with ballast.AsyncBallast(timeout=60) as client:
        while line := await asyncio.to_thread(sys.stdin.readline):
            name, *listed = line.split("\t")
            jobs = iter(listed)
            await asyncio.gather(*(work(client, name, jobs) for _ in range(CONCURRENCY)))
            print(flush=True)


if __name__ == "__main__":
    asyncio.run(main())
