"""Measures debits from one Python process: this library beside redis-py with an equivalent script.

It starts three members of Ballast, and Redis with two replicas. Both have a debit on two disks before they answer.
It needs ballast, ballastd and redis-server on PATH, and the packages redis and hiredis.
"""

import argparse
import asyncio
import random
import socket
import statistics
import subprocess
import tempfile
import time
import uuid
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from typing import Any

import redis
import redis.asyncio

import ballast
from ballast.testing import Cluster

ACCOUNTS = [f"customer-{n}" for n in range(1000)]
CENTS = 100_000_000  # of each account

# Like Ballast, it keeps a floor, and gives a retry the first answer for seven days.
SCRIPT = """
local known = redis.call('GET', KEYS[1])
if known then return tonumber(known) end
local left = -1
if tonumber(redis.call('GET', KEYS[2])) >= tonumber(ARGV[1]) then left = redis.call('DECRBY', KEYS[2], ARGV[1]) end
redis.call('SET', KEYS[1], left, 'EX', 604800)
return left
"""


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


@contextmanager
def start_redis() -> Iterator[int]:
    """Yields the master's port, once both replicas follow it."""
    ports = [free_port() for _ in range(3)]
    with ExitStack() as stack:
        for port in ports:
            command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", ""]
            command += ["--dir", stack.enter_context(tempfile.TemporaryDirectory())]
            command += ["--appendonly", "yes", "--appendfsync", "always", "--repl-diskless-sync-delay", "0"]
            command += ["--replicaof", "127.0.0.1", str(ports[0])] if port != ports[0] else []
            stack.callback(stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL)).kill)
        for _ in range(300):
            time.sleep(0.1)
            if str(redis.Redis("127.0.0.1", ports[0]).info("replication")).count("'online'") == 2:
                break
        else:
            raise TimeoutError("The replicas of Redis did not connect.")
        yield ports[0]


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

    with Cluster(clock=None, nodes=3) as cluster, start_redis() as port:
        ours, ours_async = cluster.client, ballast.AsyncBallast(cluster.url)
        theirs: Any = redis.Redis("127.0.0.1", port, max_connections=callers)
        theirs_async = redis.asyncio.Redis(host="127.0.0.1", port=port, max_connections=callers)
        ours.create_ledger("usd", "USD", 2)
        ours.submit_group([{"create_account": {"account": name, "ledger": "usd"}} for name in ACCOUNTS])
        ours.submit_group([{"credit": {"account": name, "amount": str(CENTS // 100)}} for name in ACCOUNTS])
        theirs.mset(dict.fromkeys(ACCOUNTS, CENTS))
        sha = theirs.script_load(SCRIPT)

        async def their_debit() -> None:
            check(await redis_debit(theirs_async, sha).execute())

        def our_debit(client: Any) -> Callable[[], Any]:
            return lambda: client.debit(random.choice(ACCOUNTS), "0.01")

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
            "ballast": sum(account.posted_units for account in ours.list_accounts(ledger="usd")),
            "redis-py": sum(map(int, theirs.mget(ACCOUNTS))),
        }
        for store, cents in left.items():
            if len(ACCOUNTS) * CENTS - cents != sum(n for name, n in made.items() if name.startswith(store)):
                raise RuntimeError(f"The balances of {store} do not match the debits that were counted.")


if __name__ == "__main__":
    main()
