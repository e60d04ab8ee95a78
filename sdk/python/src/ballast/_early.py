"""Keeps a charge pending while the time in its id is ahead of the cluster's time."""

import re
from typing import Any

from ._charge import Call
from ._errors import BallastError, InvalidRequestError, NotDoneError
from ._methods import GET_CLOCK
from ._refusals import SupersededError, TooEarlyError
from ._session import RETRY_EARLY
from ._wire import Fields, Route

UUID_V7 = re.compile(r"([0-9a-f]{8})-([0-9a-f]{4})-7[-0-9a-f]{21}", re.IGNORECASE)


async def send_when_due(call: Call, route: Route, fields: Fields) -> Any:
    """Sends an operation. The refusal `too_early` is final, so it makes a new attempt once the id's time has come."""
    try:
        return await call(route, dict(fields))
    except InvalidRequestError as error:
        if "issued_at: want at most" in str(error):  # it is more than an hour ahead
            raise _pending(error) from error
        raise
    except (TooEarlyError, SupersededError) as error:  # superseded: a later attempt was too early as well
        time = UUID_V7.fullmatch(error.id or "")
        if not time and isinstance(error, SupersededError):
            raise
        if not time or (await call(GET_CLOCK, {})).time.timestamp() * 1000 < int(time[1] + time[2], 16):
            raise _pending(error) from error
    try:
        return await call(route, fields | {RETRY_EARLY: True})
    except TooEarlyError as error:  # the member's clock is ahead too
        raise _pending(error) from error


def _pending(error: BallastError) -> NotDoneError:
    detail = "The charge must wait, because its time is ahead of the cluster's time. Check the clock that made its id."
    return NotDoneError({"code": "too_early", "detail": detail}, error.id)
