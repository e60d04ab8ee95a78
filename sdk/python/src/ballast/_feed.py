"""One connection to the feed."""

import json
from collections.abc import AsyncIterator

import httpx

from ._members import Members, Reply, Request, no_answer, reply_of_error, reply_of_response


class Feed:
    def __init__(self, members: Members, heartbeat: float) -> None:
        self._members, self._heartbeat = members, heartbeat
        self._response: httpx.Response | None = None

    async def connect(self, request: Request) -> Reply:
        """Replaces the connection, and returns the first part. A member that misses its heartbeats counts as gone."""
        await self.aclose()
        http, self._member = self._members.http, self._members.current
        timeout = httpx.Timeout(request.try_timeout, read=request.try_timeout + self._heartbeat)
        self._headers = self._members.token.headers()
        try:
            sent = http.build_request("GET", self._member + request.path, headers=self._headers, timeout=timeout)
            self._response = await http.send(sent, stream=True)
            if self._response.status_code != 200:
                await self._response.aread()
                return reply_of_response(self._response, self._member)
        except Exception as error:
            return reply_of_error(error, self._member)
        self._lines = _lines(self._response)
        return await self.receive()

    async def receive(self) -> Reply:
        if self._headers != self._members.token.headers():
            return no_answer("The token was replaced.", self._member)
        try:
            return Reply(200, json.loads(await anext(self._lines)), member=self._member)
        except StopAsyncIteration:
            return no_answer(f"{self._member} ended the feed.", self._member)
        except Exception as error:
            return reply_of_error(error, self._member)

    async def aclose(self) -> None:
        if self._response:
            await self._response.aclose()


async def _lines(response: httpx.Response) -> AsyncIterator[bytes]:
    # httpx's aiter_lines also splits at Unicode's line breaks, and returns a line that was cut off.
    rest = b""
    async for chunk in response.aiter_bytes():
        *lines, rest = (rest + chunk).split(b"\n")
        for line in lines:
            yield line
