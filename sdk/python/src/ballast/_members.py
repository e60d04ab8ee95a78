"""Sends one request to one member, and says what its answer, or the lack of one, means."""

import asyncio
import json
import logging
import re
import time
from collections.abc import AsyncIterator, Callable, Coroutine, Sequence
from dataclasses import dataclass
from typing import Any

import anyio
import httpx

from ._balancer import BalancerWatchdog
from ._fallbacks import Fallbacks, is_checking
from ._pools import Pools
from ._token import Token
from ._watchdog import LEAST_PATIENCE, Peers, SilenceError, Watchdog
from ._wire import Fields

# If the first name server is silent, the system asks the next one after 5 s.
LOOKUP_SECONDS = 6.0
# A member answers every request within 10 s.
PROBE_TIMEOUT = 12.0
_NUMERIC_HOST = re.compile(r"https?://([\d.]+|\[.*\])(:|/|$)")
OUR_STATUSES = (400, 401, 403, 404, 405, 409, 410, 413, 422, 429, 500, 501, 503, 504)
_SELECTING_PATH = re.compile(r"/v1/(accounts|ledgers/[^/]+/(report|revenue))$")
_LABEL_IN_QUERY = re.compile(r"([?&](?:label|search)=)[^&]*")


def _hide_labels(record: logging.LogRecord) -> bool:
    """Keeps the values of labels out of the URLs that httpx logs, because a value must be erasable."""
    if isinstance(record.args, tuple):
        record.args = tuple(
            _LABEL_IN_QUERY.sub(r"\1...", str(a)) if isinstance(a, httpx.URL) and _SELECTING_PATH.search(a.path) else a
            for a in record.args
        )
    return True


logging.getLogger("httpx").addFilter(_hide_labels)
logging.getLogger("httpx").addFilter(lambda _: not is_checking.get())  # an idle client must not fill the log


class Delivery:
    """Follows the tries of a change, even after its call was cancelled."""

    def __init__(self) -> None:
        self._may_have_effect = False
        self._try_ended: asyncio.Event | None = None

    def begin_try(self) -> None:
        self._try_ended = asyncio.Event()

    def end_try(self, reply: "Reply") -> None:
        self._may_have_effect |= reply.status == 200 or reply.in_doubt
        if self._try_ended:
            self._try_ended.set()

    async def may_have_effect(self) -> bool:
        """Waits for a try that is under way, because that try may still fail to connect."""
        if self._try_ended and not self._may_have_effect:
            await self._try_ended.wait()
        return self._may_have_effect


@dataclass(slots=True)
class Request:
    """A call's request, which is the same at every try."""

    method: str
    path: str
    body: bytes
    deadline: float
    """When the call ends, by time.monotonic."""
    try_timeout: float
    id: str | None = None
    attempt: int = 1
    changes: bool = True
    """False for a read or a preview, which never has an unknown outcome."""
    delivery: Delivery | None = None
    resends: int = 0
    """How many tries were abandoned."""


@dataclass(slots=True)
class Reply:
    """The end of one try. A failed connection counts as 503, and a missing answer as 504."""

    status: int
    body: Fields
    replayed: bool = False
    member: str | None = None
    timed_out: bool = False
    abandoned: bool = False
    """The library has ended the try, because another member can serve."""

    @property
    def met_bug(self) -> bool:
        """Reports whether the request has met a bug, which another member has too."""
        return self.body.get("reason") == "panic"

    @property
    def retryable(self) -> bool:
        return self.status == 429 or (self.status >= 500 and self.status != 501 and not self.met_bug)

    @property
    def in_doubt(self) -> bool:
        """Reports whether the request may have taken effect, or may yet."""
        return self.retryable and self.status not in (429, 503)


def not_sent(detail: str, member: str | None = None) -> Reply:
    return Reply(503, {"code": "unavailable", "detail": detail}, member=member)


def no_answer(detail: str, member: str | None) -> Reply:
    return Reply(504, {"code": "no_answer", "detail": detail}, member=member)


def reply_of_error(error: Exception, member: str, sent: bool = True) -> Reply:
    reason = str(error) or type(error).__name__
    if isinstance(error, httpx.ConnectError | httpx.ConnectTimeout) or (isinstance(error, SilenceError) and not sent):
        reply = not_sent(f"Could not connect to {member}: {reason}.", member)
    else:
        reply = no_answer(f"{member} did not answer: {reason}.", member)
    reply.timed_out = isinstance(error, httpx.TimeoutException)
    reply.abandoned = isinstance(error, SilenceError)
    return reply


def reply_of_response(response: httpx.Response, member: str) -> Reply:
    """Trusts only Ballast's own answers. A proxy may send 503 after it has passed the request on."""
    try:
        body = json.loads(response.content)
    except ValueError:
        body = None
    status = response.status_code
    if not isinstance(body, dict) or not (status == 200 or _is_our_problem(response, body)):
        return no_answer(f"{member} sent an answer that is not Ballast's: {status} {response.text[:100]!r}.", member)
    return Reply(status, body, "Idempotent-Replayed" in response.headers, member)


def _is_our_problem(response: httpx.Response, body: Fields) -> bool:
    is_problem = response.headers.get("Content-Type", "").startswith("application/problem+json")
    has_our_form = is_problem and response.status_code in OUR_STATUSES and {"code", "detail"} <= body.keys()
    return has_our_form and (response.status_code != 503 or body["code"] == "unavailable")


def connect_timeout(request: Request, member: str) -> float:
    """Leaves time to look up a name, because the next try would begin the lookup again."""
    lookup = 0 if _NUMERIC_HOST.match(member) else LOOKUP_SECONDS
    return min(request.try_timeout + lookup, request.deadline - time.monotonic())


async def _cancellable(read: Coroutine[Any, Any, httpx.Response]) -> httpx.Response:
    """Runs a read in its own task, because httpx can swallow a cancellation that comes while it connects."""
    task = asyncio.create_task(read)
    task.add_done_callback(lambda _: task.cancelled() or task.exception())  # the caller may have gone
    try:
        await asyncio.wait([task])
    finally:
        task.cancel()
    return task.result()


class Members:
    """The connections to a cluster. All requests go to one member, until it fails or falls silent."""

    def __init__(self, urls: Sequence[str], learned: list[str], token: Token, ca: str | None, timeout: float) -> None:
        self._urls, self._index = urls, 0
        self._peers = Peers(urls, learned, self._probe, self._replace, min(LEAST_PATIENCE, timeout / 8))
        self._watchdogs: dict[tuple[str, bool], Watchdog | BalancerWatchdog] = {}
        self.fallbacks = Fallbacks(self._peers)
        headers = {"Content-Type": "application/json", "User-Agent": "ballast-python"} | self.fallbacks.headers
        self.token = token
        self._pools = Pools(headers, ca, self._peers.start)
        self.http = self._pools.first

    @property
    def current(self) -> str:
        return self.fallbacks.in_use or self._urls[self._index]

    @property
    def _has_choice(self) -> bool:
        return len(self._urls) + len(self._peers.learned) > 1

    def _watchdog(self, member: str) -> Watchdog | BalancerWatchdog:
        """Returns the watchdog that a member's calls share. Its kind changes when the client learns a second URL."""
        key = member, self._has_choice
        return self._watchdogs.get(key) or self._watchdogs.setdefault(key, self.new_watchdog(member))

    def new_watchdog(self, member: str) -> Watchdog | BalancerWatchdog:
        if self._has_choice:
            return Watchdog(member, self._peers)
        return BalancerWatchdog(self._count_silent, self._peers)

    def leave(self, member: str | None) -> None:
        """Moves on to the next member, unless another call has done so."""
        if member == self.current and not self.http.is_closed:
            self._index = (self._index + 1) % len(self._urls)
            self.fallbacks.search(member)

    def _replace(self, silent: str, substitute: str) -> None:
        if substitute not in self._urls:
            if self.fallbacks.in_use in (None, silent):
                self.fallbacks.use(substitute)
        elif silent == self.current:
            self._index = self._urls.index(substitute)
            self.fallbacks.use(None)

    async def _probe(self, member: str, is_watched: bool) -> bool:
        """Reads the clock, which every role may do.

        A busy member answers 429. It keeps its calls, because it is not silent, but it takes over no others.
        """
        try:
            status = reply_of_response(await self._read_clock(member, {}), member).status
        except Exception:
            return False
        return status == 200 or (is_watched and status == 429)

    async def _count_silent(self) -> int | None:
        """Returns how many members are silent, or None if the probe has failed."""
        try:
            response = await self._read_clock(self.current, {b"Ballast-Probe": b"1"})
            return int(response.headers.get("Ballast-Silent-Members", 0)) if response.status_code == 200 else None
        except Exception:
            return None

    async def _read_clock(self, member: str, headers: dict[bytes, bytes]) -> httpx.Response:
        with anyio.fail_after(PROBE_TIMEOUT):
            response = await self.http.get(member + "/v1/clock", headers=self.token.headers() | headers, timeout=None)
        self.fallbacks.note(member, response)
        return response

    async def close(self) -> None:
        self.fallbacks.stop()
        for watchdog in self._watchdogs.values():
            watchdog.disarm()
        for task in self._peers.tasks:
            task.cancel()
        await self._pools.close()

    async def send(self, request: Request, on_overtaken: Callable[[], None] | None = None) -> Reply:
        headers = self.token.headers()
        if request.id is not None:
            headers[b"Idempotency-Key"] = request.id.encode()
        if request.attempt > 1:
            headers[b"Idempotency-Attempt"] = b"%d" % request.attempt
        if request.body:
            headers[b"Content-Length"] = b"%d" % len(request.body)
        sent = False

        async def body() -> AsyncIterator[bytes]:
            """A change has no effect without its body, which httpx takes only once it has connected."""
            nonlocal sent
            sent = True
            yield request.body

        member, timeout = self.current, min(request.try_timeout, request.deadline - time.monotonic())
        if timeout <= 0 or self.http.is_closed:
            return not_sent("The request was not sent.")
        try:
            # httpx limits each read, so an answer that trickles would never time out.
            with anyio.fail_after(request.deadline - time.monotonic() + 1), self._pools.borrow() as http:
                answer = http.request(
                    request.method,
                    member + request.path,
                    content=body() if request.body else None,
                    headers=headers,
                    timeout=httpx.Timeout(timeout, connect=connect_timeout(request, member)),
                )
                response = await self._watchdog(member).wait(
                    answer if request.changes else _cancellable(answer),
                    resends=request.resends,
                    on_overtaken=on_overtaken,
                )
            self.fallbacks.note(member, response)
        except Exception as error:  # httpx lets some errors of TLS and of anyio through
            return reply_of_error(error, member, sent)
        reply = reply_of_response(response, member)
        if request.id and reply.status == 200 and not reply.body.keys() & {"operation", "replayed"}:
            return no_answer(f"{member} sent an answer that does not name the change.", member)
        return reply
