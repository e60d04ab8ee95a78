"""What the generated methods call: once for `await`, and once for callers that block."""

import asyncio
import os
import weakref
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import suppress
from typing import Any

from ._cluster import DEV_URLS
from ._http import address_of
from ._loop import change, current, run
from ._pages import AsyncPages, Pages, join_pages
from ._session import AroundCall, Session, Settings, checked_id
from ._token import Token
from ._wire import Fields, Route


def _close_later(sessions: dict[asyncio.AbstractEventLoop, Session]) -> None:
    """Closes the connections of a client that was dropped without `close`."""
    for loop, session in sessions.items():
        with suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(lambda session: asyncio.ensure_future(session.close()), session)


class Connections:
    """A client's sessions. They close once the client and its queue of charges are both gone."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self.sessions: dict[asyncio.AbstractEventLoop, Session] = {}
        weakref.finalize(self, _close_later, self.sessions).atexit = False  # type: ignore[misc]

    def session(self) -> Session:
        """Returns the session of the running event loop, because connections cannot move between loops."""
        loop = current()
        if loop not in self.sessions:
            for other in list(self.sessions):
                if other.is_closed():
                    self.sessions.pop(other, None)
            self.sessions.setdefault(loop, Session(self._settings))
        return self.sessions[loop]

    async def answer(self, route: Route, fields: Fields) -> Any:
        return await self.session().call(route, fields, self._settings.around_call)


class Client:
    """The settings and the connections of a client."""

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        *,
        token: str | None = None,
        token_file: str | os.PathLike[str] | None = None,
        ca: str | os.PathLike[str] | None = None,
        allow_plaintext: bool | None = None,
        timeout: float = 30,
        around_call: AroundCall | None = None,
    ) -> None:
        url = os.environ.get("BALLAST_URL", ",".join(DEV_URLS)) if url is None else url
        urls = [one.strip().rstrip("/") for one in (url.split(",") if isinstance(url, str) else url)]
        if not urls or not all(one.startswith(("http://", "https://")) for one in urls):
            raise ValueError(f"Expected the members' HTTP addresses, such as https://bank-1:7431, but got {url!r}.")
        for one in urls:
            address_of(one)  # it raises for a wrong host or port
        if not timeout > 0:
            raise ValueError(f"The timeout must be more than 0 seconds, but is {timeout}.")
        ca = os.environ.get("BALLAST_CA", "") if ca is None else ca
        if ca and not os.path.isfile(ca):
            raise FileNotFoundError(f"The CA certificate {ca} does not exist.")
        self._settings = Settings(urls, Token(token, token_file), os.fspath(ca) or None, timeout, around_call)
        if allow_plaintext is None:
            allow_plaintext = os.environ.get("BALLAST_ALLOW_PLAINTEXT") == "1"
        if allow_plaintext is not True:  # a text such as "false" from a configuration must not allow it
            self._settings.token.refuse_if_exposed(urls)
        self._connections = Connections(self._settings)
        self._sessions = self._connections.sessions

    def _connected(self) -> Connections:
        return self._connections

    async def _close(self) -> None:
        if session := self._sessions.pop(asyncio.get_running_loop(), None):
            await session.close()

    async def _answer(self, route: Route, fields: Fields) -> Any:
        return await self._connected().answer(route, fields)

    async def _result(self, route: Route, fields: Fields) -> Any:
        if route.joins_pages:
            return await join_pages(self._answer, route, fields)
        answer = await self._answer(route, fields)
        return getattr(answer, route.field) if route.field else answer

    async def _parts(self, route: Route, fields: Fields) -> AsyncIterator[Any]:
        async for part in self._connected().session().stream(route, fields):
            yield part


class AsyncCaller(Client):
    _call = Client._result
    _stream = Client._parts

    def _pages(self, route: Route, fields: Fields) -> AsyncPages[Any, Any]:
        return AsyncPages(self._answer, route, fields)


class Caller(Client):
    def _call(self, route: Route, fields: Fields) -> Any:
        id = checked_id(fields.get("id")) if route.has_id else None
        call = self._result(route, fields | {"id": id} if id else fields)
        return change(call, route.answer, id) if id and route.batched else run(call, id, route.changes)

    def _pages(self, route: Route, fields: Fields) -> Pages[Any, Any]:
        return Pages(self._answer, route, fields)

    def _stream(self, route: Route, fields: Fields) -> Iterator[Any]:
        parts = self._parts(route, fields)  # when it is dropped, its event loop closes it

        async def next_part() -> Any:
            return await anext(parts)

        while True:
            yield run(next_part(), inline=False)
