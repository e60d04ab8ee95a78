"""Makes the calls of `ballastbench overload`, with asyncio or threads. libraries.go describes the input and output."""

import asyncio
import os
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import ballast

style, account, milliseconds, *urls = sys.argv[1:]
timeout = int(milliseconds) / 1000
AMOUNT = "0.000001"


def answer(line: str) -> None:
    os.write(sys.stdout.fileno(), f"{line}\n".encode())


@contextmanager
def answering(number: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        answer(f"{number} {type(error).__name__}")
    else:
        answer(number)


def with_threads() -> None:
    def debit(number: str) -> None:
        with answering(number):
            client.debit(account, AMOUNT)

    # The pool has no limit in effect, so that calls wait in the library.
    with ballast.Ballast(url=urls, timeout=timeout) as client, ThreadPoolExecutor(100_000) as threads:
        answer("ready")
        for line in sys.stdin:
            threads.submit(debit, line.strip())


async def with_asyncio() -> None:
    async def debit(number: str) -> None:
        with answering(number):
            await client.debit(account, AMOUNT)

    lines = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    async with ballast.AsyncBallast(url=urls, timeout=timeout) as client, asyncio.TaskGroup() as tasks:
        answer("ready")
        async for line in lines:
            tasks.create_task(debit(line.decode().strip()))


if style == "threads":
    with_threads()
else:
    asyncio.run(with_asyncio())
