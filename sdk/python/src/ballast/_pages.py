"""Iterators over lists that Ballast sends in pages."""

from collections import deque
from collections.abc import Awaitable, Callable
from typing import Generic, TypeVar

from ._loop import run
from ._wire import Fields, Record, Route

Item = TypeVar("Item")
Page = TypeVar("Page", bound=Record)


async def join_pages(call: Callable[[Route, Fields], Awaitable[Record]], route: Route, fields: Fields) -> Record:
    """Returns the entries and refusals of all pages of a search as one answer."""
    fields = fields | {"page_size": fields.get("page_size") or 1000}
    entries: list[Fields] = []
    refusals: list[Fields] = []
    incomplete = False
    while True:
        page = (await call(route, fields)).to_dict()
        entries += page["entries"]
        refusals += page["refusals"]
        incomplete = incomplete or page["incomplete"]
        if not page.get("next_page_token"):
            return route.answer(page | {"entries": entries, "refusals": refusals, "incomplete": incomplete})
        fields["page_token"] = page["next_page_token"]


class _Pages(Generic[Item, Page]):
    page: Page
    """The newest page that was fetched, with the fields that stand beside its items."""

    def __init__(self, call: Callable[[Route, Fields], Awaitable[Page]], route: Route, fields: Fields) -> None:
        self._call, self._route = call, route
        self._next: Fields | None = fields
        self._items: deque[Item] = deque()

    async def _fill(self) -> None:
        while not self._items and self._next is not None:  # a page may be empty, and still not the last
            self.page = await self._call(self._route, self._next)
            self._items.extend(getattr(self.page, self._route.field or ""))
            # The field next_page_token is the page_token of the next request, and so on.
            sent = self.page.to_dict().items()
            position = {name.removeprefix("next_"): value for name, value in sent if name.startswith("next_") and value}
            self._next = self._next | position if position else None


class Pages(_Pages[Item, Page]):
    """Yields the items of all pages. After an error you can iterate again, and it continues where it stopped."""

    def __iter__(self) -> "Pages[Item, Page]":
        return self

    def __next__(self) -> Item:
        if not self._items:
            run(self._fill())
        if not self._items:
            raise StopIteration
        return self._items.popleft()


class AsyncPages(_Pages[Item, Page]):
    """Like Pages, for `async for`."""

    def __aiter__(self) -> "AsyncPages[Item, Page]":
        return self

    async def __anext__(self) -> Item:
        await self._fill()
        if not self._items:
            raise StopAsyncIteration
        return self._items.popleft()
