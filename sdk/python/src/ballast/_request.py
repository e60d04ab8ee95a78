"""A call's request, and what the answer to one try, or the lack of one, means."""

import json
from dataclasses import dataclass

from ._cluster import Binding, Home
from ._http import Exchange, Response
from ._inline import Latch
from ._watchdog import SilenceError
from ._wire import Fields

OUR_STATUSES = (400, 401, 403, 404, 405, 409, 410, 413, 422, 429, 500, 501, 503, 504)
HAS_MOVED = "The call was begun in a cluster that is gone, so it is not sent to the cluster that has its addresses."

_decode = json.JSONDecoder().decode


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


class Delivery:
    """Follows the tries of a change, even after its call was cancelled."""

    _may_have_effect = False
    _try_ended: Latch | None = None

    def begin_try(self) -> None:
        self._try_ended = Latch()

    def end_try(self, reply: Reply) -> None:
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
    binding: Binding | None = None
    home: Home | None = None
    """The cluster of the newest try."""
    in_doubt: bool = False
    """A try may have taken effect."""

    def address_to(self, home: Home) -> Reply | None:
        """Prepares a try in a cluster. Returns the reply that ends the call if it must not be sent there."""
        binding = self.binding
        if binding and binding.is_withdrawn:
            return not_sent("The request was withdrawn.", reason="withdrawn")
        if (self.in_doubt and self.home not in (None, home)) or (binding and binding.home not in (None, home)):
            return not_sent(HAS_MOVED, reason="cluster_gone")
        self.home = home
        return None


def not_sent(detail: str, member: str | None = None, **more: str) -> Reply:
    return Reply(503, {"code": "unavailable", "detail": detail, **more}, member=member)


def no_answer(detail: str, member: str | None) -> Reply:
    return Reply(504, {"code": "no_answer", "detail": detail}, member=member)


def reply_of_failure(exchange: Exchange, member: str) -> Reply:
    error = exchange.error
    reason = str(error) or type(error).__name__
    if exchange.is_sent:
        reply = no_answer(f"{member} did not answer: {reason}.", member)
    else:
        reply = not_sent(f"Could not connect to {member}: {reason}.", member)
    reply.timed_out, reply.abandoned = isinstance(error, TimeoutError), isinstance(error, SilenceError)
    return reply


def reply_of_response(response: Response, member: str) -> Reply | None:
    """Returns None for an answer that is not Ballast's. A proxy may send 503 after it has passed the request on."""
    try:
        body = _decode(b"".join(response.chunks).decode())
    except ValueError:
        return None
    if not isinstance(body, dict) or not (response.status == 200 or _is_our_problem(response, body)):
        return None
    return Reply(response.status, body, b"idempotent-replayed" in response.headers, member)


def reply_of_stranger(response: Response, member: str) -> Reply:
    text = b"".join(response.chunks)[:100].decode(errors="replace")
    return no_answer(f"{member} sent an answer that is not Ballast's: {response.status} {text!r}.", member)


def _is_our_problem(response: Response, body: Fields) -> bool:
    is_problem = response.headers.get(b"content-type", b"").startswith(b"application/problem+json")
    has_our_form = is_problem and response.status in OUR_STATUSES and {"code", "detail"} <= body.keys()
    return has_our_form and (response.status != 503 or body["code"] == "unavailable")
