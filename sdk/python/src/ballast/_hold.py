"""A hold for the length of a `with` block."""

from __future__ import annotations

import asyncio
import logging
import re
from collections.abc import Awaitable, Callable
from types import EllipsisType
from typing import TYPE_CHECKING

from ._errors import BallastError, RefusedError, UnknownOutcomeError
from ._loop import run
from ._methods import CAPTURE_HOLD, CREATE_HOLD, EXTEND_HOLD, VOID_HOLD
from ._session import checked_id
from ._wire import Amount, Fields, Route, read_duration, to_text
from .params import CaptureHoldOptions
from .types import Applied

if TYPE_CHECKING:
    from typing_extensions import Unpack

log = logging.getLogger("ballast")

_voiding: set[asyncio.Task[None]] = set()  # the event loop does not keep tasks alive


class AsyncHold:
    """Money that is held while an `async with` block runs."""

    id: str
    """The hold's id."""

    def __init__(self, call: Callable[[Route, Fields], Awaitable[Applied]], fields: Fields) -> None:
        if fields.get("in_parts"):
            raise ValueError("A block captures its hold once. For several captures, use create_hold and capture_hold.")
        self.id = checked_id(fields.get("id"))
        self._timeout = read_duration(fields.get("timeout") or "1m")
        self._call, self._fields = call, fields | {"id": self.id, "timeout": self._timeout}
        self._ended = False
        self._unknown_capture: str | None = None  # its id

    async def __aenter__(self) -> AsyncHold:
        if (await self._call(CREATE_HOLD, dict(self._fields))).replayed:
            await self._extend()  # if the hold has ended since its first answer, fail before the work is done
        self._extender = asyncio.create_task(self._keep_extending())
        return self

    async def __aexit__(self, *_: object) -> None:
        self._extender.cancel()
        # A void could overtake a capture whose outcome is unknown, and the work would be free.
        if not self._ended and not self._unknown_capture:
            task = asyncio.create_task(self._void_or_let_expire())
            _voiding.add(task)
            task.add_done_callback(_voiding.discard)
            await asyncio.shield(task)  # web frameworks cancel a request's task again and again

    async def capture(self, amount: Amount | EllipsisType = ..., /, **options: Unpack[CaptureHoldOptions]) -> Applied:
        """Debits the amount, or all that is held, and releases the rest. An amount of zero voids the hold.

        After an UnknownOutcomeError you can call it again with the same arguments. It reuses the id.
        """
        fields: Fields = {**options, "hold": self.id}
        if amount is not ...:
            fields["amount"] = amount
        if "amount" in fields and re.fullmatch(r"0+(\.0*)?", to_text(fields["amount"])):
            return await self.void()
        id = fields["id"] = checked_id(options.get("id", self._unknown_capture))
        try:
            return await self._end(CAPTURE_HOLD, fields)
        except (UnknownOutcomeError, asyncio.CancelledError):
            self._unknown_capture = id
            raise

    async def void(self) -> Applied:
        """Releases the money. The end of the block does that too, unless the hold was captured."""
        return await self._end(VOID_HOLD, {"hold": self.id})

    async def _end(self, route: Route, fields: Fields) -> Applied:
        applied = await self._call(route, fields)
        self._ended = True
        self._extender.cancel()
        return applied

    async def _extend(self) -> None:
        await self._call(EXTEND_HOLD, {"hold": self.id, "timeout": self._timeout})

    async def _keep_extending(self) -> None:
        while True:
            await asyncio.sleep(self._timeout.total_seconds() / 3)
            try:
                await self._extend()
            except RefusedError:
                return  # the hold has ended, and a capture will say how
            except BallastError as error:
                log.warning("The hold %s could not be extended, and may expire: %s", self.id, error)

    async def _void_or_let_expire(self) -> None:
        try:
            await self.void()
        except RefusedError:
            pass  # it has ended already
        except BallastError as error:
            log.warning("The hold %s could not be voided, and will expire: %s", self.id, error)


class Hold:
    """Money that is held while a `with` block runs."""

    def __init__(self, hold: AsyncHold) -> None:
        self._hold = hold
        self.id = hold.id
        """The hold's id."""

    def __enter__(self) -> Hold:
        run(self._hold.__aenter__())
        return self

    def __exit__(self, *_: object) -> None:
        run(self._hold.__aexit__())

    def capture(self, amount: Amount | EllipsisType = ..., /, **options: Unpack[CaptureHoldOptions]) -> Applied:
        """Debits the amount, or all that is held, and releases the rest. See AsyncHold.capture."""
        return run(self._hold.capture(amount, **options))

    def void(self) -> Applied:
        """Releases the money. The end of the block does that too, unless the hold was captured."""
        return run(self._hold.void())
