"""A refund that waits in the queue of charges, until the cluster has answered and its charge has arrived."""

import time
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal

from ._charge import Bill, BillOptions, Call, Charge, derived_id
from ._directory import ADOPT_AFTER
from ._errors import NotFoundError
from ._methods import GET_HOLD, GET_OPERATION, REFUND
from ._refusals import UnknownEntryError, UnknownHoldError
from ._wire import Amount

GRACE = 2 * ADOPT_AFTER
"""A refund waits so many seconds after its charge seems to have ended. Another worker may still be booking it."""
LONGEST_PAUSE = 3600.0
LONGEST_WAIT = timedelta(days=7)
"""The default id window, within which a pending charge must be sent."""


class QueueRefundOptions(BillOptions, total=False):
    """The options of queue_refund."""

    amount: Amount
    """A part of the charge. Default: all that is left."""


@dataclass
class RefundWait:
    """The state of a refund whose charge is unknown to the cluster."""

    queued_at: datetime | None = None
    """By the cluster's clock."""
    ended_at: float | None = None
    """Since when its charge seems to have ended."""
    next_try: float = 0.0

    async def send(self, call: Call, bill: Bill, age: float, is_charge_kept: bool) -> Charge:
        """Sends the refund, as a new attempt if it was refused before. It raises what is final."""
        part = {"amount": bill.amount} if Decimal(bill.amount) else {}
        try:
            applied = await call(REFUND, bill.details | part | {"id": bill.id, "retry_refused": True})
        except UnknownEntryError as error:
            now = time.monotonic()
            self.next_try = now + min(age / 10, LONGEST_PAUSE)
            has_ended = not is_charge_kept and await self._has_ended(call, bill.details["charge"], age)
            self.ended_at = (self.ended_at or now) if has_ended else None
            return bill.outcome(pending=now - (self.ended_at or now) < GRACE, error=error)
        return bill.outcome(amount=applied.amount, effect=applied.effect)

    async def _has_ended(self, call: Call, charge: str, age: float) -> bool:
        """Reports whether a charge's hold was voided, the charge was refused, or 7 days have passed."""
        try:
            hold = (await call(GET_HOLD, {"id": charge})).hold.state
        except (NotFoundError, UnknownHoldError):
            hold = None
        known = await call(GET_OPERATION, {"id": charge})
        if not known.result:  # the work began during an outage, and its hold never came
            known = await call(GET_OPERATION, {"id": derived_id(charge, "/charge")})
        self.queued_at = self.queued_at or known.state.log_time - timedelta(seconds=age)
        is_refused = bool(known.result and known.result.code not in ("applied", "too_early"))  # early: pending
        is_late = bool(known.state.log_time - self.queued_at > LONGEST_WAIT)
        return hold != "open" and (hold == "voided" or is_refused or is_late)
