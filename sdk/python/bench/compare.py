"""Measures debits from one Python process: this library beside redis-py with an equivalent script.

Run it with `ballastbench script`, which starts both stores. It needs the packages redis and hiredis.
"""

import argparse
import asyncio
import os
import random
import statistics
import time
import uuid
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import redis
import redis.asyncio

import ballast

ACCOUNTS = [f"customer-{n}" for n in range(1000)]
UNITS = 100_000_000  # of each account

# Like Ballast, it keeps a floor, and gives a retry the first answer for seven days.
SCRIPT = """
local known = redis.call('GET', KEYS[1])
if known then return tonumber(known) end
local left = -1
if tonumber(redis.call('GET', KEYS[2])) >= tonumber(ARGV[1]) then left = redis.call('DECRBY', KEYS[2], ARGV[1]) end
redis.call('SET', KEYS[1], left, 'EX', 604800)
return left
"""


def redis_debit(client: Any, sha: str) -> Any:
    """Returns the pipeline of one debit. WAIT counts the writes of its own connection, so it goes with the script."""
    pipeline = client.pipeline(transaction=False)
    return pipeline.evalsha(sha, 2, f"id:{uuid.uuid4()}", random.choice(ACCOUNTS), 1).wait(1, 10_000)


def check(answers: list[int]) -> None:
    if answers[0] < 0 or answers[1] < 1:
        raise RuntimeError(f"Redis refused a debit, or no replica has it: {answers}")


def in_tasks(
    runner: asyncio.AbstractEventLoop, debit: Callable[[], Awaitable[object]], callers: int, end: float
) -> Any:
    async def caller() -> list[float]:
        latencies = []
        while (start := time.perf_counter()) < end:
            await debit()
            latencies.append(time.perf_counter() - start)
        return latencies

    return runner.run_until_complete(asyncio.gather(*(runner.create_task(caller()) for _ in range(callers))))


def in_threads(debit: Callable[[], object], callers: int, end: float) -> Any:
    def caller(_: int) -> list[float]:
        latencies = []
        while (start := time.perf_counter()) < end:
            debit()
            latencies.append(time.perf_counter() - start)
        return latencies

    with ThreadPoolExecutor(callers) as threads:
        return list(threads.map(caller, range(callers)))


def measure(contenders: dict[str, Callable[[float], Any]], rounds: int, seconds: float) -> dict[str, int]:
    """Prints the medians of alternating rounds, after one to warm up. It returns how many debits each has made."""
    figures: dict[str, list[tuple[float, ...]]] = {name: [] for name in contenders}
    made = dict.fromkeys(contenders, 0)
    for length in [1] + [seconds] * rounds:
        for name, run in contenders.items():
            start, cpu = time.perf_counter(), time.process_time()
            latencies = [latency for caller in run(start + length) for latency in caller]
            rate, cpu = len(latencies) / (time.perf_counter() - start), (time.process_time() - cpu) / len(latencies)
            percentiles = statistics.quantiles(latencies, n=100)
            figures[name].append((rate, percentiles[49] * 1e3, percentiles[98] * 1e3, cpu * 1e6))
            made[name] += len(latencies)
    print(f"{'':20}{'debits/s':>10}{'p50 ms':>9}{'p99 ms':>9}{'client CPU µs':>15}  range of debits/s")
    for name, rows in figures.items():
        rate, p50, p99, cpu = map(statistics.median, zip(*rows[1:], strict=True))
        rates = [row[0] for row in rows[1:]]
        print(f"{name:20}{rate:10,.0f}{p50:9.1f}{p99:9.1f}{cpu:15.0f}  {min(rates):,.0f} to {max(rates):,.0f}")
    return made


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--callers", type=int, default=256)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=3)
    flags = parser.parse_args()
    callers, runner = flags.callers, asyncio.new_event_loop()
    if "REDIS_CA" not in os.environ:
        parser.error("start this program with ballastbench script")
    url = os.environ["REDIS_URL"]
    options: dict[str, Any] = {"ssl_ca_certs": os.environ["REDIS_CA"], "max_connections": callers}
    os.environ["SSL_CERT_FILE"] = os.devnull  # or redis-py would load the system's authorities for each connection

    with ballast.Ballast() as ours:
        ours_async = ballast.AsyncBallast()
        theirs: Any = redis.Redis.from_url(url, **options)
        theirs_async = redis.asyncio.Redis.from_url(url, **options)
        ours.submit_group([{"create_account": {"account": name, "ledger": "bench"}} for name in ACCOUNTS])
        ours.submit_group([{"credit": {"account": name, "amount": str(UNITS // 1_000_000)}} for name in ACCOUNTS])
        theirs.mset(dict.fromkeys(ACCOUNTS, UNITS))
        sha = theirs.script_load(SCRIPT)

        async def their_debit() -> None:
            check(await redis_debit(theirs_async, sha).execute())

        def our_debit(client: Any) -> Callable[[], Any]:
            return lambda: client.debit(random.choice(ACCOUNTS), "0.000001")

        print(f"{callers} callers; redis-py {redis.__version__}, hiredis: {redis.utils.HIREDIS_AVAILABLE}")
        contenders: dict[str, Callable[[float], Any]] = {
            "ballast, asyncio": lambda end: in_tasks(runner, our_debit(ours_async), callers, end),
            "redis-py, asyncio": lambda end: in_tasks(runner, their_debit, callers, end),
            "ballast, threads": lambda end: in_threads(our_debit(ours), callers, end),
            "redis-py, threads": lambda end: in_threads(
                lambda: check(redis_debit(theirs, sha).execute()), callers, end
            ),
        }
        made = measure(contenders, flags.rounds, flags.seconds)
        runner.run_until_complete(ours_async.close())
        runner.run_until_complete(theirs_async.aclose())

        left = {
            "ballast": sum(account.posted_units for account in ours.list_accounts(ledger="bench")),
            "redis-py": sum(map(int, theirs.mget(ACCOUNTS))),
        }
        for store, units in left.items():
            if len(ACCOUNTS) * UNITS - units != sum(n for name, n in made.items() if name.startswith(store)):
                raise RuntimeError(f"The balances of {store} do not match the debits that were counted.")


if __name__ == "__main__":
    main()
