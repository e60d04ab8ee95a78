"""One connection to the feed."""

import json
import math
import time
from collections import deque

from ._balancer import BalancerWatchdog
from ._http import Exchange
from ._members import Members
from ._request import Reply, Request, no_answer, reply_of_failure, reply_of_stranger
from ._watchdog import Watchdog


class Feed:
    def __init__(self, members: Members, heartbeat: float) -> None:
        self._members, self._heartbeat = members, heartbeat
        self._open: tuple[Exchange, Watchdog | BalancerWatchdog] | None = None

    async def connect(self, request: Request) -> Reply:
        """Replaces the connection, and returns the first part. A member that misses its heartbeats counts as gone."""
        self.close()
        members, home = self._members, self._members.cluster.home
        self._member, self._token = members.current, members.token.header()
        self._lines: deque[bytes] = deque()
        self._rest = b""
        message = members.message(self._member, "GET", request.path, home.header)
        exchange = Exchange(message, request.try_timeout + self._heartbeat, math.inf, is_stream=True)
        # A member without a leader still sends heartbeats, so they must not calm the watchdog of the calls.
        self._open = exchange, (watchdog := members.new_watchdog(self._member))
        members.start(self._member, request, exchange)
        await watchdog.wait(exchange, resends=request.resends)
        if exchange.response.status != 200:
            return members.reply_of(exchange, self._member, home)
        members.note(exchange.response, self._member, home)
        return await self.receive()

    async def receive(self) -> Reply:
        assert self._open
        exchange, watchdog = self._open
        response = exchange.response
        if self._token != self._members.token.header():
            return no_answer("The token was replaced.", self._member)
        while not self._lines:
            if response.chunks:
                *lines, self._rest = b"".join([self._rest, *response.chunks]).split(b"\n")
                response.chunks.clear()
                self._lines.extend(lines)
            elif exchange.error:
                return reply_of_failure(exchange, self._member)
            elif response.is_complete:
                return no_answer(f"{self._member} ended the feed.", self._member)
            else:
                self._members.pool.resume(exchange)
                exchange.begun = time.monotonic()
                await watchdog.wait(exchange, self._heartbeat)
        try:
            return Reply(200, json.loads(self._lines.popleft()), member=self._member)
        except ValueError:
            return reply_of_stranger(response, self._member)

    def close(self) -> None:
        if self._open:
            exchange, watchdog = self._open
            watchdog.disarm()
            exchange.end()
