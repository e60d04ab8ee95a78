"""Keeps a change to a hold behind the call that creates the hold, which has another queue."""

import asyncio
from collections.abc import Awaitable
from typing import TypeVar

T = TypeVar("T")


class HoldOrder:
    def __init__(self) -> None:
        self._creations: dict[str, asyncio.Event] = {}

    async def create(self, hold: str, call: Awaitable[T]) -> T:
        if hold in self._creations:
            return await call
        self._creations[hold] = asyncio.Event()
        try:
            return await call
        finally:
            self._creations.pop(hold).set()

    async def wait_for(self, hold: str) -> None:
        """Waits until the creation of a hold has ended. That call began earlier, so its deadline comes first."""
        if ended := self._creations.get(hold):
            await ended.wait()
