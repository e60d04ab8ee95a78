"""One connection to the feed."""

import json
from collections.abc import AsyncIterator, Awaitable

import httpx

from ._balancer import BalancerWatchdog
from ._members import Members, Reply, Request, connect_timeout, no_answer, reply_of_error, reply_of_response
from ._watchdog import Watchdog


class Feed:
    def __init__(self, members: Members, heartbeat: float) -> None:
        self._members, self._heartbeat = members, heartbeat
        self._response: httpx.Response | None = None
        self._watchdog: Watchdog | BalancerWatchdog | None = None

    async def connect(self, request: Request) -> Reply:
        """Replaces the connection, and returns the first part. A member that misses its heartbeats counts as gone."""
        await self.aclose()
        self._member, self._headers = self._members.current, self._members.token.headers()
        # A member without a leader still sends heartbeats, so they must not calm the watchdog of the calls.
        self._watchdog = self._members.new_watchdog(self._member)
        return await self._watched(self._begin(request), heartbeat=0, resends=request.resends)

    async def receive(self) -> Reply:
        if self._headers != self._members.token.headers():
            return no_answer("The token was replaced.", self._member)
        return await self._watched(self._next_part(), self._heartbeat)

    async def aclose(self) -> None:
        if self._watchdog:
            self._watchdog.disarm()
        if self._response:
            await self._response.aclose()

    async def _watched(self, reply: Awaitable[Reply], heartbeat: float, resends: int = 0) -> Reply:
        assert self._watchdog
        try:
            return await self._watchdog.wait(reply, heartbeat, resends=resends)
        except Exception as error:
            return reply_of_error(error, self._member)

    async def _begin(self, request: Request) -> Reply:
        http, read = self._members.http, request.try_timeout + self._heartbeat
        timeout = httpx.Timeout(request.try_timeout, connect=connect_timeout(request, self._member), read=read)
        sent = http.build_request("GET", self._member + request.path, headers=self._headers, timeout=timeout)
        self._response = await http.send(sent, stream=True)
        self._members.fallbacks.note(self._member, self._response)
        if self._response.status_code != 200:
            await self._response.aread()
            return reply_of_response(self._response, self._member)
        self._lines = _lines(self._response)
        return await self._next_part()

    async def _next_part(self) -> Reply:
        if (line := await anext(self._lines, None)) is None:
            return no_answer(f"{self._member} ended the feed.", self._member)
        return Reply(200, json.loads(line), member=self._member)


async def _lines(response: httpx.Response) -> AsyncIterator[bytes]:
    # httpx's aiter_lines also splits at Unicode's line breaks, and returns a line that was cut off.
    rest = b""
    async for chunk in response.aiter_bytes():
        *lines, rest = (rest + chunk).split(b"\n")
        for line in lines:
            yield line
