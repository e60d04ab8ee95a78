"""A hold for the length of a `with` block."""

from __future__ import annotations

import asyncio
import logging
import os
import re
import sys
from collections.abc import Awaitable, Callable
from types import EllipsisType
from typing import TYPE_CHECKING

from ._errors import BallastError, RefusedError, UnknownOutcomeError
from ._loop import run
from ._methods import CAPTURE_HOLD, CREATE_HOLD, EXTEND_HOLD, VOID_HOLD
from ._session import _unknown, checked_id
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
        self._timeout = read_duration("1m" if fields.get("timeout") is None else fields["timeout"])
        if self._timeout.total_seconds() <= 0:
            raise ValueError(f"The hold's timeout must be more than 0, but is {fields['timeout']}.")
        self._call, self._fields = call, fields | {"id": self.id, "timeout": self._timeout}
        self._ended = False
        self._left = False  # the block has ended, whether or not __aexit__ was called
        self._ending = asyncio.Lock()  # captures and voids run one after the other, even in tasks of their own
        self._unknown_capture: str | None = None  # its id

    async def __aenter__(self) -> AsyncHold:
        if (await self._call(CREATE_HOLD, dict(self._fields))).replayed:
            await self._extend()  # if the hold has ended since its first answer, fail before the work is done
        self._extender = asyncio.create_task(self._keep_extending())
        return self

    async def __aexit__(self, *_: object) -> None:
        self._extender.cancel()
        if not self._ended:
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
        async with self._ending:
            id = fields["id"] = self._unknown_capture or checked_id(options.get("id"))
            try:
                return await self._end(CAPTURE_HOLD, fields)
            except (UnknownOutcomeError, asyncio.CancelledError):
                self._unknown_capture = id
                raise
            except BallastError as error:
                is_recorded = isinstance(error, RefusedError) and error.attempt is not None
                if self._unknown_capture and not is_recorded:  # the error speaks only of this call
                    raise _unknown(error) from error
                if error.code != "conflict":
                    self._unknown_capture = None
                raise

    async def void(self) -> Applied:
        """Releases the money. The end of the block does that too, unless the hold was captured."""
        async with self._ending:
            return await self._end(VOID_HOLD, {"hold": self.id})

    async def _end(self, route: Route, fields: Fields) -> Applied:
        applied = await self._call(route, fields)
        self._ended = True
        self._extender.cancel()
        return applied

    async def _extend(self) -> None:
        await self._call(EXTEND_HOLD, {"hold": self.id, "timeout": self._timeout})

    async def _keep_extending(self) -> None:
        running: set[asyncio.Task[None]] = set()  # an extension that hangs must not delay the next
        try:
            while True:
                await asyncio.sleep(self._timeout.total_seconds() / 3)
                if self._left:
                    return await self._void_or_let_expire()
                running.add(task := asyncio.create_task(self._extend_or_warn()))
                task.add_done_callback(running.discard)
        finally:
            for task in running:
                task.cancel()

    async def _extend_or_warn(self) -> None:
        try:
            await self._extend()
        except RefusedError:
            self._extender.cancel()  # the hold has ended, and a capture will say how
        except BallastError as error:
            log.warning("The hold %s could not be extended, and may expire: %s", self.id, error)

    async def _void_or_let_expire(self) -> None:
        try:
            async with self._ending:
                # A void could overtake a capture whose outcome is unknown, and the work would be free.
                if not self._ended and not self._unknown_capture:
                    await self._end(VOID_HOLD, {"hold": self.id})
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
        self._process = os.getpid()
        return self

    def __exit__(self, *_: object) -> None:
        self._hold._left = True
        # A forked child leaves the hold to its parent. While Python shuts down, the hold can only expire.
        if not sys.is_finalizing() and os.getpid() == self._process:
            run(self._hold.__aexit__())

    def __del__(self) -> None:
        # Ctrl-C or a signal can interrupt __enter__ or __exit__. The hold must not then be extended for ever.
        self._hold._left = True

    def capture(self, amount: Amount | EllipsisType = ..., /, **options: Unpack[CaptureHoldOptions]) -> Applied:
        """Debits the amount, or all that is held, and releases the rest. See AsyncHold.capture."""
        return run(self._hold.capture(amount, **options))

    def void(self) -> Applied:
        """Releases the money. The end of the block does that too, unless the hold was captured."""
        return run(self._hold.void())
