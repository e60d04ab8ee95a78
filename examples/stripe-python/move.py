"""Keeps billing.py from booking what the handler of Ballast 0.8.0 has booked."""

from datetime import datetime

import ballast
from ballast.types import GrantRecord
from billing import Json, is_proration, period_of, require, split_lines


def was_booked(line: Json, old: GrantRecord, stopped: datetime) -> bool:
    start, end = period_of(line)
    if is_proration(line):
        return start < stopped and old.created < end and start < (old.expires_at or end)
    is_of_period = start.replace(second=0) <= old.created < end.replace(second=0)
    return is_of_period and old.state != "revoked"


def without_booked_lines(invoice: Json, stopped: datetime) -> Json:
    """Returns a paid invoice without the lines that the earlier handler has booked."""
    account = invoice["customer"]
    allowances = [x.allowance for x in ballast.list_allowances(account) if x.renews_at]
    is_on = any(allowance and not allowance.name for allowance in allowances)
    require(not is_on, f"switch the allowance of {account} off")
    grants = [g for g in ballast.list_grants(account, all=True) if not g.allowance]
    old = [g for g in grants if g.origin == "allowance" or g.id.startswith("days-")]
    booked = [x for x in split_lines(invoice)[0] if any(was_booked(x, g, stopped) for g in old)]
    rest = [x for x in invoice["lines"]["data"] if x not in booked]
    return invoice | {"lines": {"data": rest, "has_more": False}}
