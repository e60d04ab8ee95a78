"""Lets one coroutine serve both asyncio and a thread that blocks.

A blocking caller runs the coroutine of its call *inline*: in its own thread, and without an event loop. Code that needs
a loop first awaits `enter_loop`, which moves the rest of the call to the library's thread. So code that can run inline
shares its state between threads, and waits only with the classes here.
"""

import asyncio
import types
from collections import deque
from collections.abc import Generator
from contextlib import suppress
from typing import Any


def is_inline() -> bool:
    return asyncio._get_running_loop() is None


@types.coroutine
def enter_loop(interrupt: BaseException | None = None) -> Generator[Any, None, None]:
    """Continues in an event loop. The blocking caller raises the `interrupt`, such as Ctrl-C, instead of waiting."""
    if is_inline():
        yield interrupt


def resolve(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)


class Latch:
    """An event that any thread may set, once."""

    __slots__ = ("_is_set", "_waiters")

    def __init__(self) -> None:
        self._is_set = False
        self._waiters: list[asyncio.Future[None]] = []

    def set(self) -> None:
        self._is_set = True
        for waiter in self._waiters:
            with suppress(RuntimeError):  # the loop is closed
                waiter.get_loop().call_soon_threadsafe(resolve, waiter)

    async def wait(self) -> None:
        await enter_loop()
        self._waiters.append(waiter := asyncio.get_running_loop().create_future())
        if not self._is_set:
            await waiter


class Lock:
    """A lock for coroutines in any thread, which get it in the order in which they ask."""

    __slots__ = ("_turns",)

    def __init__(self) -> None:
        self._turns: deque[Latch] = deque()

    @property
    def is_locked(self) -> bool:
        return bool(self._turns)

    async def __aenter__(self) -> None:
        self._turns.append(own := Latch())
        try:
            while (first := self._turns[0]) is not own:
                await first.wait()
        except BaseException:
            self._turns.remove(own)
            own.set()
            raise

    async def __aexit__(self, *_: object) -> None:
        self._turns.popleft().set()
