"""The three ways in which a call fails: it is refused, it is not done, or its outcome is unknown."""

import re
from datetime import datetime
from decimal import Decimal
from typing import Any

from .types import PreviewedTopUp, Problem, RefusingCap

__all__ = [
    "AuthenticationError",
    "BallastError",
    "HistoryExpiredError",
    "InvalidRequestError",
    "NotDoneError",
    "NotFoundError",
    "PendingChargeError",
    "PermissionDeniedError",
    "RefusedError",
    "SignatureError",
    "UnavailableError",
    "UnknownOutcomeError",
]

_NEXT_ATTEMPT = re.compile(r"repeat the request with Idempotency-Attempt: \d+")
_EARLIER_ANSWER = " This is the earlier answer to this id."


def _with_argument_names(detail: str) -> str:
    """A member's advice names HTTP headers, which a caller of this library never sets."""
    retry = "call again with the same id and retry_refused=True"
    detail = _NEXT_ATTEMPT.sub(retry, detail)
    return re.sub(r"Idempotency-Key|(?<=another )key\b", "id", detail)


def as_remembered(problem: dict[str, Any]) -> dict[str, Any]:
    """Returns a refusal that says that it is the earlier answer, and how to try again."""
    detail = problem.get("detail", "") + _EARLIER_ANSWER
    if "Idempotency-Attempt" not in detail:
        detail += " To try again, call with the same id and retry_refused=True."
    return problem | {"detail": detail}


def as_refused_charge(problem: dict[str, Any], job: str, is_remembered: bool) -> dict[str, Any]:
    """Returns a refusal that advises the one retry that cannot charge twice. `job` is the argument that names it."""
    retry = f"send the same charge with create_charge(..., {job}, retry_refused=True)"
    detail = _NEXT_ATTEMPT.sub(lambda _: retry, problem.get("detail", ""))
    return problem | {"detail": detail + (_EARLIER_ANSWER if is_remembered else "")}


class BallastError(Exception):
    """The base of all errors of calls."""

    code: str
    """For programs, such as "insufficient_funds"."""

    def __init__(self, problem: dict[str, Any], id: str | None = None) -> None:
        super().__init__(problem, id)  # so that task queues can pickle it
        self._problem = Problem(problem)
        self.code = self._problem.code
        self.detail = _with_argument_names(self._problem.detail)
        """For people: what happened, and what to do."""
        self.status: int | None = self._problem.status
        """The HTTP status, or None if Ballast did not answer."""
        self.field: str | None = self._problem.field
        """The part of the request that is wrong, or the operation that made a group fail."""
        self.id = id
        """The id of the change, or None if the call has none."""

    def __str__(self) -> str:
        return self.detail


class RefusedError(BallastError):
    """Ballast refused the change, and nothing moved. Each reason has a subclass.

    The same id gets the same refusal again. To try again on purpose, pass `retry_refused=True`.

    Two refusals can follow a part that was booked: that of `refund_reference`, which gives the part in `refunded`,
    and that of a meter's delivered cost under a debt limit, which gives the part in `available`.
    """

    def __init__(self, problem: dict[str, Any], id: str | None = None) -> None:
        super().__init__(problem, id)
        self.account: str | None = self._problem.account
        """The account that refused."""
        self.asked: Decimal | None = self._problem.asked
        """The amount that was refused."""
        self.available: Decimal | None = self._problem.available
        """The most that would have passed."""
        self.cap: RefusingCap | None = self._problem.cap
        """The cap that refused, and when it has room again."""
        self.next_allowance_at: datetime | None = self._problem.next_allowance_at
        """If funds were lacking, when an allowance next brings credit that could pay."""
        self.top_up_open: bool = bool(self._problem.top_up_open)
        """The customer's card is about to be charged for a top-up. Ask the customer to wait instead of paying again."""
        self.attempt: int | None = self._problem.attempt
        self.preview: bool = bool(self._problem.preview)
        """A preview has raised this error, so the refusal was not recorded."""
        self.top_ups: list[PreviewedTopUp] = self._problem.top_ups or []
        """In a preview, the top-ups that the refusal would open."""
        self.refunded: Decimal | None = self._problem.refunded
        """What `refund_reference` gave back before it was refused."""
        self.left: Decimal | None = self._problem.left
        """What `refund_reference` has left to give back. A repeat with the same id tries that again."""
        self.left_charges: int | None = self._problem.left_charges
        """The number of charges that `left` belongs to."""


class NotDoneError(BallastError):
    """Nothing of this call took effect. An earlier call with the same id may have."""


class InvalidRequestError(NotDoneError):
    """The request is wrong. `field` says where."""


class AuthenticationError(NotDoneError):
    """The token is missing, wrong, expired or revoked."""


class PermissionDeniedError(NotDoneError):
    """The token may not do this."""


class NotFoundError(NotDoneError):
    """What the request names does not exist."""


class HistoryExpiredError(NotDoneError):
    """The entries are no longer kept."""

    @property
    def oldest_sequence(self) -> int | None:
        """The oldest entry that is kept."""
        return self._problem.oldest_sequence


class UnavailableError(NotDoneError):
    """No member could serve the call before its timeout."""


class UnknownOutcomeError(BallastError):
    """The change may have taken effect, or may yet. Repeat the call with `id=error.id`, never with a new id."""


class PendingChargeError(UnknownOutcomeError):
    """A charge or a queued refund has no answer, and is on no disk.

    If this error leaves a hold's block, the work counts as failed, and the client sends the charge no more. Otherwise
    the client sends it until the process ends. If you deliver the work, store `request`, and pass it to
    `repeat_charge`. Never give the job a new id.
    """

    def __init__(self, problem: dict[str, Any], id: str | None = None) -> None:
        super().__init__(problem, id)
        self.request: str = problem["request"]
        """The whole charge as text."""
        self.detail += f" The request is: {self.request}"  # so that a log is enough to repeat it


class SignatureError(BallastError):
    """A request that claims to come from Ballast does not have a valid signature. Answer it with 401."""


_BY_STATUS: dict[int, type[NotDoneError]] = {
    400: InvalidRequestError,
    401: AuthenticationError,
    403: PermissionDeniedError,
    404: NotFoundError,
    410: HistoryExpiredError,
    413: InvalidRequestError,
}


def error_of(status: int, problem: dict[str, Any], id: str | None) -> BallastError:
    """Returns the error for an answer that another try would not change."""
    # Some reads report a missing account as not_found.
    if problem["code"] == "not_found" and problem.get("detail", "").startswith("account: there is no account "):
        problem = problem | {"code": "unknown_account"}
    for refusal in RefusedError.__subclasses__():
        if getattr(refusal, "code", None) == problem["code"]:
            return refusal(problem, id)
    if "attempt" in problem and status != 400:  # a refusal that is newer than this library
        return RefusedError(problem, id)
    return _BY_STATUS.get(status, NotDoneError)(problem, id)


def unknown_outcome(last: BallastError, id: str | None = None, advice: str = "") -> UnknownOutcomeError:
    """Returns the error for a call that may have taken effect, although its last try did not."""
    id = id or last.id
    advice = advice or (f"Repeat the call with id={id!r}." if id else "Repeat the call.")
    detail = f"The change may have taken effect, or may yet. {advice} The last try ended with: {last.code}."
    if last.args[0].get("reason") in ("other_cluster", "cluster_gone"):
        detail += f" {last.detail}"
    error = UnknownOutcomeError({"code": "outcome_unknown", "detail": detail}, id)
    error.__cause__ = last
    return error


def as_pending(error: BallastError) -> BallastError:
    """Returns the error of a charge that the queue repeats, so that the caller is not told to repeat it."""
    if isinstance(error, UnknownOutcomeError) and isinstance(error.__cause__, BallastError):
        return unknown_outcome(error.__cause__, error.id, "It is pending, and takes effect at most once.")
    return error
