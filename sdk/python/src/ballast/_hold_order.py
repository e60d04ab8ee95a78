"""Keeps a change to a hold behind the call that creates the hold, which has another queue."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import TypeVar

from ._wire import Fields, Route

T = TypeVar("T")


class HoldOrder:
    def __init__(self) -> None:
        self._creations: dict[str, asyncio.Event] = {}

    async def run(self, route: Route, id: str | None, fields: Fields, send: Callable[[], Awaitable[T]]) -> T:
        """A call waits only for earlier calls, whose deadlines come first."""
        created, changed = _holds_of(route, id, fields) if id and route.batched else ([], [])
        earlier = [self._creations[hold] for hold in changed if isinstance(hold, str) and hold in self._creations]
        own = {hold: asyncio.Event() for hold in created if hold not in self._creations}
        self._creations.update(own)
        try:
            for ended in earlier:
                await ended.wait()
            return await send()
        finally:
            for hold in own:
                self._creations.pop(hold).set()


def _holds_of(route: Route, id: str, fields: Fields) -> tuple[list[str], list[object]]:
    """Returns the holds that a call creates, and those that it changes. A malformed group is left to the member."""
    created = [id] if route.name == "create_hold" else []
    changed: list[object] = [fields.get("hold")]
    if route.name == "submit_group" and isinstance(operations := fields.get("operations"), Sequence):
        for position, operation in enumerate(operations, 1):
            if isinstance(operation, Mapping):
                if "hold" in operation:
                    created.append(id if position == 1 else f"{id}/{position}")
                changed += (inner.get("hold") for inner in operation.values() if isinstance(inner, Mapping))
    return created, changed
