"""Limits the requests that are not batched, such as reads. Each one in flight takes a connection."""

import asyncio

from ._backlog import Backlog
from ._members import Members
from ._request import Reply, Request

MAX_IN_FLIGHT = 32


class Slots:
    def __init__(self, members: Members) -> None:
        self._members = members
        self._backlog = Backlog(MAX_IN_FLIGHT)
        self._in_flight = 0

    async def send(self, request: Request) -> Reply:
        """Makes one try as soon as a slot is free."""
        if self._in_flight < MAX_IN_FLIGHT:
            self._in_flight += 1
        elif shed := await self._wait(request):
            return shed
        try:
            reply = await self._members.send(request)
            self._backlog.note_replies([reply])
            return reply
        finally:
            self._release()

    async def _wait(self, request: Request) -> Reply | None:
        """Returns None once an ending request has passed on its slot."""
        turn: asyncio.Future[Reply | None] = self._backlog.add(request)
        try:
            return await turn
        except asyncio.CancelledError:
            if not turn.cancelled() and turn.result() is None:
                self._release()
            raise

    def _release(self) -> None:
        if waiting := self._backlog.take(1):
            waiting[0].future.set_result(None)
        else:
            self._in_flight -= 1
