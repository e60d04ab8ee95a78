"""Keeps a change to a hold behind the call that creates the hold, which has another queue."""

from collections.abc import Iterable, Mapping, Sequence

from ._inline import Latch
from ._wire import Fields, Route


class HoldOrder:
    """Any thread may use it. A call waits only for earlier calls, whose deadlines come first."""

    def __init__(self) -> None:
        self._creations: dict[str, Latch] = {}

    def begin(self, route: Route, id: str, fields: Fields) -> tuple[list[Latch], list[str]]:
        """Returns what a change must wait for, and the holds that it must pass to `end`."""
        created, changed = _holds_of(route, id, fields)
        earlier = [latch for hold in changed if isinstance(hold, str) and (latch := self._creations.get(hold))]
        return earlier, [hold for hold in created if self._creations.setdefault(hold, own := Latch()) is own]

    def end(self, holds: Iterable[str]) -> None:
        for hold in holds:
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
