"""The rules of a call: its id, its retries, and what may be said of its outcome. Both clients run this code."""

import asyncio
import os
import random
import re
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import AbstractContextManager, closing
from dataclasses import dataclass, field
from typing import Any

from ._background import log
from ._balancer import MAX_RESENDS
from ._batch import Batcher
from ._cluster import Cluster, scale_in
from ._errors import BallastError, UnavailableError, as_refused_charge, as_remembered, error_of, unknown_outcome
from ._feed import Feed
from ._hold_order import HoldOrder
from ._inline import enter_loop, is_inline
from ._members import Members
from ._request import Reply, Request
from ._slots import Slots
from ._token import Token
from ._unicode import checked_name
from ._wire import Fields, Route, is_fragile, read_duration, with_id_in_query

# If the leader hangs, another member waits up to 3 s for it before it asks the new one.
FIRST_TRY_TIMEOUT = 4.0
FIRST_PAUSE, LONGEST_PAUSE = 0.02, 1.0
# By default, a feed asks for frequent heartbeats, so that silence shows soon. Its caller gets one a second.
HEARTBEAT, CALLERS_HEARTBEAT = "250ms", 1.0
# After calls of several threads have met, the next ones are likely to meet too, and to share a request.
SHARE_FOR = 0.02
MAX_ID_BYTES = 255
_CONTROL = re.compile(r"[\x00-\x1f\x7f]")
# The name of an option that only the library gives: a Delivery.
DELIVERY = "_delivery"
# Another such option: a Binding.
BINDING = "_binding"
# This option makes a new attempt only if all earlier attempts were too early.
RETRY_EARLY = "_retry_early"
# A report may take minutes, and another try would begin it again.
REPORTS = ("{ledger}/report", "{ledger}/revenue")
# Another attempt cannot change these refusals.
PERMANENT = ("invalid", "conflict", "superseded", "too_old")
# Another try would end with these reasons too.
FINAL_REASONS = ("read_too_long", "withdrawn", "cluster_gone")


@dataclass(frozen=True)
class CallInfo:
    """What `around_call` is told about a call."""

    name: str
    """The method, such as "debit" or "get_account"."""
    id: str | None
    """The id of the change, if it has one."""
    account: str | None
    """The account that the call names. Of a transfer, the debited one."""


AroundCall = Callable[[CallInfo], AbstractContextManager[object]]


@dataclass(frozen=True)
class Settings:
    urls: Sequence[str]
    token: Token = field(repr=False)
    ca: str | None
    timeout: float
    around_call: AroundCall | None
    cluster: Cluster = field(default_factory=Cluster)


def new_id() -> str:
    """Returns a UUIDv7. Its time lets Ballast recognise a very late copy of a request."""
    now, rest = f"{time.time_ns() // 1_000_000:012x}", os.urandom(10).hex()
    return f"{now[:8]}-{now[8:]}-7{rest[:3]}-{'89ab'[int(rest[3], 16) % 4]}{rest[4:7]}-{rest[7:19]}"


def checked_id(id: object) -> str:
    if id is None:
        return new_id()
    if not isinstance(id, str):
        raise TypeError(f"An id is text, but got {type(id).__name__}. Pass str(id).")
    # A member would make up an id for an empty one at each try. A header cannot carry the others.
    if not id or id != id.strip(" ") or _CONTROL.search(id):
        raise ValueError(f"The id {id!r} is empty, has a control character, or begins or ends with a space.")
    # A member checks the length too, but a huge id would fail the whole batch.
    if len(checked_name("id", id).encode()) > MAX_ID_BYTES:
        raise ValueError(f"The id {id[:40]!r}... has more than {MAX_ID_BYTES} bytes.")
    return id


class Session:
    """A client's state in one event loop. Blocking callers use the state in the library's loop, also inline."""

    def __init__(self, settings: Settings) -> None:
        self._timeout = settings.timeout
        self._members = Members(settings.urls, settings.cluster, settings.token, settings.ca, settings.timeout)
        self._slots = Slots(self._members)
        self._batcher = Batcher(self._members)
        self._holds = HoldOrder()
        self._shares_until = 0.0
        self._in_loop = 0
        """How many tries the event loop is making."""

    async def close(self) -> None:
        await self._members.close()

    def _request(self, route: Route, fields: Fields, id: str | None = None) -> Request:
        deadline, try_timeout = time.monotonic() + self._timeout, min(FIRST_TRY_TIMEOUT, self._timeout / 4)
        if route.path.endswith(REPORTS):
            try_timeout = self._timeout
        path, body = route.encode(fields)
        if route.method == "GET" and is_fragile(path):
            path = with_id_in_query(path)
        return Request(route.method, path, body, deadline, try_timeout, id, changes=route.changes)

    async def call(self, route: Route, fields: Fields, around_call: AroundCall | None) -> Any:
        """Returns the route's answer, or raises a BallastError. A hook that was stored could keep its client alive."""
        given = fields.pop("id", None) if route.has_id or route.previews else None
        id = checked_id(given) if route.has_id or given is not None else None
        if not around_call:
            return await self._call(route, fields, id)
        account = fields["id"] if route.name == "get_account" else fields.get("account", fields.get("debit_account"))
        with around_call(CallInfo(route.name, id, account)):
            try:
                return await self._call(route, fields, id)
            except BaseException as error:
                failure = error
                raise
        raise failure  # a hook that swallows an error must not make the call look done

    async def _call(self, route: Route, fields: Fields, id: str | None) -> Any:
        retry_refused = (route.batched or route.previews) and fields.pop("retry_refused", False)
        retry_early = fields.pop(RETRY_EARLY, False)
        delivery, binding = fields.pop(DELIVERY, None), fields.pop(BINDING, None)
        hold = fields.get("hold")
        request = self._request(route, fields, id)
        request.delivery, request.binding = delivery, binding
        if route.name == "lease_top_ups":
            # Only its own answer names the leased top-ups, so a lease is not resent early.
            request.resends = MAX_RESENDS
        send = self._send_batched if route.batched else self._send_singly
        earlier, created = self._holds.begin(route, id, fields) if id and route.batched else ([], [])
        try:
            for creation in earlier:
                await creation.wait()
            reply = await self._attempt(request, send, retry_refused, retry_early)
        finally:
            self._holds.end(created)
        if reply.status != 200 and route.name == "create_charge":
            job = f"hold={hold!r}" if hold else f"id={id!r}"
            raise error_of(reply.status, as_refused_charge(reply.body, job, _is_remembered_refusal(reply)), id)
        if reply.status != 200:
            raise error_of(reply.status, as_remembered(reply.body) if _is_remembered_refusal(reply) else reply.body, id)
        for warning in reply.body.get("effect", {}).get("warnings", []):
            log.warning("Account %s: %s", fields.get("account"), warning)
        if route.name in ("create_hold", "create_charge") and request.home and "amount" in reply.body:
            request.home.note_scale(fields["account"], scale_in(reply.body["amount"]))
        return route.answer(reply.body)

    async def _attempt(
        self, request: Request, send: Callable[[Request], Awaitable[Reply]], retry_refused: bool, retry_early: bool
    ) -> Reply:
        reply = await self._retry(request, send)
        while (retry_early or (retry_refused and request.path == "/v1/charges")) and _is_about_time(reply):
            request.attempt = reply.body["attempt"] + 1
            reply = await self._retry(request, send)
        if retry_refused and _is_remembered_refusal(reply):
            # With "next" in place of the number, a late copy of the request would make yet another attempt.
            request.attempt = reply.body["attempt"] + 1
            reply = await self._retry(request, send)
        return reply

    def _send_batched(self, request: Request) -> Awaitable[Reply]:
        return self._send(request, self._batcher.send, may_go_alone=not is_fragile(request.path))

    def _send_singly(self, request: Request) -> Awaitable[Reply]:
        return self._send(request, self._slots.send, may_go_alone=True)

    async def _send(
        self, request: Request, in_loop: Callable[[Request], Awaitable[Reply]], may_go_alone: bool
    ) -> Reply:
        """Makes one try. A blocking caller sends its own request, unless there are others that it could join."""
        if is_inline():
            if self._in_loop:
                self._shares_until = time.monotonic() + SHARE_FOR
            is_alone = not self._in_loop and time.monotonic() >= self._shares_until
            if may_go_alone and is_alone and (reply := await self._members.send_inline(request)):
                return reply
            await enter_loop()
        self._in_loop += 1
        try:
            return await in_loop(request)
        finally:
            self._in_loop -= 1

    async def _retry(self, request: Request, send: Callable[[Request], Awaitable[Reply]]) -> Reply:
        """Tries one member after the other, and returns the reply that settles the request."""
        request.in_doubt, pause, failure = False, FIRST_PAUSE, None
        # A later try would hardly be answered in time, and would only turn "not done" into "unknown".
        last_try = request.deadline - min(self._timeout / 8, LONGEST_PAUSE)
        while (reply := await send(request)).retryable:
            if reply.body.get("reason") in FINAL_REASONS:
                raise _failure(request, reply)
            await enter_loop()
            request.in_doubt |= reply.in_doubt and request.changes
            failure = max(reply, failure or reply, key=_detail)
            request.resends += reply.abandoned
            if reply.abandoned and request.resends == 1:
                continue
            self._members.leave(reply.member)
            if reply.timed_out:
                request.try_timeout *= 2
            jittered = random.uniform(pause / 2, pause)
            if time.monotonic() + jittered >= last_try or self._members.pool.is_closed:
                raise _failure(request, failure)
            await asyncio.sleep(jittered)
            pause = min(2 * pause, LONGEST_PAUSE)
        in_doubt = request.in_doubt or (reply.status != 200 and reply.met_bug and request.changes)
        # Only the ledger's own refusals have an attempt. Other errors, such as that of a token
        # that was revoked meanwhile, say nothing about an earlier try.
        if in_doubt and reply.status != 200 and "attempt" not in reply.body and not _is_wrong_cost(request, reply):
            raise unknown_outcome(error_of(reply.status, reply.body, request.id))
        return reply

    async def stream(self, route: Route, fields: Fields) -> AsyncIterator[Any]:
        """Yields the parts of the feed. If the connection fails, it resumes after the last one at the next member."""
        pace, quiet_until = 0 if "heartbeat" in fields else CALLERS_HEARTBEAT, 0.0
        heartbeat = read_duration(fields.setdefault("heartbeat", HEARTBEAT)).total_seconds()
        with closing(Feed(self._members, heartbeat)) as feed:
            while (reply := await self._retry(self._request(route, fields), feed.connect)).status == 200:
                while reply.status == 200:
                    fields.update(from_now=None, after_sequence=reply.body["sequence"], after_link=reply.body["link"])
                    if reply.body["entries"] or time.monotonic() + heartbeat / 2 >= quiet_until:
                        has_caught_up = reply.body["sequence"] == reply.body["newest_sequence"]
                        quiet_until = time.monotonic() + pace if has_caught_up else 0
                        yield route.answer(reply.body)
                    reply = await feed.receive()
                self._members.leave(reply.member)
                await asyncio.sleep(FIRST_PAUSE)
        raise error_of(reply.status, reply.body, None)


def _failure(request: Request, reply: Reply) -> BallastError:
    error = UnavailableError(reply.body, request.id)
    return unknown_outcome(error) if request.in_doubt else error


def _detail(reply: Reply) -> tuple[bool, bool, bool]:
    """Ranks failures by how much they say: a wrong cluster, a member's own report, a failed connection, no try."""
    return reply.body.get("reason") == "other_cluster", "status" in reply.body, reply.member is not None


def _is_wrong_cost(request: Request, reply: Reply) -> bool:
    """Reports whether a charge's cost is invalid. An account's scale is fixed, so no earlier try was booked either."""
    return request.path == "/v1/charges" and reply.status == 400 and reply.body.get("field") == "amount"


def _is_about_time(reply: Reply) -> bool:
    """Reports whether the time in a charge's id has blocked this attempt, but may not block the next attempt."""
    code = reply.body.get("code")
    is_first_too_old = code == "too_old" and reply.body["attempt"] == 1  # later attempts get the present time
    return is_first_too_old or code == "superseded" or (code == "too_early" and reply.replayed)


def _is_remembered_refusal(reply: Reply) -> bool:
    """Reports whether a reply repeats a refusal that a new attempt could change."""
    return reply.replayed and reply.status != 200 and reply.body["code"] not in PERMANENT
