# Generated from docs/openapi.json by `make sdk-types`. Do not edit.
"""The answers of Ballast."""

from __future__ import annotations

from datetime import datetime, timedelta
from decimal import Decimal
from typing import Literal
from ._wire import Record


class CreditChange(Record):
    """CreditChange is credit that an account got or lost, and the money for the caller to move."""

    granted: Decimal | None
    """Credit that was granted. Absent: none. A decimal of the ledger, such as "5.00"."""
    granted_units: int | None
    """`granted` in minor units: a whole number."""
    revoked: Decimal | None
    """Credit that was taken back. That includes the credit of a grant that had not started. Absent: none. A decimal of
    the ledger, such as "5.00"."""
    revoked_units: int | None
    """`revoked` in minor units: a whole number."""
    charge: Decimal | None
    """The money to charge. Absent: none, or the credit has no price. A decimal of the ledger, such as "5.00"."""
    charge_units: int | None
    """`charge` in minor units: a whole number."""
    refund: Decimal | None
    """The money that goes back. Absent: none, or the credit has no price. A decimal of the ledger, such as "5.00"."""
    refund_units: int | None
    """`refund` in minor units: a whole number."""
    currency: str | None
    """The currency of the money, which has its decimals. Absent: the ledger's asset."""
    forfeited: Decimal | None
    """After the refund of a grant: what the revoked credit was worth beyond the refund. The customer has lost that
    value, and it counts as breakage. Absent: none. A decimal of the ledger, such as "5.00"."""
    forfeited_units: int | None
    """`forfeited` in minor units: a whole number."""
    reinstated: Decimal | None
    """After the reversal of a chargeback: the money that you have won back. Absent: none. A decimal of the ledger, such
    as "5.00"."""
    reinstated_units: int | None
    """`reinstated` in minor units: a whole number."""


class Effect(Record):
    """Effect says what an operation did, beyond the balances."""

    changes: list[CreditChange]
    """The credit and the money that moved, one for each currency. The first has the credit."""
    unchanged: bool
    """The allowance had these terms already, or there was none to end. After a change of labels: the account had these
    labels already."""
    room: Decimal | None
    """After extra room: what the cap still allows in its present window. A decimal of the ledger, such as "5.00"."""
    room_units: int | None
    """`room` in minor units: a whole number."""
    owed_again: Decimal | None
    """After the refund of a grant: debt that the grant had paid and that is owed again. It is a part of `revoked`.
    Absent: none. A decimal of the ledger, such as "5.00"."""
    owed_again_units: int | None
    """`owed_again` in minor units: a whole number."""
    next_grant_at: datetime | None
    """If an allowance's terms granted no credit: when its next grant comes. Absent if none will come."""
    expired: Decimal | None
    """After a refund, a reversal, a void or a capture: credit that went back to grants that have ended, and expired at
    once. An amount. Absent if none did. A decimal of the ledger, such as "5.00"."""
    expired_units: int | None
    """`expired` in minor units: a whole number."""
    removed: list[str]
    """The terms that the operation has removed or reset to their defaults, such as "free" or "sum_cap". A cap is named
    by its period or window, such as "month" or "1h0m0s", and its alerts as in "month.alerts"."""
    paused: bool | None
    """The top-up policy is paused, so it charges no card until it is resumed. Absent if it is not."""
    rests_until: datetime | None
    """When the top-up policy's back-off after a decline ends. Absent if there is none."""
    held_back: str | None
    """Why the account gets no top-up although it is below the policy's threshold: the name of a TopUpObstacle, such as
    "back_off". Absent if nothing holds it back."""
    warnings: list[str]
    """Sentences for people, about terms that were accepted but look like a mistake."""
    obstacles: list[str]
    """After a change of a top-up policy: every obstacle that remains, as in a read of the policy."""
    write_off_cancelled: Decimal | None
    """After a refund or a won dispute: the part that has cancelled a write-off. The customer had not paid that part, so
    she does not get it. Absent: none. A decimal of the ledger, such as "5.00"."""
    write_off_cancelled_units: int | None
    """`write_off_cancelled` in minor units: a whole number."""


class Applied(Record):
    """An operation that took effect."""

    operation: str
    """The operation's id: its Idempotency-Key."""
    result: str
    """Always "applied"."""
    attempt: int
    """The attempt that took effect, from 1."""
    replayed: bool
    """This is the first answer, given again."""
    sequence: int
    """Sequence number of the operation's entry."""
    amount: Decimal | None
    """What was moved, held or released. A decimal of the ledger, such as "5.00"."""
    amount_units: int | None
    """`amount` in minor units: a whole number."""
    uncharged: Decimal | None
    """For a charge, the part of its cost that was not booked. A decimal of the ledger, such as "5.00"."""
    uncharged_units: int | None
    """`uncharged` in minor units: a whole number."""
    state: str | None
    """For a repeated hold, its state now: open, captured, voided, expired, or ended if its history is gone."""
    posted: Decimal | None
    """The account's posted balance afterwards. For a transfer, that of the debited account. A decimal of the ledger,
    such as "5.00"."""
    posted_units: int | None
    """`posted` in minor units: a whole number."""
    available: Decimal | None
    """What the account had available afterwards. A decimal of the ledger, such as "5.00"."""
    available_units: int | None
    """`available` in minor units: a whole number."""
    restricted: Decimal | None
    """What the account had left of credit for certain codes. It is in posted, but not in available. A decimal of the
    ledger, such as "5.00"."""
    restricted_units: int | None
    """`restricted` in minor units: a whole number."""
    credit_posted: Decimal | None
    """For a transfer, the posted balance of the credited account afterwards. A decimal of the ledger, such as
    "5.00"."""
    credit_posted_units: int | None
    """`credit_posted` in minor units: a whole number."""
    effect: Effect | None


class Ledger(Record):
    """Ledger describes a ledger."""

    name: str
    """Its name."""
    asset: str
    """What it counts."""
    scale: int
    """Decimal places of a minor unit."""
    debt_limit: Decimal | None
    """The debt limit of every account that states none of its own. Absent: charges are booked in full. A decimal of the
    ledger, such as "5.00"."""
    debt_limit_units: int | None
    """`debt_limit` in minor units: a whole number."""


class ReadState(Record):
    """ReadState says what a read saw."""

    index: int
    """The applied log index that the answer shows."""
    log_time: datetime | None
    """Log time at that index. Absent on an empty store."""
    stale: bool
    """True for a stale read."""
    age: timedelta
    """Stale reads: the time since the member last heard from a leader. "-1ns": never since it started. Text with a
    unit, such as "15m"."""
    ended_since: datetime | None
    """A list with ended grants or top-ups has all that ended since this log time. Absent for other reads, and on a
    cluster with a test clock, which forgets nothing."""


class ListLedgersAnswer(Record):
    """ListLedgersResponse lists them."""

    ledgers: list[Ledger]
    """In order of creation."""
    state: ReadState


class NamedCode(Record):
    """NamedCode is a code with its names."""

    code: int
    """The number that entries keep."""
    name: str
    """The name that is shown for it."""
    former_names: list[str]
    """The other names that it has had. Requests may still use them."""


class ListCodesAnswer(Record):
    """ListCodesResponse has the codes of a ledger that have a name."""

    codes: list[NamedCode]
    """All of them, in order of their numbers."""
    state: ReadState


class NameCodeAnswer(Record):
    """NameCodeResponse answers a NameCodeRequest."""

    code: NamedCode


class RenameCodeAnswer(Record):
    """RenameCodeResponse answers a RenameCodeRequest."""

    code: NamedCode


class Period(Record):
    """Period is a half-open range of time: `from` belongs to it, and `until` does not."""

    from_: datetime | None
    """The first instant. If absent: since the first entry."""
    until: datetime | None
    """The first instant after the period. If absent: no end."""
    timezone: str
    """The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC."""
    by: Literal["booking", "event_time"]
    """Whether entries count by their booking, which is the default, or by the caller's event time."""
    month: str
    """A month of the time zone, such as 2026-11, in place of `from` and `until`."""
    day: str
    """A day of the time zone, such as 2026-11-30, in place of `from` and `until`."""


class ReportHead(Record):
    """ReportHead says what an answer covers."""

    period: Period
    sequence: int
    """Sequence number of the newest entry that was looked at; 0: there is none."""
    index: int
    """Log index of that state."""
    log_time: datetime
    """Log time of that state."""
    final: bool
    """True: later entries cannot change these sums. That is so by booking, once the period has ended. A selection by
    labels or state can still change: HTTP then says false, and gRPC ignores that."""
    oldest_sequence: int
    """Sequence number of the oldest entry that is kept, 1 while none has expired. By event time, expired entries count
    as before the period."""
    ledger: str
    """The ledger. Empty: balances of all ledgers."""
    asset: str
    """The ledger's asset."""
    scale: int
    """The ledger's number of decimals."""
    cluster_id: str
    """UUID of the cluster."""
    member: str
    """Name of the member that answered."""


class Sums(Record):
    """Sums are the columns of a report."""

    opening: Decimal
    """The posted balance before the period. A decimal of the ledger, such as "5.00"."""
    opening_units: int
    """`opening` in minor units: a whole number."""
    paid_in: Decimal
    """Credits and top-ups. A decimal of the ledger, such as "5.00"."""
    paid_in_units: int
    """`paid_in` in minor units: a whole number."""
    granted: Decimal
    """Grants and allowances. A decimal of the ledger, such as "5.00"."""
    granted_units: int
    """`granted` in minor units: a whole number."""
    transferred_in: Decimal
    """Money from other accounts, and `opening_balances`. A decimal of the ledger, such as "5.00"."""
    transferred_in_units: int
    """`transferred_in` in minor units: a whole number."""
    transferred_out: Decimal
    """Money to other accounts. A decimal of the ledger, such as "5.00"."""
    transferred_out_units: int
    """`transferred_out` in minor units: a whole number."""
    used: Decimal
    """Debits, captures and overruns. A decimal of the ledger, such as "5.00"."""
    used_units: int
    """`used` in minor units: a whole number."""
    refunded: Decimal
    """Reversals of debits, captures and overruns. A decimal of the ledger, such as "5.00"."""
    refunded_units: int
    """`refunded` in minor units: a whole number."""
    expired: Decimal
    """What was left of grants when they ended. A decimal of the ledger, such as "5.00"."""
    expired_units: int
    """`expired` in minor units: a whole number."""
    revoked: Decimal
    """Credit that was taken back: revoked grants, reversals of credits, payouts and chargebacks. A decimal of the
    ledger, such as "5.00"."""
    revoked_units: int
    """`revoked` in minor units: a whole number."""
    closing: Decimal
    """The posted balance at the end of the period. A decimal of the ledger, such as "5.00"."""
    closing_units: int
    """`closing` in minor units: a whole number."""
    paid_out: Decimal | None
    """How much of `revoked` was paid out, less reversed payouts. Absent: 0. A decimal of the ledger, such as "5.00"."""
    paid_out_units: int | None
    """`paid_out` in minor units: a whole number."""
    charged_back: Decimal | None
    """How much of `revoked` was charged back, less reversed chargebacks. Absent: 0. A decimal of the ledger, such as
    "5.00"."""
    charged_back_units: int | None
    """`charged_back` in minor units: a whole number."""
    opening_owed: Decimal | None
    """The sum of the customers' posted balances below 0 before the period, without its sign. Credit in grants lowers
    it, unlike `opening_debt`. Absent: 0, or these are sums by code, child or day. A decimal of the ledger, such as
    "5.00"."""
    opening_owed_units: int | None
    """`opening_owed` in minor units: a whole number."""
    closing_owed: Decimal | None
    """The same at the end of the period. A decimal of the ledger, such as "5.00"."""
    closing_owed_units: int | None
    """`closing_owed` in minor units: a whole number."""
    opening_balances: Decimal | None
    """How much of `transferred_in` were balances from another system, less their corrections and the debts from there.
    It can be below 0. Absent: 0. A decimal of the ledger, such as "5.00"."""
    opening_balances_units: int | None
    """`opening_balances` in minor units: a whole number."""
    uncharged: Decimal | None
    """What charges could not book because the debt limit was reached. It is in no other column and in no balance, and a
    refund does not lower it. Absent: 0. A decimal of the ledger, such as "5.00"."""
    uncharged_units: int | None
    """`uncharged` in minor units: a whole number."""
    opening_debt: Decimal | None
    """What customers owed before the period: the sum of their balances that are below 0 without the credit in their
    grants. Absent: 0, or these are sums by code, child or day. A decimal of the ledger, such as "5.00"."""
    opening_debt_units: int | None
    """`opening_debt` in minor units: a whole number."""
    closing_debt: Decimal | None
    """The same at the end of the period. What customers have is `closing` plus this. A decimal of the ledger, such as
    "5.00"."""
    closing_debt_units: int | None
    """`closing_debt` in minor units: a whole number."""
    written_off: Decimal | None
    """Debt that was written off, less reversals. It can be below 0. Absent: 0. A decimal of the ledger, such as
    "5.00"."""
    written_off_units: int | None
    """`written_off` in minor units: a whole number."""


class AccountSums(Record):
    """AccountSums is the row of one account."""

    account: str
    """Id of the account."""
    parent: str
    """Its parent, if it has one. Such an account has no balance: what it and those below it spent came in as a
    transfer. It is also in the row of its root, so it is not in the totals, even if its root is not selected."""
    system: bool
    """True: one of the ledger's own accounts. All its movements are transfers, and it is not in the totals."""
    sums: Sums
    free: Sums | None
    labels: dict[str, str]
    """Its present labels with the keys in `label_column`."""


class CodeSums(Record):
    """CodeSums are the movements with one code."""

    code: int
    """The code. 0: none."""
    sums: Sums
    free: Sums | None
    code_name: str
    """The code's name. Empty: it has none."""


class ChildSums(Record):
    """ChildSums are what a child account and the accounts below it spent."""

    account: str
    """Id of the child account."""
    sums: Sums
    free: Sums | None
    codes: list[CodeSums]
    """The same by code, in order of code."""


class DaySums(Record):
    """DaySums are the movements of one calendar day."""

    date: str
    """The date in the period's time zone, such as 2026-11-30."""
    start: datetime
    """The day's first instant."""
    sums: Sums
    free: Sums | None
    codes: list[CodeSums]
    """The movements by code, in order of code."""
    children: list[ChildSums]
    """The movements by child account, in order of id. Only GetUsage has them."""


class ReportTotals(Record):
    """ReportTotals are the sums of all customers' accounts in a report."""

    sums: Sums
    free: Sums | None
    codes: list[CodeSums]
    """The movements by code, in order of code."""
    days: list[DaySums]
    """The movements by day, oldest first, if `by_day` was set."""
    accounts: int
    """Number of accounts in the totals."""
    unknown_codes: int
    """Number of captures and reversals that count under no code, because the entry that has their code has expired."""
    children_left_out: int | None
    """How many accounts with a parent the filter selects without any account above them. The totals leave out what
    these accounts spent. Absent: none."""
    spent_left_out: Decimal | None
    """What the accounts in `children_left_out` and those below them used, less refunds. It is in the reports of their
    customers. Absent: 0. A decimal of the ledger, such as "5.00"."""
    spent_left_out_units: int | None
    """`spent_left_out` in minor units: a whole number."""


class ExportReportAnswer(Record):
    """ExportReportResponse is a piece of a report."""

    head: ReportHead
    accounts: list[AccountSums]
    """At most 1,000 rows."""
    totals: ReportTotals


class Revenue(Record):
    """Revenue is the revenue report for one currency."""

    currency: str
    """A code of ISO 4217, or else the ledger's asset."""
    scale: int
    """Scale of the amounts below: decimal places of a minor unit."""
    units: bool
    """True: the ledger's asset is no currency, so this row counts credit without a price in units."""
    opening: Decimal
    """The deferred value before the period: what customers had paid for the credit that they had. A decimal of the
    ledger, such as "5.00"."""
    opening_units: int
    """`opening` in minor units: a whole number."""
    sold: Decimal
    """What customers paid for credits, top-ups, grants and periods of allowances. A decimal of the ledger, such as
    "5.00"."""
    sold_units: int
    """`sold` in minor units: a whole number."""
    earned: Decimal
    """The value of what was used, less refunds. Use of an overdraft counts when it happens, and use beyond it when it
    is paid. A decimal of the ledger, such as "5.00"."""
    earned_units: int
    """`earned` in minor units: a whole number."""
    breakage: Decimal
    """The value of what expired, less what was charged back of that. A decimal of the ledger, such as "5.00"."""
    breakage_units: int
    """`breakage` in minor units: a whole number."""
    returned: Decimal
    """The sum of the next three. A decimal of the ledger, such as "5.00"."""
    returned_units: int
    """`returned` in minor units: a whole number."""
    revoked: Decimal
    """The value of revoked grants, and reversed credits. A decimal of the ledger, such as "5.00"."""
    revoked_units: int
    """`revoked` in minor units: a whole number."""
    paid_out: Decimal
    """Payouts, less their reversals. A decimal of the ledger, such as "5.00"."""
    paid_out_units: int
    """`paid_out` in minor units: a whole number."""
    charged_back: Decimal
    """Chargebacks, less their reversals. A decimal of the ledger, such as "5.00"."""
    charged_back_units: int
    """`charged_back` in minor units: a whole number."""
    transferred_in: Decimal
    """Money from other accounts, at face value, and `opening_balances`. A decimal of the ledger, such as "5.00"."""
    transferred_in_units: int
    """`transferred_in` in minor units: a whole number."""
    transferred_out: Decimal
    """Money to other accounts, at face value. A decimal of the ledger, such as "5.00"."""
    transferred_out_units: int
    """`transferred_out` in minor units: a whole number."""
    added: Decimal
    """The value that free or discounted credit gained, because a grant paid for a transfer. A decimal of the ledger,
    such as "5.00"."""
    added_units: int
    """`added` in minor units: a whole number."""
    closing: Decimal
    """The deferred value at the end of the period. A decimal of the ledger, such as "5.00"."""
    closing_units: int
    """`closing` in minor units: a whole number."""
    opening_receivable: Decimal
    """What customers owed before the period, without `opening_disputed` and `opening_unpaid`. A decimal of the ledger,
    such as "5.00"."""
    opening_receivable_units: int
    """`opening_receivable` in minor units: a whole number."""
    closing_receivable: Decimal
    """The same at the end of the period. A decimal of the ledger, such as "5.00"."""
    closing_receivable_units: int
    """`closing_receivable` in minor units: a whole number."""
    opening_disputed: Decimal
    """What customers owed for chargebacks before the period. It is earned only when it is paid. A decimal of the
    ledger, such as "5.00"."""
    opening_disputed_units: int
    """`opening_disputed` in minor units: a whole number."""
    closing_disputed: Decimal
    """The same at the end of the period. A decimal of the ledger, such as "5.00"."""
    closing_disputed_units: int
    """`closing_disputed` in minor units: a whole number."""
    closing_ending: Decimal | None
    """The part of `closing` that expired at the instant at which the period ended. It is breakage of the next period.
    Absent: none, or the period is not over. A decimal of the ledger, such as "5.00"."""
    closing_ending_units: int | None
    """`closing_ending` in minor units: a whole number."""
    opening_balances: Decimal | None
    """How much of `transferred_in` were balances from another system, less their corrections and the debts from there.
    It can be below 0. Absent: 0. A decimal of the ledger, such as "5.00"."""
    opening_balances_units: int | None
    """`opening_balances` in minor units: a whole number."""
    opening_unpaid: Decimal | None
    """What was delivered and unpaid before the period: what charges owed beyond the overdraft, at face value. It is
    earned only when it is paid, at the value of what pays it. Absent: 0. A decimal of the ledger, such as "5.00"."""
    opening_unpaid_units: int | None
    """`opening_unpaid` in minor units: a whole number."""
    closing_unpaid: Decimal | None
    """The same at the end of the period. A decimal of the ledger, such as "5.00"."""
    closing_unpaid_units: int | None
    """`closing_unpaid` in minor units: a whole number."""
    written_off: Decimal | None
    """All debt that was written off, less reversals, at face value. Absent: 0. A decimal of the ledger, such as
    "5.00"."""
    written_off_units: int | None
    """`written_off` in minor units: a whole number."""
    bad_debt: Decimal | None
    """The part of `written_off` that was receivable. It is an expense. Absent: 0. A decimal of the ledger, such as
    "5.00"."""
    bad_debt_units: int | None
    """`bad_debt` in minor units: a whole number."""


class ExportRevenueAnswer(Record):
    """ExportRevenueResponse is a revenue report, or a piece of its stream."""

    head: ReportHead
    currencies: list[Revenue]
    """A row for the ledger's asset, then one for each other currency with a figure, in order of code."""
    children_left_out: int | None
    """How many accounts with a parent the filter has picked without their customers. Revenue belongs to customers, so
    the report leaves out what these accounts spent. Absent: none."""


class AppliedSetting(Applied):
    """An operation that took effect, with its account's balance."""

    posted: Decimal
    """The account's posted balance afterwards. For a transfer, that of the debited account. A decimal of the ledger,
    such as "5.00"."""
    posted_units: int
    """`posted` in minor units: a whole number."""
    available: Decimal
    """What the account had available afterwards. A decimal of the ledger, such as "5.00"."""
    available_units: int
    """`available` in minor units: a whole number."""


class VelocityCap(Record):
    """VelocityCap limits the sum of an account's debits in a sliding window of log time."""

    window: timedelta
    """A duration, 1 second to 400 days. Text with a unit, such as "15m"."""
    limit: Decimal
    """The highest sum, at least 0. A decimal of the ledger, such as "5.00"."""
    limit_units: int
    """`limit` in minor units: a whole number."""
    already_used: Decimal | None
    """Start the cap afresh with this count, as if that much had just been spent. An amount, at least 0. Reads never
    have it, and a top-up policy does not take it. A decimal of the ledger, such as "5.00"."""
    already_used_units: int | None
    """`already_used` in minor units: a whole number."""


class CapUse(Record):
    """CapUse is a velocity cap and how much of it is used."""

    cap: VelocityCap
    counted: Decimal
    """What counts against it at log time. A decimal of the ledger, such as "5.00"."""
    counted_units: int
    """`counted` in minor units: a whole number."""


class CalendarCap(Record):
    """CalendarCap limits what an account and those below it spend in a day, a week, a month or a year, or in total."""

    period: str
    """"day", "week", "month", "year" or "total". A total cap has one window, which begins when the cap is set and never
    ends. It has no `timezone` and no `from`."""
    limit: Decimal
    """The highest sum in one window, at least 0. A decimal of the ledger, such as "5.00"."""
    limit_units: int
    """`limit` in minor units: a whole number."""
    timezone: str
    """The name of the time zone whose calendar counts, such as "Europe/Berlin" or "UTC". Empty: that of the account's
    cap for this period, or else UTC. Reads show UTC as empty."""
    from_: str
    """When one of the windows begins, by the clocks of the time zone: "2027-01-17" or "2027-01-17T06:00". Empty: that
    of the account's cap for this period, or else "2001-01-01", so that windows begin at midnight, on Monday, on the
    1st, or on 1 January."""
    alert_percent: int
    """1 to 100: write an entry when this share of the limit is used, once in each window. 0: no alert."""
    alerts: list[int]
    """Up to 4 such shares, in place of `alert_percent`, which is then the lowest. [0]: no alert. Empty: `alert_percent`
    replaces only that share, and the others stay. Reads have it if there are such others, and an entry also if its
    operation had it."""
    already_used: Decimal | None
    """Start the cap afresh with this count in its present window. An amount, at least 0. Reads never have it. A decimal
    of the ledger, such as "5.00"."""
    already_used_units: int | None
    """`already_used` in minor units: a whole number."""


class CalendarCapUse(Record):
    """CalendarCapUse is a calendar cap with what counts against it in its present window."""

    cap: CalendarCap
    used: Decimal
    """What counts against it. Only overruns, or a lower limit, take it above the limit. A decimal of the ledger, such
    as "5.00"."""
    used_units: int
    """`used` in minor units: a whole number."""
    started_at: datetime
    """When the window began."""
    resets_at: datetime
    """When the window ends and the count starts again from 0. A total cap never resets, and has the latest time that
    there is, in the year 2262."""
    extra: Decimal | None
    """Room beyond the limit in this window. Absent: none. A decimal of the ledger, such as "5.00"."""
    extra_units: int | None
    """`extra` in minor units: a whole number."""


class CodeCaps(Record):
    """CodeCaps is an account's list of caps for a set of codes."""

    only: list[str]
    """The codes, each by its name or else its number."""
    caps: list[CapUse]
    """Its rolling caps."""
    calendar_caps: list[CalendarCapUse]
    """Its caps by the calendar."""


class Account(Record):
    """Account is an account's state."""

    id: str
    """Its id."""
    ledger: str
    """Its ledger's name."""
    scale: int
    """Scale of the amounts below: decimal places of a minor unit."""
    posted: Decimal
    """Sum of credits less debits. A decimal of the ledger, such as "5.00"."""
    posted_units: int
    """`posted` in minor units: a whole number."""
    held: Decimal
    """Set aside by holds. A decimal of the ledger, such as "5.00"."""
    held_units: int
    """`held` in minor units: a whole number."""
    floor: Decimal
    """The lowest balance that a debit may leave. A decimal of the ledger, such as "5.00"."""
    floor_units: int
    """`floor` in minor units: a whole number."""
    ceiling: Decimal | None
    """The highest balance that a credit may leave. Absent: none. A decimal of the ledger, such as "5.00"."""
    ceiling_units: int | None
    """`ceiling` in minor units: a whole number."""
    available: Decimal
    """posted - held - restricted - floor, limited to the range of int64. It ignores the account's own freeze and caps:
    for what a debit may take now, read the budget's `spendable`. A decimal of the ledger, such as "5.00"."""
    available_units: int
    """`available` in minor units: a whole number."""
    version: int
    """Counts the account's changes, from 1. With a parent, it also counts those of all ancestors, because `available`
    depends on them."""
    frozen: bool
    """No debits are accepted, except as `suspended` says."""
    frozen_credits: bool
    """No credits either."""
    closed: bool
    """Closed forever."""
    system: bool
    """A ledger's own account, which operations cannot name."""
    last_sequence: int
    """Sequence number of its newest entry; 0: none."""
    caps: list[CapUse]
    """Rolling caps on its debits."""
    low_balance: Decimal
    """Low-balance threshold of `available`; 0: none. A decimal of the ledger, such as "5.00"."""
    low_balance_units: int
    """`low_balance` in minor units: a whole number."""
    low: bool
    """`available` fell below the threshold and has stayed below it. An entry has reported this."""
    granted: Decimal
    """How much of `available` is in grants. A decimal of the ledger, such as "5.00"."""
    granted_units: int
    """`granted` in minor units: a whole number."""
    debt_limit: Decimal
    """How far a charge or an overrun may take `available` below 0: its own limit, or else its ledger's. With
    `no_debt_limit` it is 0, and binds only debits and captures. An account with a parent shows the limit that binds its
    root. A decimal of the ledger, such as "5.00"."""
    debt_limit_units: int
    """`debt_limit` in minor units: a whole number."""
    parent: str
    """The account whose money this one spends. If it is set, `posted` and `held` are 0, and `available` is what the
    account could spend now, under the caps and freezes of every level."""
    calendar_caps: list[CalendarCapUse]
    """Its caps by the calendar."""
    low_ignores_holds: bool
    """`low` compares the threshold with `available` plus `held`."""
    restricted: Decimal | None
    """What is left of its credit for certain codes. It is in `posted`, but not in `available`. Absent: none. A decimal
    of the ledger, such as "5.00"."""
    restricted_units: int | None
    """`restricted` in minor units: a whole number."""
    code_caps: list[CodeCaps]
    """Its caps for certain codes. `available` leaves them out."""
    labels: dict[str, str]
    """Its labels. A charger gets none."""
    expiring: Decimal | None
    """In a selection by `expires_before`: all the credit that this condition has found. A decimal of the ledger, such
    as "5.00"."""
    expiring_units: int | None
    """`expiring` in minor units: a whole number."""
    expires_at: datetime | None
    """When the first part of `expiring` ends."""
    suspended: bool | None
    """The freeze is a suspension: it refuses only new work, and running work still pays. `frozen` is then true too.
    Absent: false."""
    debt: Decimal | None
    """What it owes: how far its balance is below 0 without the credit in its grants. Absent: nothing. A decimal of the
    ledger, such as "5.00"."""
    debt_units: int | None
    """`debt` in minor units: a whole number."""
    no_debt_limit: bool | None
    """Neither the account nor its ledger states a debt limit, so charges are booked in full. Absent: false."""
    own_debt_limit: bool | None
    """`debt_limit` is the account's own, and not its ledger's. Absent: false."""


class TotalBalance(Record):
    """TotalBalance is the sum of some accounts of one ledger."""

    ledger: str
    """The ledger's name."""
    scale: int
    """Decimal places of a minor unit."""
    posted: Decimal
    """The sum of their posted balances. A decimal of the ledger, such as "5.00"."""
    posted_units: int
    """`posted` in minor units: a whole number."""


class ListAccountsAnswer(Record):
    """ListAccountsResponse is one page."""

    accounts: list[Account]
    """In order of id."""
    next_page_token: str
    """For the next page. Empty: this was the last."""
    state: ReadState
    total: int | None
    """If the request has `count`: the number of selected accounts, those of earlier pages included."""
    total_balance: TotalBalance | None


class GetAccountsAnswer(Record):
    """GetAccountsResponse answers a GetAccountsRequest."""

    accounts: list[Account]
    """The accounts found, in the order asked."""
    unknown: list[str]
    """The ids that no account has."""
    state: ReadState


class GetBudgetAnswer(Record):
    """GetBudgetResponse says what an account can spend."""

    spendable: Decimal
    """The largest debit with that code that would be accepted now, under the caps and freezes of every level. An
    amount; negative if the root is in debt. A decimal of the ledger, such as "5.00"."""
    spendable_units: int
    """`spendable` in minor units: a whole number."""
    ledger: str
    """The account's ledger."""
    scale: int
    """Scale of the amounts: decimal places of a minor unit."""
    levels: list[Account]
    """The account and its ancestors with their caps. The last one is the root, which pays."""
    state: ReadState


class ListChildrenAnswer(Record):
    """ListChildrenResponse is a page of accounts."""

    accounts: list[Account]
    """The children, closed ones too, oldest first."""
    next_page_token: str
    """For the next page. Empty: this was the last."""
    state: ReadState


class HoldChange(Record):
    """HoldChange describes how an entry changed a hold."""

    id: str
    """Its id: that of the operation that made it."""
    previous_sequence: int
    """Sequence number of the hold's previous entry; 0: this is its first."""
    remaining: Decimal
    """Still held after this entry. A decimal of the ledger, such as "5.00"."""
    remaining_units: int
    """`remaining` in minor units: a whole number."""
    released: Decimal
    """Released by this entry. A decimal of the ledger, such as "5.00"."""
    released_units: int
    """`released` in minor units: a whole number."""
    expires: datetime
    """When it expires, as of this entry: log time."""
    in_parts: bool
    """It may be captured in several parts."""
    ended: bool
    """This entry ends the hold."""


class LimitsAfter(Record):
    """LimitsAfter is an account's limits after an entry."""

    floor: Decimal
    """The lowest balance that a debit may leave. A decimal of the ledger, such as "5.00"."""
    floor_units: int
    """`floor` in minor units: a whole number."""
    ceiling: Decimal | None
    """The highest balance that a credit may leave. Absent: none. A decimal of the ledger, such as "5.00"."""
    ceiling_units: int | None
    """`ceiling` in minor units: a whole number."""
    debt_limit: Decimal
    """The debt limit that the account states. For `@NAME/credits`, it is the limit that the ledger states. 0: none is
    stated, unless `zero_debt_limit` is set. A decimal of the ledger, such as "5.00"."""
    debt_limit_units: int
    """`debt_limit` in minor units: a whole number."""
    zero_debt_limit: bool | None
    """A debt limit of 0 is stated. Absent: false."""


class FreezeAfter(Record):
    """FreezeAfter is an account's freeze flags after an entry."""

    frozen: bool
    """No debits are accepted, except as `suspended` says."""
    frozen_credits: bool
    """No credits either."""
    suspended: bool | None
    """The freeze is a suspension: it refuses only new work, and running work still pays. `frozen` is then true too.
    Absent: false."""


class LowBalanceAfter(Record):
    """LowBalanceAfter is an account's low-balance threshold after an entry."""

    threshold: Decimal
    """An amount; 0: none. A decimal of the ledger, such as "5.00"."""
    threshold_units: int
    """`threshold` in minor units: a whole number."""
    available: Decimal
    """`available` right after. A decimal of the ledger, such as "5.00"."""
    available_units: int
    """`available` in minor units: a whole number."""
    ignore_holds: bool
    """The threshold is compared with `available` plus what is held."""


class TopUpChange(Record):
    """TopUpChange describes how an entry changed a top-up."""

    id: str
    """Its id: the processor's idempotency key."""
    previous_sequence: int
    """Sequence number of the top-up's previous entry; 0: this is its first."""
    amount: Decimal
    """What is credited. The card is charged the same, unless there is a `price`. A decimal of the ledger, such as
    "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    lease: int
    """Number of its newest lease; 0: none yet."""
    until: datetime | None
    """End of the lease, or of the back-off if it was declined: log time. If absent: none, as when a stop has ended the
    top-up uncharged, or the policy has another card by now."""
    lookup_only: bool
    """Under this lease it may be looked up but not charged."""
    ended: bool
    """This entry ends the top-up."""
    needs_charge: bool | None
    """It was declined so often in a row that the next top-up waits for a new charge, as well as for `until`."""
    price: Decimal | None
    """What the card is charged instead of `amount`. Absent: there is no price. A decimal of the ledger, such as
    "5.00"."""
    price_units: int | None
    """`price` in minor units: a whole number."""
    currency: str | None
    """The currency of `price`, which has its decimals. Absent: the ledger's asset."""
    final: bool | None
    """The decline is final: this card is not tried again, unless the policy is set with `retry_card`."""
    reason: str | None
    """Why it was declined, in the worker's words. Absent: the worker gave no reason."""


class TopUpCount(Record):
    """TopUpCount limits the number of top-ups in a sliding window of log time."""

    window: timedelta
    """A duration, 1 second to 400 days. Text with a unit, such as "15m"."""
    limit: int
    """At least 1."""


class TopUpOffer(Record):
    """TopUpOffer is the credit that a top-up policy sells, with its price."""

    amount: Decimal
    """The credit. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    price: Decimal
    """What the card is charged for it. A decimal of the ledger, such as "5.00"."""
    price_units: int
    """`price` in minor units: a whole number."""
    currency: str | None
    """The currency of `price`, which has its decimals. Absent: the ledger's asset."""


class SetTopUpPolicy(Record):
    """SetTopUpPolicy sets, replaces, resumes or removes an account's top-up policy."""

    account: str
    """The account to top up."""
    off: bool
    """Removes the policy. No other field except `account` may be set, unless you send back all that a read has
    returned."""
    threshold: Decimal
    """An amount, more than 0: a top-up is made when less than this is available. A decimal of the ledger, such as
    "5.00"."""
    threshold_units: int
    """`threshold` in minor units: a whole number."""
    amount: Decimal
    """An amount to credit each time, and to charge unless there is a `price`. Set either this or `target`. A decimal of
    the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    target: Decimal
    """An amount, at least the threshold: charge enough to raise `available` to this. The amount is computed when the
    top-up is created, and is cut to fit the ceiling and the limit of sum_cap. A decimal of the ledger, such as
    "5.00"."""
    target_units: int
    """`target` in minor units: a whole number."""
    source_account: str
    """The account of the same ledger that a top-up debits when it succeeds. Empty: the ledger's system account of
    credits. As with any debit, the source's floor and caps apply. No top-up opens while the source is suspended or
    frozen."""
    count_cap: TopUpCount | None
    sum_cap: VelocityCap | None
    back_off: timedelta
    """A duration, 1 second to 400 days: how long to wait after a decline before the next top-up. The wait doubles with
    each decline in a row, up to 7 days. From the eighth decline on, the next top-up also needs a new charge. Text with
    a unit, such as "15m"."""
    key_lifetime: timedelta
    """A duration, 1 minute to 400 days: how long the processor is sure to recognise an idempotency key after its first
    use. After that a top-up is never charged, only looked up. Set it a few minutes below what the processor promises.
    Text with a unit, such as "15m"."""
    payment_reference: str
    """The processor's reference for the customer's card, up to 64 bytes of UTF-8 without control characters. Never use
    a card number: every caller with read access can see it."""
    round_to: Decimal
    """An amount: the charge is rounded up to a multiple of this, or down if it would exceed the ceiling or sum_cap. The
    amount must be a multiple of it; the target and the limit of sum_cap must be at least this. 0: the currency's usual
    unit, such as a cent, or no rounding if the asset is not a currency. A decimal of the ledger, such as "5.00"."""
    round_to_units: int
    """`round_to` in minor units: a whole number."""
    ignore_holds: bool
    """Compare the threshold with `available` plus `held`, so that a large hold alone does not cross it."""
    expires_in: timedelta
    """A duration, in whole seconds, up to 100 years: each top-up buys a paid grant that lasts this long. 0: it credits
    the plain balance, or with a `price` buys a grant that never ends. Text with a unit, such as "15m"."""
    resume: bool
    """Ends a pause and a back-off, but no final decline. If the card has had one and there is no pause, it is refused
    as FINAL_DECLINE. With `account` alone it keeps the present terms, and a policy that is off stays off. Without it, a
    paused policy stays paused."""
    price: Decimal | None
    """What the card is charged for `amount`: more than 0, in whole coins. Each top-up then buys a grant with this
    price. Not together with `target` or `source_account`. Absent: the policy keeps its price, even without `merge`, and
    another `amount` is refused as CONFLICTING_TERMS. A decimal of the ledger, such as "5.00"."""
    price_units: int | None
    """`price` in minor units: a whole number."""
    currency: str | None
    """The currency of `price`, as a code of ISO 4217 such as "USD". The price then has that currency's decimals.
    Absent: it is in the ledger's asset, and is refused if that asset is no currency, or if the policy has another
    currency."""
    as_read: TopUpOffer | None
    retry_card: bool | None
    """Ends the final decline of the policy's card and a back-off, but no pause. Like `resume`, it needs no terms."""
    collect_debt: bool | None
    """Lets top-ups pay what the account owes at this moment, however large that debt is. It allows no later debt, and
    ends no pause or wait. Like `resume`, it needs no terms."""


class GrantValue(Record):
    """GrantValue is the deferred value of a grant: the share of its price that is neither earned nor lost yet."""

    currency: str
    """The currency of the amounts below, which have its decimals. Empty: the ledger's asset."""
    deferred: Decimal
    """The value afterwards. A decimal of the ledger, such as "5.00"."""
    deferred_units: int
    """`deferred` in minor units: a whole number."""
    change: Decimal
    """What the entry added to it. A decimal of the ledger, such as "5.00"."""
    change_units: int
    """`change` in minor units: a whole number."""
    price: Decimal | None
    """In an entry about the grant: what the customer paid for all of it. If an allowance adds to an earlier grant: what
    that addition costs. A decimal of the ledger, such as "5.00"."""
    price_units: int | None
    """`price` in minor units: a whole number."""
    returned: Decimal | None
    """In a revocation: the money that goes back. It is below 0 if a change of plan moves that much of another grant's
    price to this one. Absent: revoked credit returns the value that it had. A decimal of the ledger, such as "5.00"."""
    returned_units: int | None
    """`returned` in minor units: a whole number."""
    forfeited: Decimal | None
    """If the grant was revoked with a `refund`: what the entry adds to breakage. It may be below 0. A decimal of the
    ledger, such as "5.00"."""
    forfeited_units: int | None
    """`forfeited` in minor units: a whole number."""


class GrantPart(Record):
    """GrantPart is one grant's share in an entry."""

    grant: str
    """The grant's id."""
    first_sequence: int
    """Sequence number of the entry that made the grant."""
    amount: Decimal
    """Its share. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    released: bool
    """A hold gave this amount back to the grant. It is not part of the entry's amount."""
    free: bool
    """The customer did not pay for the grant."""
    left: Decimal
    """What is left of the grant afterwards. A decimal of the ledger, such as "5.00"."""
    left_units: int
    """`left` in minor units: a whole number."""
    held: Decimal
    """What holds pin of it afterwards. A decimal of the ledger, such as "5.00"."""
    held_units: int
    """`held` in minor units: a whole number."""
    value: GrantValue | None
    charged_back: bool | None
    """Present and true if a chargeback took this amount, or its reversal gave it back. It counts as revoked, and may be
    0."""
    restricted: bool | None
    """Present and true if the grant pays only for certain codes."""
    waiting: Decimal | None
    """What the grant will bring when it starts. Absent: nothing. A decimal of the ledger, such as "5.00"."""
    waiting_units: int | None
    """`waiting` in minor units: a whole number."""


class GrantChange(Record):
    """GrantChange is a grant right after an entry about it."""

    id: str
    """Its id."""
    first_sequence: int
    """Sequence number of the entry that made it."""
    origin: Literal["caller", "allowance", "rollover", "top_up"]
    """What made it."""
    priority: int
    """Its priority."""
    free: bool
    """The customer did not pay for it."""
    amount: Decimal
    """What was granted. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    left: Decimal
    """What is left. A new grant has less than its amount if it paid off a negative plain balance. A decimal of the
    ledger, such as "5.00"."""
    left_units: int
    """`left` in minor units: a whole number."""
    held: Decimal
    """What holds pin of it. A decimal of the ledger, such as "5.00"."""
    held_units: int
    """`held` in minor units: a whole number."""
    expires_at: datetime | None
    """When it ends; if absent: never."""
    value: GrantValue | None
    only: list[str]
    """The codes that it pays for, each by its name or else its number. Empty: all."""
    starts_at: datetime | None
    """The instant for which it was scheduled. Absent: it began when it was made."""
    waiting: Decimal | None
    """What it will bring when it starts. Absent: nothing. A decimal of the ledger, such as "5.00"."""
    waiting_units: int | None
    """`waiting` in minor units: a whole number."""
    warn: timedelta | None
    """A duration: an entry warns this long before its end. Absent: none does. Text with a unit, such as "15m"."""
    allowance: str | None
    """The name of the allowance that made it, if that has one."""


class SetAllowance(Record):
    """SetAllowance gives an account a grant for each period."""

    account: str
    """The account."""
    off: bool
    """Ends the allowance when the present period has run out, or at once with `prorate`. No other field except
    `account` and `name` may be set, unless you send back all that a read has returned."""
    amount: Decimal
    """An amount for each period, more than 0. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    every: str
    """"day", "week", "month", "year", or a fixed length from "1h" to "400d". Also "2months" to "12months"."""
    from_: str
    """When the first period begins, by the clocks of the time zone: "2027-01-31" or "2027-01-31T06:00". Months that
    begin on the 31st begin on the last day of a shorter month. Empty: at the start of today, or for a fixed length now;
    but an account that has such periods already keeps them."""
    timezone: str
    """The name of the time zone whose calendar counts, such as "Europe/Berlin" or "UTC". Empty: that of the account's
    running allowance, or else UTC. Reads show UTC as empty. Another zone is another schedule, whose present period is
    granted at once."""
    rollover: Decimal
    """An amount: what is unused at the end of a period is carried into the next, up to this much in all. It is spent
    before the new allowance. A decimal of the ledger, such as "5.00"."""
    rollover_units: int
    """`rollover` in minor units: a whole number."""
    times: int
    """The number of periods, counted from the first. 0: no limit."""
    priority: int | None
    """0 to 100. Grants with a lower number are spent first. Absent: 50."""
    free: bool
    """The customer does not pay for it."""
    now: bool
    """If the present period has had less than `amount`, grant the difference at once."""
    price: Decimal | None
    """What the customer pays for each period. A grant that is made `now` costs what the period lacks of it. 0 removes
    the price, so that the credit counts at face value. For periods that cost nothing, set `free`. Absent: the allowance
    keeps its price. A decimal of the ledger, such as "5.00"."""
    price_units: int | None
    """`price` in minor units: a whole number."""
    currency: str | None
    """The currency of `price`, as a code of ISO 4217 such as "USD". The price then has that currency's decimals.
    Absent: it is in the ledger's asset, and is refused if that asset is no currency, or if the allowance has another
    currency."""
    name: str | None
    """Which of the account's allowances: up to 32 of a-z, 0-9, '-', '_', '.'. Absent or empty: the one without a
    name."""
    only: list[str]
    """Up to 8 codes, each a name or a decimal number: its grants pay only for charges with one of them. Empty: the
    allowance keeps its codes."""
    all_codes: bool | None
    """Removes the codes of `only`, so that its next grants pay for all charges."""
    alerts: list[int]
    """Up to 4 shares in percent, 1 to 100: write an entry when this much of a period's credit is spent. A single 0
    removes them. Empty: the allowance keeps its alerts."""
    prorate: bool | None
    """Put `amount` and `price` in force for the rest of the present period, and book the difference at once. With other
    periods, the old plan ends so. The answer's `effect` has the money to charge or refund. Not together with `now`."""
    opening_balance: bool | None
    """The plan is running in another system, where its present period was sold. That period is no new sale, and the
    account gets only `left`. It needs `from`, `left` and `period_ends_at`. If the account has or had this allowance, it
    is refused as ALLOWANCE_EXISTS."""
    left: Decimal | None
    """With `opening_balance`: what is left of the present period: 0 to `amount`. A decimal of the ledger, such as
    "5.00"."""
    left_units: int | None
    """`left` in minor units: a whole number."""
    period_ends_at: datetime | None
    """With `opening_balance`: when the period that `left` belongs to ends,. If that has passed, the operation is
    refused as GRANT_ENDED. If the schedule's present period has another end, it is refused as CONFLICTING_TERMS."""


class ChargebackRecord(Record):
    """ChargebackRecord says what a chargeback took."""

    payment_sequence: int
    """Sequence number of the entry of the credit, grant or top-up."""
    amount: Decimal
    """The money that went back to the customer. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    currency: str
    """The currency of `amount` and `breakage`, which have its decimals. Empty: the ledger's asset."""
    expired: Decimal
    """How much of the credit had expired. It is not part of the entry's amount. A decimal of the ledger, such as
    "5.00"."""
    expired_units: int
    """`expired` in minor units: a whole number."""
    breakage: Decimal
    """What comes off breakage. It may be below 0 for a rollover. A decimal of the ledger, such as "5.00"."""
    breakage_units: int
    """`breakage` in minor units: a whole number."""


class AllowanceAlert(Record):
    """AllowanceAlert says that the spending of an allowance's period has reached a level."""

    name: str
    """The allowance's name. Empty: the one without a name."""
    percent: int
    """The level, in percent of `credit`."""
    spent: Decimal
    """What was spent of `credit`. What is held does not count. A decimal of the ledger, such as "5.00"."""
    spent_units: int
    """`spent` in minor units: a whole number."""
    credit: Decimal
    """The period's credit with what was carried into it. A decimal of the ledger, such as "5.00"."""
    credit_units: int
    """`credit` in minor units: a whole number."""
    started_at: datetime
    """When the period began."""
    ends_at: datetime
    """When the period ends."""


class RefusingCap(Record):
    """RefusingCap is the cap that refused an operation."""

    limit: Decimal
    """Its limit. A decimal of the ledger, such as "5.00"."""
    limit_units: int
    """`limit` in minor units: a whole number."""
    period: str
    """A calendar cap: "day", "week", "month", "year" or "total"."""
    timezone: str
    """A calendar cap: its time zone. Empty: UTC."""
    window: timedelta
    """A rolling cap: its window. "0s" for a calendar cap. Text with a unit, such as "15m"."""
    room_at: datetime | None
    """When there is room for the amount again, unless more is spent. If absent: waiting does not help, because the cap
    is a total one, or the amount is above the limit."""
    code: int | None
    """If the cap is only for certain codes: the number of the one that was refused."""


class LabelKeys(Record):
    """LabelKeys says which labels an operation has changed."""

    set: list[str]
    """The keys that were given a value, sorted."""
    removed: list[str]
    """The keys that were removed, sorted."""


class TopUpHeldBack(Record):
    """TopUpHeldBack says what a top-up that is due waits for."""

    obstacle: Literal["paused", "unused", "frozen", "ceiling", "back_off", "count_cap", "sum_cap", "grants", "source", "debt", "final_decline"]
    """A cap, the ceiling, room for its grant, a large debt, or the back-off after a cancelled top-up."""
    until: datetime | None
    """The top-up does not open before this log time,. It opens later if its amount grows meanwhile. If absent: the
    obstacle has no fixed end."""


class Entry(Record):
    """Entry is the immutable record of an operation that took effect."""

    account: str | None
    """The account that the entry is about: the subaccount that spent, the sender of a transfer, or else the
    customer."""
    sequence: int
    """Position in the journal, from 1, without gaps."""
    log_time: datetime
    """Log time."""
    kind: Literal["credit", "debit", "transfer", "ledger_created", "account_created", "limits_set", "frozen_set", "account_closed", "hold_created", "hold_captured", "hold_voided", "hold_extended", "hold_expired", "up_to", "reversal", "velocity_set", "low_balance_set", "low_balance", "top_up_policy_set", "top_up_opened", "top_up_leased", "top_up_succeeded", "top_up_declined", "top_up_unknown", "top_up_cancelled", "grant_created", "grant_extended", "grant_revoked", "grant_expired", "allowance_set", "allowance_granted", "grant_carried", "cap_alert", "debt_paid", "payout", "chargeback", "grant_scheduled", "grant_started", "grant_ending", "allowance_alert", "code_caps_set", "cap_extra_added", "cap_refused", "labels_set", "balance_recovered", "top_up_held_back", "past_payment"]
    """What it records."""
    operation_id: str
    """The operation's id."""
    debit_account: str
    """The account that was debited; empty if none was."""
    credit_account: str
    """The account that was credited, or the one that the entry is about."""
    amount: Decimal
    """An amount; 0 for entries without an amount. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    debit_posted: Decimal
    """Posted balance of the debited account right after. A decimal of the ledger, such as "5.00"."""
    debit_posted_units: int
    """`debit_posted` in minor units: a whole number."""
    credit_posted: Decimal
    """Posted balance of the credited account right after. A decimal of the ledger, such as "5.00"."""
    credit_posted_units: int
    """`credit_posted` in minor units: a whole number."""
    event_time: datetime | None
    """The caller's event time; if absent: not given."""
    code: int
    """The caller's code."""
    reference: str
    """The caller's reference."""
    hold: HoldChange | None
    asked: Decimal
    """Up-to transfers, extra room, a cap's refusal, and a past payment: the requested amount. A decimal of the ledger,
    such as "5.00"."""
    asked_units: int
    """`asked` in minor units: a whole number."""
    reversed_sequence: int
    """Reversals: sequence number of the entry that was reversed."""
    caps: list[VelocityCap]
    """Caps set: the rolling caps of that list after the change."""
    ledger: str
    """The ledger of its accounts."""
    scale: int
    """Scale of all amounts in it: decimal places of a minor unit."""
    asset: str
    """Ledger created: what it counts."""
    limits: LimitsAfter | None
    freeze: FreezeAfter | None
    low_balance: LowBalanceAfter | None
    top_up: TopUpChange | None
    top_up_policy: SetTopUpPolicy | None
    due_time: datetime | None
    """Expiries and renewals: the instant from which the entry counts. It may be earlier than `log_time`. If absent: it
    counts from `log_time`."""
    parts: list[GrantPart]
    """The grants that paid the amount, that a hold pinned or released, that a refund went back to, or that a rollover
    came from. What they do not cover of the amount is plain balance."""
    grant: GrantChange | None
    overrun: bool
    """The debit or transfer was allowed to overrun."""
    excess: Decimal
    """A capture above its hold: the amount of the next entry, which books the rest. An amount. A decimal of the ledger,
    such as "5.00"."""
    excess_units: int
    """`excess` in minor units: a whole number."""
    spenders: list[str]
    """If an account with a parent spent the money, or a refund gives it back: that account, then its ancestors without
    the root. The entry is in the statement of each."""
    payer: str
    """If there are `spenders`: their root, which is the debited or the credited account."""
    parent: str
    """Account opened: its parent, if it has one."""
    allowance: SetAllowance | None
    calendar_caps: list[CalendarCap]
    """Caps set: the calendar caps of that list after the change."""
    alert: CalendarCapUse | None
    code_name: str
    """The name that `code` has now; empty if it has none. It is looked up when the entry is read, and is no part of the
    entry's history."""
    caller: str
    """Who asked for it, as the leader has authenticated them: "token:NAME", "cert:NAME", or "console:PERSON". Without
    TLS it is "anonymous". What Ballast does by itself, such as an expiry, has "system", and what a restore does has
    "restore". Empty: the entry is older than cluster version 4. "unknown": its operation was under way while that
    version was raised."""
    chargeback: ChargebackRecord | None
    disputed: Decimal | None
    """What the entry added to the account's debt from chargebacks. It is negative if such debt was paid or cancelled.
    Absent: nothing. A decimal of the ledger, such as "5.00"."""
    disputed_units: int | None
    """`disputed` in minor units: a whole number."""
    reverses_payout: bool | None
    """Present and true if this is the reversal of a payout."""
    debit_restricted: Decimal | None
    """What the debited account has left of credit for certain codes right after. Absent: none. A decimal of the ledger,
    such as "5.00"."""
    debit_restricted_units: int | None
    """`debit_restricted` in minor units: a whole number."""
    credit_restricted: Decimal | None
    """The same for the credited account. A decimal of the ledger, such as "5.00"."""
    credit_restricted_units: int | None
    """`credit_restricted` in minor units: a whole number."""
    allowance_alert: AllowanceAlert | None
    only: list[str]
    """Entries about caps for certain codes: those codes, each by its name or else its number."""
    only_numbers: list[int]
    """The numbers of these codes, which stay the same when a code is renamed."""
    cap: CalendarCapUse | None
    refusing_cap: RefusingCap | None
    group_place: Literal["first", "middle", "last"] | None
    """Where its operation stood in an atomic group. Automatic entries, and the second one of an overrun, lie between
    those that have it. Absent: it was in none, or the entry is older than cluster version 4."""
    opening_balance: bool | None
    """Present and true if this credit, debit or new grant books a balance from another system, also as an allowance's
    period, and on the reversal of such an entry. It is neither a sale nor usage."""
    inherited_code: int | None
    """A capture, its overrun or a reversal without a `code`: the code of its hold or charge, under which reports count
    it. 0 if that has none. Absent for other entries, and if the entry of that hold or charge has expired."""
    inherited_code_name: str | None
    """The name that `inherited_code` has now. Absent: it has none."""
    other_debt: Decimal | None
    """What a new grant has paid of debt that no charge made, such as an overdraft from a transfer. An amount. It is
    negative if the refund of that grant brings the debt back. Absent: nothing. A decimal of the ledger, such as
    "5.00"."""
    other_debt_units: int | None
    """`other_debt` in minor units: a whole number."""
    label_keys: LabelKeys | None
    uncharged: Decimal | None
    """The part of a charge's cost that the debt limit did not cover. It is present, even as 0, on the capture or debit
    with which a charge begins. The cost is the sum of `amount`, `excess` and `uncharged`. A decimal of the ledger, such
    as "5.00"."""
    uncharged_units: int | None
    """`uncharged` in minor units: a whole number."""
    held_back: TopUpHeldBack | None
    pauses_top_ups: bool | None
    """Present and true if this chargeback or refund has paused the account's top-ups. Absent in an entry that is older
    than cluster version 13."""
    charged_hold: str | None
    """The debit of a charge whose hold was not open: the id of that hold. Before cluster version 14, it is absent, and
    such a debit has that id as its reference unless the caller gave one."""
    unpaid: Decimal | None
    """What the entry added to the account's debt that is delivered and unpaid. That is what charges owe beyond the
    overdraft, and it is earned when it is paid. It is negative if such debt was paid, refunded or written off. The
    account is the debited one of a debit, a capture, a chargeback or the reversal of a write-off, and otherwise the
    credited one. Absent: nothing. A decimal of the ledger, such as "5.00"."""
    unpaid_units: int | None
    """`unpaid` in minor units: a whole number."""
    write_off: bool | None
    """Present and true if this credit writes off debt, and on the reversals of such a credit. No money was paid or
    returned. A reversal by "system" follows a refund or a won dispute."""
    bad_debt: Decimal | None
    """The part of a write-off or of its reversal that the books had as receivable. Absent: nothing. A decimal of the
    ledger, such as "5.00"."""
    bad_debt_units: int | None
    """`bad_debt` in minor units: a whole number."""
    renewal: bool | None
    """Present and true if the calendar, and no caller, has begun an allowance's period with this grant. Absent in an
    entry that is older than cluster version 14."""


class GetStatementAnswer(Record):
    """GetStatementResponse is one page of a statement."""

    entries: list[Entry]
    """Newest first, or oldest first with `forward`. A short page is not necessarily the last."""
    next_before_sequence: int
    """Pass it as before_sequence for the next page. 0: this was the last, or `forward` is set."""
    scale: int
    """The ledger's scale."""
    state: ReadState
    next_after_sequence: int
    """With `forward`, pass it as after_sequence for the next page. 0: this was the last, or `forward` is not set."""


class GetPastBalanceAnswer(Record):
    """GetPastBalanceResponse is a past balance."""

    posted: Decimal
    """Posted balance at that point. The held amount is not reported. A decimal of the ledger, such as "5.00"."""
    posted_units: int
    """`posted` in minor units: a whole number."""
    ledger: str
    """The account's ledger."""
    scale: int
    """The ledger's scale."""
    sequence: int
    """Sequence number of the last entry, of any account, that counts; 0: none."""
    last_sequence: int
    """Sequence number of the account's newest entry then; 0: it had none."""
    final: bool
    """True if this answer cannot change. If log time has not passed the requested time yet, the answer is the balance
    so far and is not final."""
    state: ReadState
    restricted: Decimal | None
    """What was left of credit for certain codes at that point. Absent: none. A decimal of the ledger, such as
    "5.00"."""
    restricted_units: int | None
    """`restricted` in minor units: a whole number."""


class GetUsageAnswer(Record):
    """GetUsageResponse has the sums of one account."""

    head: ReportHead
    account: str
    """Id of the account."""
    sums: Sums
    free: Sums | None
    codes: list[CodeSums]
    """The movements by code, in order of code."""
    children: list[ChildSums]
    """The movements by child account, in order of id. What the account spent itself is in none."""
    days: list[DaySums]
    """The movements by day, oldest first."""
    unknown_codes: int
    """Number of captures and reversals that count under no code, because the entry that has their code has expired."""
    state: ReadState


class Spender(Record):
    """Spender is an account with a parent, and what it has spent."""

    account: str
    """Id of the account."""
    parent: str
    """Id of its parent."""
    ledger: str
    """The account's ledger."""
    scale: int
    """Scale of `spent`: decimal places of a minor unit."""
    spent: Decimal
    """Its own charges and transfers, less refunds. What is held does not count, and accounts below it have rows of
    their own. A decimal of the ledger, such as "5.00"."""
    spent_units: int
    """`spent` in minor units: a whole number."""


class ListSpendersAnswer(Record):
    """ListSpendersResponse is a page of spenders."""

    spenders: list[Spender]
    """The one that spent the most is first. Of equal ones, the oldest is."""
    next_page_token: str
    """For the next page. Empty: this was the last."""
    state: ReadState


class ReferenceTotal(Record):
    """ReferenceTotal adds up the charges with one reference, of an account and of those below it."""

    reference: str
    """The reference. Empty: the charges that have none."""
    charges: int
    """Number of charges. A charge above its hold counts once."""
    used: Decimal
    """Their sum. As in reports, transfers to other accounts do not count. A decimal of the ledger, such as "5.00"."""
    used_units: int
    """`used` in minor units: a whole number."""
    refunded: Decimal
    """The sum of the refunds. A decimal of the ledger, such as "5.00"."""
    refunded_units: int
    """`refunded` in minor units: a whole number."""
    uncharged: Decimal | None
    """What the charges could not book. Absent: 0. A decimal of the ledger, such as "5.00"."""
    uncharged_units: int | None
    """`uncharged` in minor units: a whole number."""
    first_time: datetime | None
    """When the first charge counts, by the period's basis. If absent: there is no charge."""
    last_time: datetime | None
    """When the last charge counts, likewise."""


class GetReferenceTotalAnswer(Record):
    """GetReferenceTotalResponse has the total of one reference."""

    head: ReportHead
    total: ReferenceTotal
    state: ReadState


class ListReferenceTotalsAnswer(Record):
    """ListReferenceTotalsResponse is a page of totals."""

    head: ReportHead
    totals: list[ReferenceTotal]
    """In order of `used` less `refunded`, the largest first, and then in order of reference."""
    next_page_token: str
    """For the next page. Empty: this was the last."""
    state: ReadState


class HistoryRow(Record):
    """HistoryRow is a day's charges or refunds with one reference, an expiry, or one other change of the customer's
    credit or money."""

    kind: Literal["charge", "refund", "purchase", "gift", "expiry", "transfer", "adjustment", "write_off"]
    """What happened."""
    date: str
    """The day in the request's time zone, such as 2026-11-30."""
    time: datetime
    """When the row's newest entry counts."""
    amount: Decimal
    """What the row added to the balance. It is negative for charges, and 0 if only money moved. A decimal of the
    ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    reference: str
    """The reference. Charges and refunds have the reference in whose total they count. Empty: none."""
    count: int
    """Number of charges, refunds, expiries or revocations that the row combines."""
    price: Decimal | None
    """What the customer paid. It is negative if money went back. Credit without a stated price costs its face value if
    the ledger counts a currency. Absent: no money moved. A decimal of the ledger, such as "5.00"."""
    price_units: int | None
    """`price` in minor units: a whole number."""
    currency: str | None
    """The currency of `price`, which has its decimals. Absent: the ledger's asset."""
    spender: str | None
    """The subaccount that made all of the row's charges, refunds or its transfer. Absent: the account itself made them,
    or several accounts did."""
    origin: Literal["plan", "pack", "top_up"] | None
    """Where the credit came from that the row adds or takes back. Absent: the row is a charge, a refund or a transfer,
    or it is about a plain credit."""


class ListHistoryAnswer(Record):
    """ListHistoryResponse is a page of a customer's history."""

    rows: list[HistoryRow]
    """The rows, in order of their newest entries, newest first."""
    next_page_token: str
    """For the next page. Empty: this was the last."""
    truncated: bool
    """True on the last page if older entries of the account have expired. The rows then do not add up to the
    balance."""
    ledger: str
    """The account's ledger."""
    asset: str
    """The ledger's asset."""
    scale: int
    """Scale of the amounts: decimal places of a minor unit."""
    state: ReadState


class EventPart(Record):
    """A grant's share in an event."""

    grant: str
    """The grant's id."""
    effect: str
    """What happened to the share: spent, held, released, refunded or carried."""
    amount: Decimal
    """The share. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    free: bool
    """The customer did not pay for the grant."""
    left: Decimal | None
    """What can still be spent of the grant afterwards. A decimal of the ledger, such as "5.00"."""
    left_units: int | None
    """`left` in minor units: a whole number."""


class Event(Record):
    """An entry or a refusal on an account."""

    time: datetime
    """The instant from which the event counts."""
    log_time: datetime | None
    """When its entry was written, if that was later."""
    event_time: datetime | None
    """The caller's event time, if it differs from `time`."""
    what: str
    """The kind of the entry, or "refused"."""
    sequence: int | None
    """Sequence number of the entry."""
    amount: Decimal
    """What the entry added to the account. For an open hold, what it holds. For a refusal, what was asked for. A
    decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    balance: Decimal | None
    """Posted balance after the entry. An account with a parent has none. A decimal of the ledger, such as "5.00"."""
    balance_units: int | None
    """`balance` in minor units: a whole number."""
    available: Decimal | None
    """What was available when the operation was refused. A decimal of the ledger, such as "5.00"."""
    available_units: int | None
    """`available` in minor units: a whole number."""
    reason: str | None
    """Why it was refused, for people."""
    code: int | None
    """The caller's code of the entry."""
    code_name: str | None
    """The name of that code."""
    inherited_code: int | None
    """A capture or a refund without a code: that of its hold or charge, under which it counts."""
    inherited_code_name: str | None
    """The name of that code."""
    reference: str | None
    """The caller's reference."""
    operation: str | None
    """The operation's id."""
    caller: str | None
    """Who made the entry, as in `Entry`. A refusal has none."""
    refused_by: str | None
    """The level above this account that refused."""
    cap: str | None
    """The cap that refused, and when it has room again, for people."""
    twice_of: int | None
    """An earlier entry with the same reference and amount: a likely duplicate."""
    undone_by: int | None
    """The entry after which all of it was given back."""
    refunded: Decimal | None
    """The sum of its reversals. A decimal of the ledger, such as "5.00"."""
    refunded_units: int | None
    """`refunded` in minor units: a whole number."""
    uncharged: Decimal | None
    """The part of a charge's cost that was not booked. Only a charge's first entry has it. A decimal of the ledger,
    such as "5.00"."""
    uncharged_units: int | None
    """`uncharged` in minor units: a whole number."""
    refunded_by: list[int] | None
    """The entries of its reversals, oldest first."""
    spender: str | None
    """The account below this one that spent the amount."""
    grant: str | None
    """The grant that the entry is about."""
    parts: list[EventPart] | None
    """The grants that paid, or got money back."""
    next: str
    """The command for the next step."""


class Activity(Record):
    """A page of an account's activity."""

    account: Account
    events: list[Event]
    """Newest first."""
    next_page_token: str
    """For the next page. Empty: this was the last."""
    refusals_missing: bool
    """Always false."""


class Result(Record):
    """Result is the final answer to one attempt of one operation."""

    code: Literal["applied", "invalid", "conflict", "superseded", "too_old", "too_early", "group_refused", "unknown_ledger", "unknown_account", "ledger_exists", "account_exists", "ledger_mismatch", "account_closed", "account_frozen", "insufficient_funds", "ceiling_exceeded", "overflow", "not_empty", "limit_reached", "unknown_hold", "hold_exists", "hold_captured", "hold_voided", "hold_expired", "exceeds_hold", "same_account", "version_mismatch", "velocity_exceeded", "unknown_entry", "not_reversible", "already_reversed", "exceeds_entry", "unknown_top_up", "top_up_ended", "top_up_leased", "top_up_open", "entry_expired", "bound_exceeded", "unknown_grant", "grant_exists", "grant_ended", "too_many_grants", "spends_grants", "has_parent", "has_children", "too_many_levels", "exceeds_grant", "not_a_payment", "exceeds_payment", "currency_mismatch", "price_needed", "restricted_credit", "too_many_allowances", "unknown_cap", "too_many_caps", "daily_limit_exceeded", "hold_reserved", "allowance_off", "incomplete_terms", "conflicting_terms", "label_mismatch", "too_many_labels", "hold_mismatch", "hold_in_parts", "refund_too_late", "drops_terms", "top_up_policy_off", "forfeits_credit", "part_of_group", "top_up_too_small", "allowance_exists", "final_decline", "exceeds_debt"]
    """The outcome."""
    replayed: bool
    """True if the operation was answered before this request, and this repeats that answer."""
    attempt: int
    """The attempt that this answer belongs to. If the operation took effect under another attempt, it is that attempt.
    If only an entry from before cluster version 3 has the id, it is the attempt of the retry."""
    sequence: int
    """APPLIED: the entry's sequence number, from 1. CONFLICT: the sequence number of the operation that used the id, or
    0 if that was refused. Otherwise 0, as for a charge of 0 that had no hold to void."""
    debit_posted: Decimal | None
    """APPLIED: posted balance of the debited account right after the operation. For a credit, that is the system
    account. For operations on holds, and those on top-ups that move nothing, it is the hold's or top-up's account. 0
    for operations on one account without an amount. A decimal of the ledger, such as "5.00"."""
    debit_posted_units: int
    """`debit_posted` in minor units: a whole number."""
    credit_posted: Decimal | None
    """APPLIED: posted balance of the credited account right after the operation. For a debit, that is the system
    account. For operations on one account without an amount, it is that account. 0 if `amount` is set. A decimal of the
    ledger, such as "5.00"."""
    credit_posted_units: int
    """`credit_posted` in minor units: a whole number."""
    available: Decimal | None
    """APPLIED: `available` right after the operation, or the current value if the id was only found in history. It is
    that of the debited account for a debit or transfer, the credited one for a credit, the account of a hold or top-up,
    and otherwise the named account. INSUFFICIENT_FUNDS: what was available (for SetLimits, the balance minus holds).
    CEILING_EXCEEDED: the room left below the ceiling. EXCEEDS_HOLD: what is still held. VELOCITY_EXCEEDED: the room
    left by the caps. EXCEEDS_ENTRY: what the entry moved. BOUND_EXCEEDED: what the bound allows. EXCEEDS_GRANT: what is
    left of the grant. A decimal of the ledger, such as "5.00"."""
    available_units: int
    """`available` in minor units: a whole number."""
    asked: Decimal | None
    """Refusals that compare an amount: the requested amount. A decimal of the ledger, such as "5.00"."""
    asked_units: int
    """`asked` in minor units: a whole number."""
    account: str
    """The account that a refusal is about, or the account of the hold or top-up that it is about. EXCEEDS_ENTRY: the
    account whose version a reversal checks. GetOperation leaves it empty if the account does not exist. If an account
    with a parent spends, it is the level that refused."""
    failed_member: int
    """GROUP_REFUSED: the position in the group, from 0, of the operation that was refused for a reason of its own."""
    amount: Decimal | None
    """APPLIED: the amount that was held, captured, released by a void, or moved by an up-to transfer, a bounded change,
    a reversal, a revocation, a payout, a chargeback or a successful top-up. For an extension, the amount held; for a
    lease, the amount to charge. For a charge, what was booked. Otherwise 0. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    version: int
    """VERSION_MISMATCH: the version that the account has."""
    answered_at: datetime | None
    """If `replayed`: when the answer was first given, log time."""
    cap: RefusingCap | None
    restricted: Decimal | None
    """APPLIED: what is left of credit for certain codes. It belongs to the same account as `available`, or to its root,
    and is as recent as that. Absent: none. A decimal of the ledger, such as "5.00"."""
    restricted_units: int | None
    """`restricted` in minor units: a whole number."""
    next_allowance_at: datetime | None
    """INSUFFICIENT_FUNDS: when an allowance next brings credit that could pay. Absent: none will."""
    uncharged: Decimal | None
    """APPLIED: the part of a charge's cost that was not booked. Absent: nothing. A decimal of the ledger, such as
    "5.00"."""
    uncharged_units: int | None
    """`uncharged` in minor units: a whole number."""
    top_up_open: bool | None
    """A refused attempt to spend: the account that pays has an open top-up, which this refusal may have opened. Ask the
    customer to wait instead of paying again. A repeated answer has the current value. Absent: it has none, or its top-
    ups are stopped."""
    effect: Effect | None
    dropped_terms: list[str]
    """DROPS_TERMS: the terms that the operation would have removed, as in Effect.removed. A rolling cap is named
    "caps", and the alerts of any cap "alerts"."""


class Refusal(Record):
    """Refusal is an operation that was refused."""

    operation_id: str
    """Id of the operation. Empty: it had more than 16 bytes, and was refused before cluster version 2."""
    time: datetime
    """Log time of the refusal."""
    kind: Literal["credit", "debit", "transfer", "ledger_created", "account_created", "limits_set", "frozen_set", "account_closed", "hold_created", "hold_captured", "hold_voided", "hold_extended", "hold_expired", "up_to", "reversal", "velocity_set", "low_balance_set", "low_balance", "top_up_policy_set", "top_up_opened", "top_up_leased", "top_up_succeeded", "top_up_declined", "top_up_unknown", "top_up_cancelled", "grant_created", "grant_extended", "grant_revoked", "grant_expired", "allowance_set", "allowance_granted", "grant_carried", "cap_alert", "debt_paid", "payout", "chargeback", "grant_scheduled", "grant_started", "grant_ending", "allowance_alert", "code_caps_set", "cap_extra_added", "cap_refused", "labels_set", "balance_recovered", "top_up_held_back", "past_payment"]
    """The entry that it would have made."""
    result: Result
    reference: str
    """The caller's reference, kept from cluster version 2 on."""
    spender: str
    """Set if a level above the operation's account refused, which `result.account` then names: the account that was to
    spend. GetRefusals lists the refusal for this account."""
    charge: bool | None
    """Present and true if the operation was a charge. Its `kind` is then that of a debit."""


class GetRefusalsAnswer(Record):
    """GetRefusalsResponse has the refusals."""

    refusals: list[Refusal]
    """Newest first."""
    state: ReadState
    next_page_token: str | None
    """For the next page. Empty: this was the last."""


class HoldRecord(Record):
    """HoldRecord is a hold's state."""

    id: str
    """Its id: that of the operation that made it."""
    account: str
    """The account whose money it holds."""
    ledger: str
    """The account's ledger."""
    scale: int
    """Scale of the amounts below: decimal places of a minor unit."""
    state: Literal["open", "captured", "voided", "expired"]
    """Its state. A hold past its expiry time is shown as open until the expiry is processed, but accepts no
    operations."""
    amount: Decimal
    """Held when it was made. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    captured: Decimal
    """Captured so far. A decimal of the ledger, such as "5.00"."""
    captured_units: int
    """`captured` in minor units: a whole number."""
    remaining: Decimal
    """Held now; 0 once it has ended. What is neither captured nor remaining was given back. A decimal of the ledger,
    such as "5.00"."""
    remaining_units: int
    """`remaining` in minor units: a whole number."""
    in_parts: bool
    """It may be captured in several parts."""
    created: datetime
    """Log time of its creation."""
    expires: datetime
    """Log time at which it expires."""
    ended: datetime | None
    """Log time of its end. Absent while it is open."""
    first_sequence: int
    """Sequence number of the entry that made it."""
    last_sequence: int
    """Sequence number of its newest entry, which names the one before."""
    spender: str
    """The account with a parent that made the hold, if any. `account` is then its root."""


class ListHoldsAnswer(Record):
    """ListHoldsResponse is one page."""

    holds: list[HoldRecord]
    """Newest first. A short or empty page is not necessarily the last."""
    next_page_token: str
    """For the next page. Empty: this was the last."""
    state: ReadState


class GrantRecord(Record):
    """GrantRecord is a grant."""

    id: str
    """Its id: that of the operation or the top-up that made it, or one derived from the allowance's period."""
    account: str
    """Its account."""
    ledger: str
    """The account's ledger."""
    scale: int
    """Scale of the amounts below: decimal places of a minor unit."""
    state: Literal["open", "spent", "expired", "revoked", "scheduled"]
    """Its state."""
    origin: Literal["caller", "allowance", "rollover", "top_up"]
    """What made it."""
    priority: int
    """Grants with a lower number are spent first."""
    free: bool
    """The customer did not pay for it."""
    amount: Decimal
    """What was granted. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    left: Decimal
    """What can still be spent. A decimal of the ledger, such as "5.00"."""
    left_units: int
    """`left` in minor units: a whole number."""
    held: Decimal
    """Pinned by open holds. It can be captured even after the grant has ended. A decimal of the ledger, such as
    "5.00"."""
    held_units: int
    """`held` in minor units: a whole number."""
    spent: Decimal
    """Spent and not refunded. It includes what the grant paid off of a negative plain balance. A decimal of the ledger,
    such as "5.00"."""
    spent_units: int
    """`spent` in minor units: a whole number."""
    expired: Decimal
    """Expired. A decimal of the ledger, such as "5.00"."""
    expired_units: int
    """`expired` in minor units: a whole number."""
    revoked: Decimal
    """Taken back by revocations and chargebacks. A decimal of the ledger, such as "5.00"."""
    revoked_units: int
    """`revoked` in minor units: a whole number."""
    carried: Decimal
    """Carried into the next period's rollover. A decimal of the ledger, such as "5.00"."""
    carried_units: int
    """`carried` in minor units: a whole number."""
    created: datetime
    """When it was made."""
    expires_at: datetime | None
    """When it ends or ended; if absent: never."""
    first_sequence: int
    """Sequence number of the entry that made it; 0: an allowance's entry is not written yet."""
    last_sequence: int
    """Sequence number of the newest entry that changed it."""
    price: Decimal | None
    """What the customer paid for it. Absent: it has no price. A decimal of the ledger, such as "5.00"."""
    price_units: int | None
    """`price` in minor units: a whole number."""
    currency: str | None
    """The currency of `price` and `deferred`, which have its decimals. Absent: the ledger's asset."""
    deferred: Decimal | None
    """The share of `price` that is neither earned nor lost yet. A decimal of the ledger, such as "5.00"."""
    deferred_units: int | None
    """`deferred` in minor units: a whole number."""
    only: list[str]
    """The codes that it pays for, each by its name or else its number. Empty: all."""
    starts_at: datetime | None
    """The instant for which it was scheduled. Absent: it began when it was made."""
    waiting: Decimal | None
    """What it will bring when it starts. Absent: nothing. A decimal of the ledger, such as "5.00"."""
    waiting_units: int | None
    """`waiting` in minor units: a whole number."""
    warn: timedelta | None
    """A duration: an entry warns this long before its end. Absent: none does. Text with a unit, such as "15m"."""
    allowance: str | None
    """The name of the allowance that made it, if that has one."""


class ListGrantsAnswer(Record):
    """ListGrantsResponse is a page of grants."""

    grants: list[GrantRecord]
    """The grants."""
    next_page_token: str
    """For the next page. Empty: this was the last."""
    state: ReadState


class GetAllowanceAnswer(Record):
    """GetAllowanceResponse has an account's allowance."""

    allowance: SetAllowance | None
    ledger: str
    """The account's ledger."""
    scale: int
    """Scale of the amounts: decimal places of a minor unit."""
    period: int
    """The number of the present period, from 1; 0: none is running."""
    started_at: datetime | None
    """When the present period began; if absent: none is running."""
    ends_at: datetime | None
    """When the present period ends; if absent: none is running."""
    renews_at: datetime | None
    """When the next grant is made; if absent: none follows."""
    state: ReadState | None
    cut_by_ceiling: bool
    """The account's ceiling left no room for all of the present period's grant."""
    credit: Decimal | None
    """The present period's credit with what was carried into it. Absent: none. A decimal of the ledger, such as
    "5.00"."""
    credit_units: int | None
    """`credit` in minor units: a whole number."""
    spent: Decimal | None
    """What was spent of `credit`. What is held does not count. Absent with `credit`. A decimal of the ledger, such as
    "5.00"."""
    spent_units: int | None
    """`spent` in minor units: a whole number."""


class ListAllowancesAnswer(Record):
    """ListAllowancesResponse has all allowances of an account."""

    allowances: list[GetAllowanceAnswer]
    """In order of name, each without `state`. One that has ended stays until a new name needs its place."""
    state: ReadState


class GetTopUpPolicyAnswer(Record):
    """GetTopUpPolicyResponse has an account's policy and the state of its top-ups."""

    policy: SetTopUpPolicy | None
    ledger: str
    """The account's ledger."""
    scale: int
    """Scale of the amounts: decimal places of a minor unit."""
    open_top_up: str
    """Id of the open top-up; empty: there is none."""
    made: int
    """Top-ups made so far."""
    declines: int
    """Declined in a row."""
    rests_until: datetime | None
    """Log time at which the back-off after a decline ends; if absent: no back-off applies."""
    looks_at: datetime | None
    """Log time at which the account is checked again because of a back-off or a cap; if absent: no check is
    scheduled."""
    counted: int
    """What counts against count_cap now."""
    summed: Decimal
    """What counts against sum_cap now. A decimal of the ledger, such as "5.00"."""
    summed_units: int
    """`summed` in minor units: a whole number."""
    state: ReadState
    paused: bool
    """A payment was refunded or charged back. No top-up is created until the policy is resumed. After a refund,
    removing the policy ends the pause too."""
    held_back: Literal["paused", "unused", "frozen", "ceiling", "back_off", "count_cap", "sum_cap", "grants", "source", "debt", "final_decline"] | None
    """Why the account has no open top-up although it is below its threshold. Absent: it is not below, or has one."""
    paused_at: datetime | None
    """Log time at which the pause began. Absent if there is no pause, or if it began before cluster version 13."""
    paused_by: str | None
    """What has caused the pause: "refund" or "chargeback". Absent if there is no pause, or if it began before cluster
    version 12."""
    final_decline: bool | None
    """The policy's card has had a final decline. No top-up opens until the card changes, or the policy is set with
    `retry_card`."""
    decline_reason: str | None
    """The reason for the account's last decline. Absent if it had none, if it was that of another card, or if a success
    has followed, or the card may be tried afresh."""
    obstacles: list[str]
    """Every obstacle that waiting does not end, even while the account is not below its threshold: "paused",
    "final_decline", "source", "debt" and "frozen". These are names of TopUpObstacle."""


class AppliedAmount(Applied):
    """An operation that took effect, with its amount and the balance."""

    amount: Decimal
    """What was moved, held or released. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    posted: Decimal
    """The account's posted balance afterwards. For a transfer, that of the debited account. A decimal of the ledger,
    such as "5.00"."""
    posted_units: int
    """`posted` in minor units: a whole number."""
    available: Decimal
    """What the account had available afterwards. A decimal of the ledger, such as "5.00"."""
    available_units: int
    """`available` in minor units: a whole number."""


class AppliedCharge(Applied):
    """A charge, with what was booked and what was not."""

    amount: Decimal
    """What was moved, held or released. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    uncharged: Decimal
    """For a charge, the part of its cost that was not booked. A decimal of the ledger, such as "5.00"."""
    uncharged_units: int
    """`uncharged` in minor units: a whole number."""
    posted: Decimal
    """The account's posted balance afterwards. For a transfer, that of the debited account. A decimal of the ledger,
    such as "5.00"."""
    posted_units: int
    """`posted` in minor units: a whole number."""
    available: Decimal
    """What the account had available afterwards. A decimal of the ledger, such as "5.00"."""
    available_units: int
    """`available` in minor units: a whole number."""


class AppliedTransfer(Applied):
    """A transfer that took effect."""

    amount: Decimal
    """What was moved, held or released. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    posted: Decimal
    """The account's posted balance afterwards. For a transfer, that of the debited account. A decimal of the ledger,
    such as "5.00"."""
    posted_units: int
    """`posted` in minor units: a whole number."""
    available: Decimal
    """What the account had available afterwards. A decimal of the ledger, such as "5.00"."""
    available_units: int
    """`available` in minor units: a whole number."""
    credit_posted: Decimal
    """For a transfer, the posted balance of the credited account afterwards. A decimal of the ledger, such as
    "5.00"."""
    credit_posted_units: int
    """`credit_posted` in minor units: a whole number."""


class AppliedChange(Applied):
    """An operation that took effect, with its amount and what is available."""

    amount: Decimal
    """What was moved, held or released. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    available: Decimal
    """What the account had available afterwards. A decimal of the ledger, such as "5.00"."""
    available_units: int
    """`available` in minor units: a whole number."""


class ReferenceRefund(Record):
    """ReferenceRefund is the refund of all charges with one reference."""

    operation: str
    """The id of the refund. Empty in a preview without an id."""
    account: str
    """The account that the request has named."""
    reference: str
    """The reference of the charges."""
    ledger: str
    """The account's ledger."""
    scale: int
    """Scale of the amounts: decimal places of a minor unit."""
    replayed: bool
    """The refund was finished before this call, which gives back nothing more."""
    charges: int
    """Number of refunded charges. A charge above its hold counts once. 0: nothing was left."""
    amount: Decimal
    """The sum of the refunds. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    expired: Decimal
    """The part of `amount` that went back to grants that have ended. It expired at once, so the customer cannot spend
    it. A decimal of the ledger, such as "5.00"."""
    expired_units: int
    """`expired` in minor units: a whole number."""
    changes: list[CreditChange]
    """What was revoked at once because its plan was reduced or its grant revoked, with the money to return for that
    credit."""
    available: Decimal
    """What the account has available now. A preview has not changed it. A decimal of the ledger, such as "5.00"."""
    available_units: int
    """`available` in minor units: a whole number."""
    open_holds: int
    """Number of open holds with the reference. They stay open, and their charges are not refunded."""
    held: Decimal
    """What these holds still hold. A decimal of the ledger, such as "5.00"."""
    held_units: int
    """`held` in minor units: a whole number."""
    newer_charges: int
    """Number of charges that came after the refund had begun, and are not refunded in full. Only a refund with a new id
    gives them back."""
    sequence: int
    """The refund's newest entry. 0: it has none."""
    oldest_sequence: int | None
    """Set if older entries have expired. Charges before this entry are not refunded."""
    estimated: bool
    """True if this preview's `expired` and `changes` may differ from those of the real call. That happens only if more
    than 1,000 entries are left, and hundreds of them are partly refunded or were paid in another way than the entry
    before. `charges` and `amount` are always exact."""
    write_off_cancelled: Decimal | None
    """The part of `amount` that has cancelled a write-off. The customer had not paid that part, so she does not get it.
    Absent: none. A decimal of the ledger, such as "5.00"."""
    write_off_cancelled_units: int | None
    """`write_off_cancelled` in minor units: a whole number."""


class AppliedGroup(Record):
    """A group that took effect."""

    operation: str
    """The group's Idempotency-Key."""
    replayed: bool | None
    """This is the first answer, given again."""
    operations: list[Applied]
    """The answer to each operation, in order."""


class PreviewedTopUp(Record):
    """PreviewedTopUp is a top-up that an operation or a group would open."""

    account: str
    """The account that would be topped up."""
    ledger: str
    """Its ledger's name."""
    scale: int
    """Decimal places of a minor unit."""
    amount: Decimal
    """What would be credited. The card would be charged the same, unless there is a `price`. A decimal of the ledger,
    such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    price: Decimal | None
    """What the card is charged instead of `amount`. Absent: there is no price. A decimal of the ledger, such as
    "5.00"."""
    price_units: int | None
    """`price` in minor units: a whole number."""
    currency: str | None
    """The currency of `price`, which has its decimals. Absent: the ledger's asset."""


class Preview(Record):
    """What an operation or a group would do. Nothing was done."""

    preview: bool
    """Always true."""
    top_ups: list[PreviewedTopUp]
    """The top-ups that the real call would open, so that a card is charged."""
    unchanged: bool | None
    """Everything is already as the operations ask."""
    log_time: datetime
    """The time for which the answer holds."""
    operation: str
    """The Idempotency-Key. The preview has not used it up."""
    replayed: bool
    """The key took effect before, so the real call would only get that answer again."""
    operations: list[Applied]
    """The answer that each operation would get. `sequence` is 0 unless replayed."""


class GetHoldAnswer(Record):
    """GetHoldResponse answers a GetHoldRequest."""

    hold: HoldRecord
    state: ReadState


class GetGrantAnswer(Record):
    """GetGrantResponse has a grant."""

    grant: GrantRecord
    state: ReadState


class GetOperationAnswer(Record):
    """GetOperationResponse reports an operation's outcome."""

    known: bool
    """Whether the id is known."""
    result: Result | None
    horizon: datetime | None
    """Refusals of operations issued before this may have been forgotten. Before cluster version 2, that applies to all
    operations."""
    state: ReadState
    entry: Entry | None
    in_group: bool
    """True if the operation was refused as a part of an atomic group. Only the whole group can be tried again."""
    history_begins: datetime | None
    """Set if the id is not known and older history has expired: the log time of the oldest entry that is kept. Whether
    the id took effect before then cannot be known any more."""
    cluster_version: int
    """The cluster version that the read saw."""


class GetEntryAnswer(Record):
    """GetEntryResponse has the entry."""

    entry: Entry
    state: ReadState


class FindEntriesAnswer(Record):
    """FindEntriesResponse has the entries."""

    entries: list[Entry]
    """Oldest first."""
    incomplete: bool
    """True: this member could not search all of its history, and another one may find more. For a request without
    `page_size` and `page_token`, it is also true if there is a next page."""
    state: ReadState
    refusals: list[Refusal]
    """Refused operations, newest first. For an operation that was refused with its group, this has the operation that
    caused that."""
    next_page_token: str | None
    """For the next page. Empty: this was the last."""
    history_begins: datetime | None
    """Set if older history has expired, and so was not searched: the log time of the oldest entry that is kept."""


class TopUpRecord(Record):
    """TopUpRecord is a top-up's state."""

    id: str
    """Its id, a UUID: the processor's idempotency key. It is derived from the account and the number of its top-ups so
    far."""
    account: str
    """The account to credit."""
    ledger: str
    """The account's ledger."""
    scale: int
    """Scale of the amount: decimal places of a minor unit."""
    state: Literal["open", "succeeded", "declined", "cancelled"]
    """Its state."""
    amount: Decimal
    """What is credited. The card is charged the same, unless there is a `price`. A decimal of the ledger, such as
    "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    payment_reference: str
    """The processor's reference for the customer's card, as it was when the top-up was created."""
    lease: int
    """Number of its newest lease; 0: none yet. Pass it when settling."""
    holder: str
    """The worker that has the newest lease."""
    leased_until: datetime | None
    """Log time from which it may be leased (again). A lease may be shorter than requested: see charge_by."""
    charge_by: datetime
    """Log time until which it may be charged: its creation time plus the policy's key lifetime. A lease that would end
    later is cut to end at this time. If less than a second is left, the lease is not cut and is for lookup only."""
    lookup_only: bool
    """Under the newest lease it may be looked up but not charged, because the lease ends after charge_by, or began
    during a stop: the policy was off or paused, the account was suspended or frozen, or the source was frozen. Finding
    no charge is final only after charge_by."""
    unknown: bool
    """A worker that leased it could not determine the outcome of the charge."""
    created: datetime
    """Log time of its creation."""
    ended: datetime | None
    """Log time of its end. Absent while it is open."""
    first_sequence: int
    """Sequence number of the entry that made it."""
    last_sequence: int
    """Sequence number of its newest entry, which names the one before."""
    leased_at: datetime | None
    """Log time at which the newest lease began; if absent: there was none."""
    price: Decimal | None
    """What the card is charged instead of `amount`. Absent: there is no price. A decimal of the ledger, such as
    "5.00"."""
    price_units: int | None
    """`price` in minor units: a whole number."""
    currency: str | None
    """The currency of `price`, which has its decimals. Absent: the ledger's asset."""
    stopped: bool | None
    """Present and true if a stop is in force, which may have begun during the lease. A worker reads the top-up again
    before it retries a charge, and does not charge if this is set. Lists omit it."""


class ListTopUpsAnswer(Record):
    """ListTopUpsResponse is one page."""

    top_ups: list[TopUpRecord]
    """A short or empty page is not necessarily the last."""
    next_page_token: str
    """For the next page. Empty: this was the last."""
    state: ReadState


class GetTopUpAnswer(Record):
    """GetTopUpResponse answers a GetTopUpRequest."""

    top_up: TopUpRecord
    state: ReadState


class LeaseTopUpsAnswer(Record):
    """LeaseTopUpsResponse is what was leased."""

    top_ups: list[TopUpRecord]
    """The top-ups, with their new leases."""


class GetClockAnswer(Record):
    """GetClockResponse has the cluster's time."""

    time: datetime
    """The time of the test clock. Without one, it is the present by the clock of the member that answers."""
    test_clock: bool
    """Whether the cluster has a test clock, which stands still until it is advanced."""


class AdvanceClockAnswer(Record):
    """AdvanceClockResponse means that the clock has moved, and that all that fell due is done."""

    time: datetime
    """The time that this advance reached."""
    replayed: bool
    """Whether an earlier request with this id had moved the clock already."""


class WatchAnswer(Record):
    """WatchResponse is one message of a watch."""

    entries: list[Entry]
    """Entries in order of their sequence numbers, each above that of the response before."""
    sequence: int
    """The position: you have received every matching entry up to here. Keep it to resume."""
    link: str
    """A check value of the journal up to that position, to be kept with it: see WatchRequest.after_link. 0 at position
    0."""
    newest_sequence: int
    """The member's newest entry. If it equals `sequence`, you have received everything up to `index`."""
    index: int
    """The applied log index at which that was the newest entry."""
    log_time: datetime | None
    """Log time at that index."""


class Problem(Record):
    """An error or a refusal (RFC 9457)."""

    title: str
    """The name of the HTTP status."""
    status: int
    """The HTTP status."""
    code: str
    """For programs, such as insufficient_funds."""
    detail: str
    """For people: what happened, and what to do."""
    field: str | None
    """What is wrong in the request."""
    reason: str | None
    """unknown_account if a read is about an account that does not exist, whatever its code. read_too_long if a read of
    the history ran out of time. panic if the request met a bug, so that a retry does not help."""
    operation: str | None
    """The operation's id."""
    attempt: int | None
    """The attempt that was refused."""
    page: str | None
    """The place in the manual that explains a refusal, such as docs/reference/results.md#conflict."""
    account: str | None
    """The account that a refusal is about. If an account with a parent spends, the level that refused."""
    cap: RefusingCap | None
    next_allowance_at: datetime | None
    """If funds were lacking, when an allowance next brings credit that could pay."""
    top_up_open: bool | None
    """The customer's card is about to be charged for a top-up, which this refusal may have opened. Ask the customer to
    wait instead of paying again."""
    asked: Decimal | None
    """The amount that was refused. A decimal of the ledger, such as "5.00"."""
    asked_units: int | None
    """`asked` in minor units: a whole number."""
    available: Decimal | None
    """The most that would have passed. A decimal of the ledger, such as "5.00"."""
    available_units: int | None
    """`available` in minor units: a whole number."""
    refunded: Decimal | None
    """What the refund of a reference gave back before it was refused. A decimal of the ledger, such as "5.00"."""
    refunded_units: int | None
    """`refunded` in minor units: a whole number."""
    left: Decimal | None
    """What that refund has left to give back. A decimal of the ledger, such as "5.00"."""
    left_units: int | None
    """`left` in minor units: a whole number."""
    left_charges: int | None
    """The number of charges that `left` belongs to."""
    preview: bool | None
    """True if a preview has this refusal. The preview has not recorded it."""
    top_ups: list[PreviewedTopUp] | None
    """In a preview, the top-ups that the refusal would open."""
    ask: str | None
    """GET this path for the outcome of the operation."""
    oldest_sequence: int | None
    """If entries have expired, the oldest one that is kept."""


class WebhookEvent(Record):
    """What ballast sink webhook sends. Its id is in the header webhook-id."""

    type: Literal["credit", "debit", "transfer", "ledger_created", "account_created", "limits_set", "frozen_set", "account_closed", "hold_created", "hold_captured", "hold_voided", "hold_extended", "hold_expired", "up_to", "reversal", "velocity_set", "low_balance_set", "low_balance", "top_up_policy_set", "top_up_opened", "top_up_leased", "top_up_succeeded", "top_up_declined", "top_up_unknown", "top_up_cancelled", "grant_created", "grant_extended", "grant_revoked", "grant_expired", "allowance_set", "allowance_granted", "grant_carried", "cap_alert", "debt_paid", "payout", "chargeback", "grant_scheduled", "grant_started", "grant_ending", "allowance_alert", "code_caps_set", "cap_extra_added", "cap_refused", "labels_set", "balance_recovered", "top_up_held_back", "past_payment"]
    """The kind of the entry."""
    timestamp: datetime
    """The log time of the entry."""
    data: Entry


class ProcessorCharge(Record):
    """The charge for a top-up. It is the same in every request with this id."""

    id: str
    """The top-up's id. Use it as the payment processor's idempotency key."""
    account: str
    """The account that will be credited."""
    ledger: str
    """The account's ledger."""
    currency: str
    """The currency of amount, such as USD: that of the price, or else the ledger's asset."""
    amount: Decimal
    """What to charge. If the top-up has a price, this is the price. A decimal of the ledger, such as "5.00"."""
    amount_units: int
    """`amount` in minor units: a whole number."""
    scale: int
    """The decimal places of amount. The payment processor may use others."""
    payment: str
    """The payment reference of the account's top-up policy."""
    credit: Decimal | None
    """What the price buys, in the ledger's asset. It is absent if the top-up has no price. A decimal of the ledger,
    such as "5.00"."""
    credit_units: int | None
    """`credit` in minor units: a whole number."""


class ProcessorRequest(Record):
    """What ballast topup worker sends to the handlers charge and lookup."""

    type: Literal["top_up.charge", "top_up.lookup"]
    """What to do. Go by this field, because the path is not signed."""
    timestamp: datetime
    """When the request was sent."""
    deadline: datetime
    """When the worker stops waiting. Do not begin a charge later."""
    repeated: bool
    """The charge may have been requested before."""
    data: ProcessorCharge


class ProcessorAnswer(Record):
    """What the handlers charge and lookup answer, with status 200."""

    id: str
    """The top-up's id, repeated from the request."""
    status: Literal["succeeded", "declined", "not_found", "unknown", "stored_error"]
    """What became of the charge. Only lookup may answer not_found, and only charge may answer stored_error."""
    reference: str | None
    """The payment processor's id for the charge. If lookup answers declined, it is required."""
    final: bool | None
    """With declined: the card must not be tried again. No top-up opens until the policy has another card, or is
    resumed."""
    reason: str | None
    """With declined: why, such as stolen_card. It is stored in the entry if it has at most 64 bytes."""
    detail: str | None
    """Why it was declined or is not known, for the worker's log."""
