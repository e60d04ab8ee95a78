# Generated from docs/openapi.json by `make sdk-types`. Do not edit.
"""The fields of requests."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Literal, TypedDict
from ._wire import Amount, Duration, Time


class CreateLedgerOptions(TypedDict, total=False):
    """The options of create_ledger."""

    debt_limit: Amount
    """The debt limit of every account that states none of its own, at least 0. Absent: charges are booked in full. A
    ledger that was created before cluster version 13 has the limit 0. A decimal of the ledger, such as "5.00"."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class ListLedgersOptions(TypedDict, total=False):
    """The options of list_ledgers."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class SetLedgerLimitsOptions(TypedDict, total=False):
    """The options of set_ledger_limits."""

    debt_limit: Amount
    """The new debt limit, at least 0. It may be less than an account owes. A decimal of the ledger, such as "5.00"."""
    no_debt_limit: bool
    """Removes the debt limit, so that charges are booked in full. Give this or `debt_limit`."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class ListCodesOptions(TypedDict, total=False):
    """The options of list_codes."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class NameCodeOptions(TypedDict, total=False):
    """The options of name_code."""


class RenameCodeOptions(TypedDict, total=False):
    """The options of rename_code."""


class GetReportOptions(TypedDict, total=False):
    """The options of get_report."""

    from_: Time
    """The first instant. If absent: since the first entry."""
    until: Time
    """The first instant after the period. If absent: no end."""
    timezone: str
    """The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC."""
    by: Literal["booking", "event_time"]
    """Whether entries count by their booking, which is the default, or by the caller's event time."""
    month: str
    """A month of the time zone, such as 2026-11, in place of `from` and `until`."""
    day: str
    """A day of the time zone, such as 2026-11-30, in place of `from` and `until`."""
    accounts: Sequence[str]
    """Only these accounts of the ledger, at most 1,000, each with its row. Empty: all, as totals."""
    by_day: bool
    """Also totals by day and code."""
    top: int
    """Rows for so many accounts that spent the most, at most 1,000, the largest first. Spent is `used` less `refunded`.
    The totals are still those of all selected accounts."""
    label_column: Sequence[str]
    """The keys of the labels that each row has, at most 8."""
    prefix: str
    """The id begins with this."""
    search: str
    """The value of one of its labels contains this text, in any letter case. At most 200 bytes. A charger may not set
    it."""
    status: Literal["frozen", "in-debt", "closed", "open", "suspended"]
    """The account has this status. A system account has none."""
    expires_before: Time
    """The account has credit left in a grant that ends before this instant. The grants of allowances count too. If
    absent: no condition."""
    below: Amount
    """The account is open, has no parent, and has less than this `available`. The request must name a ledger. A decimal
    of the ledger, such as "5.00"."""
    words: str
    """Each word of this text is in the value of one of its labels, or the text is its id. Order, letter case, accents,
    apostrophes and the punctuation of a phone number do not matter. At most 200 bytes. A charger may not set it."""
    no_parent: bool
    """The account has no parent: it is a customer, and not a key."""
    without_label: Sequence[str]
    """The account has none of these labels, at most 16. KEY excludes every value, and KEY=VALUE only that value. A
    charger may not set it."""
    no_renewals: bool
    """With `expires_before`: leave out credit that ends when its allowance renews."""
    labels: Mapping[str, str]
    """The account has all of these labels."""


class GetRevenueOptions(TypedDict, total=False):
    """The options of get_revenue."""

    from_: Time
    """The first instant. If absent: since the first entry."""
    until: Time
    """The first instant after the period. If absent: no end."""
    timezone: str
    """The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC."""
    by: Literal["booking", "event_time"]
    """Whether entries count by their booking, which is the default, or by the caller's event time."""
    month: str
    """A month of the time zone, such as 2026-11, in place of `from` and `until`."""
    day: str
    """A day of the time zone, such as 2026-11-30, in place of `from` and `until`."""
    accounts: Sequence[str]
    """Only these accounts of the ledger, at most 1,000. Empty: all."""
    prefix: str
    """The id begins with this."""
    search: str
    """The value of one of its labels contains this text, in any letter case. At most 200 bytes. A charger may not set
    it."""
    status: Literal["frozen", "in-debt", "closed", "open", "suspended"]
    """The account has this status. A system account has none."""
    expires_before: Time
    """The account has credit left in a grant that ends before this instant. The grants of allowances count too. If
    absent: no condition."""
    below: Amount
    """The account is open, has no parent, and has less than this `available`. The request must name a ledger. A decimal
    of the ledger, such as "5.00"."""
    words: str
    """Each word of this text is in the value of one of its labels, or the text is its id. Order, letter case, accents,
    apostrophes and the punctuation of a phone number do not matter. At most 200 bytes. A charger may not set it."""
    no_parent: bool
    """The account has no parent: it is a customer, and not a key."""
    without_label: Sequence[str]
    """The account has none of these labels, at most 16. KEY excludes every value, and KEY=VALUE only that value. A
    charger may not set it."""
    no_renewals: bool
    """With `expires_before`: leave out credit that ends when its allowance renews."""
    labels: Mapping[str, str]
    """The account has all of these labels."""


class CreateAccountOptions(TypedDict, total=False):
    """The options of create_account."""

    ledger: str
    """The ledger's name. Required unless `parent` is set."""
    floor: Amount
    """The lowest balance that a debit may leave, at most 0: "-5.00" allows an overdraft of 5.00. A decimal of the
    ledger, such as "5.00"."""
    ceiling: Amount
    """The highest balance that a credit may leave, at least 0. Absent: no ceiling. A decimal of the ledger, such as
    "5.00"."""
    debt_limit: Amount
    """How far a charge or an overrun may take `available` below 0, at least 0. Absent: the account follows its ledger.
    A retry that differs only in 0 or absence gets the first answer. A decimal of the ledger, such as "5.00"."""
    parent: str
    """The account whose money this one spends, under the caps and freezes of every level. The new account has its
    parent's ledger, so `ledger` may be empty, and no floor, ceiling or debt limit. The parent never changes, and there
    are at most four levels."""
    labels: Mapping[str, str]
    """Its first labels: see SetLabels. It inherits none from a parent."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class ListAccountsOptions(TypedDict, total=False):
    """The options of list_accounts."""

    prefix: str
    """Only ids that begin with this. Empty: all."""
    ledger: str
    """Only accounts of this ledger. Empty: all."""
    include_system: bool
    """Also list system accounts."""
    page_size: int
    """1 to 1,000; 0: 100."""
    page_token: str
    """From the previous page. Empty: the first."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""
    below: Amount
    """Only open accounts without a parent that have less than this `available`. It needs `ledger`. A decimal of the
    ledger, such as "5.00"."""
    count: bool
    """Also count the selected accounts of all pages."""
    search: str
    """The value of one of its labels contains this text, in any letter case. At most 200 bytes. A charger may not set
    it."""
    status: Literal["frozen", "in-debt", "closed", "open", "suspended"]
    """The account has this status. A system account has none."""
    expires_before: Time
    """The account has credit left in a grant that ends before this instant. The grants of allowances count too. If
    absent: no condition."""
    words: str
    """Each word of this text is in the value of one of its labels, or the text is its id. Order, letter case, accents,
    apostrophes and the punctuation of a phone number do not matter. At most 200 bytes. A charger may not set it."""
    no_parent: bool
    """The account has no parent: it is a customer, and not a key."""
    without_label: Sequence[str]
    """The account has none of these labels, at most 16. KEY excludes every value, and KEY=VALUE only that value. A
    charger may not set it."""
    no_renewals: bool
    """With `expires_before`: leave out credit that ends when its allowance renews."""
    labels: Mapping[str, str]
    """The account has all of these labels."""


class CountAccountsOptions(TypedDict, total=False):
    """The options of count_accounts."""

    prefix: str
    """Only ids that begin with this. Empty: all."""
    ledger: str
    """Only accounts of this ledger. Empty: all."""
    include_system: bool
    """Also list system accounts."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""
    below: Amount
    """Only open accounts without a parent that have less than this `available`. It needs `ledger`. A decimal of the
    ledger, such as "5.00"."""
    search: str
    """The value of one of its labels contains this text, in any letter case. At most 200 bytes. A charger may not set
    it."""
    status: Literal["frozen", "in-debt", "closed", "open", "suspended"]
    """The account has this status. A system account has none."""
    expires_before: Time
    """The account has credit left in a grant that ends before this instant. The grants of allowances count too. If
    absent: no condition."""
    words: str
    """Each word of this text is in the value of one of its labels, or the text is its id. Order, letter case, accents,
    apostrophes and the punctuation of a phone number do not matter. At most 200 bytes. A charger may not set it."""
    no_parent: bool
    """The account has no parent: it is a customer, and not a key."""
    without_label: Sequence[str]
    """The account has none of these labels, at most 16. KEY excludes every value, and KEY=VALUE only that value. A
    charger may not set it."""
    no_renewals: bool
    """With `expires_before`: leave out credit that ends when its allowance renews."""
    labels: Mapping[str, str]
    """The account has all of these labels."""


class GetAccountOptions(TypedDict, total=False):
    """The options of get_account."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class GetAccountsOptions(TypedDict, total=False):
    """The options of get_accounts."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class SetLabelsOptions(TypedDict, total=False):
    """The options of set_labels."""

    labels: Mapping[str, str]
    """The labels to set. A key has 1 to 32 of a-z, 0-9, '-', '_', '.', and begins with a letter. A value has 1 to 200
    bytes of UTF-8 without control characters."""
    remove: Sequence[str]
    """The keys to remove, at most 16. The account need not have them. Both fields may be empty only if the operation
    has `if_labels`."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class SetLimitsOptions(TypedDict, total=False):
    """The options of set_limits."""

    floor: Amount
    """The new floor, at most 0. Refused as INSUFFICIENT_FUNDS if the balance minus holds is below it. A decimal of the
    ledger, such as "5.00"."""
    ceiling: Amount
    """The new ceiling, at least 0. Refused as CEILING_EXCEEDED if the balance is above it. A decimal of the ledger,
    such as "5.00"."""
    no_ceiling: bool
    """Removes the ceiling. Cannot be combined with `ceiling`."""
    debt_limit: Amount
    """The account's own debt limit, at least 0. It may be less than the account owes. A decimal of the ledger, such as
    "5.00"."""
    no_debt_limit: bool
    """Removes the account's own debt limit, so that it follows its ledger. Cannot be combined with `debt_limit`."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class SetFrozenOptions(TypedDict, total=False):
    """The options of set_frozen."""

    credits_too: bool
    """Also refuse credits. Only together with `frozen`."""
    suspended: bool
    """Refuse only new work: debits without `overrun`, holds, transfers out and payouts. Running work still pays, and no
    top-up opens. A frozen account stays frozen. Only together with `frozen`, and not with `credits_too`."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class SetCapsOptionsCap(TypedDict, total=False):
    """VelocityCap limits the sum of an account's debits in a sliding window of log time."""

    window: Duration
    """A duration, 1 second to 400 days. Text with a unit, such as "15m"."""
    limit: Amount
    """The highest sum, at least 0. A decimal of the ledger, such as "5.00"."""
    already_used: Amount
    """Start the cap afresh with this count, as if that much had just been spent. An amount, at least 0. Reads never
    have it, and a top-up policy does not take it. A decimal of the ledger, such as "5.00"."""


class SetCapsOptionsCalendarCap(TypedDict, total=False):
    """CalendarCap limits what an account and those below it spend in a day, a week, a month or a year, or in total."""

    period: str
    """"day", "week", "month", "year" or "total". A total cap has one window, which begins when the cap is set and never
    ends. It has no `timezone` and no `from`."""
    limit: Amount
    """The highest sum in one window, at least 0. A decimal of the ledger, such as "5.00"."""
    timezone: str
    """The name of the time zone whose calendar counts, such as "Europe/Berlin" or "UTC". Empty: that of the account's
    cap for this period, or else UTC. Reads show UTC as empty."""
    from_: str
    """When one of the windows begins, by the clocks of the time zone: "2027-01-17" or "2027-01-17T06:00". Empty: that
    of the account's cap for this period, or else "2001-01-01", so that windows begin at midnight, on Monday, on the
    1st, or on 1 January."""
    alert_percent: int
    """1 to 100: write an entry when this share of the limit is used, once in each window. 0: no alert."""
    alerts: Sequence[int]
    """Up to 4 such shares, in place of `alert_percent`, which is then the lowest. [0]: no alert. Empty: `alert_percent`
    replaces only that share, and the others stay. Reads have it if there are such others, and an entry also if its
    operation had it."""
    already_used: Amount
    """Start the cap afresh with this count in its present window. An amount, at least 0. Reads never have it. A decimal
    of the ledger, such as "5.00"."""


class SetCapsOptions(TypedDict, total=False):
    """The options of set_caps."""

    caps: Sequence[SetCapsOptionsCap]
    """0 to 2 rolling caps of different windows."""
    calendar_caps: Sequence[SetCapsOptionsCalendarCap]
    """Caps by the calendar, at most one for each period, and at most 4 together with `caps`."""
    only: Sequence[str]
    """Up to 8 codes, each by a name or its number: these caps count and refuse only charges with one of them. Each set
    of codes has its own list, and an account has up to 8 caps in all its lists. Empty: the list for all charges."""
    merge: bool
    """Keep the list's caps for other windows and periods, and the alerts of a calendar cap that names none. A cap for a
    new period gets the zone of the others."""
    replace: bool
    """Remove the caps and alerts that you leave out. Not together with `merge`. This field is not content."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class AddExtraOptions(TypedDict, total=False):
    """The options of add_extra."""

    only: Sequence[str]
    """The codes of the cap's list, each by a name or its number. Empty: the list for all charges."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class GetBudgetOptions(TypedDict, total=False):
    """The options of get_budget."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""
    code: str
    """A name or a decimal number: answer for a charge with this code. Empty: for one without a code."""


class ListChildrenOptions(TypedDict, total=False):
    """The options of list_children."""

    page_size: int
    """1 to 1,000; 0: 100."""
    page_token: str
    """From the previous page. Empty: the first."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class SetLowBalanceOptions(TypedDict, total=False):
    """The options of set_low_balance."""

    ignore_holds: bool
    """Compare the threshold with `available` plus `held`, so that a large hold alone does not cross it."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class CloseAccountOptions(TypedDict, total=False):
    """The options of close_account."""

    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class GetStatementOptions(TypedDict, total=False):
    """The options of get_statement."""

    before_sequence: int
    """Only entries with a sequence number below this. 0: from the newest."""
    page_size: int
    """1 to 1,000; 0: 100."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""
    after_sequence: int
    """Only entries with a sequence number above this. 0: from the first."""
    from_time: Time
    """Only entries that count from this instant or a later one. If absent: from the first. An entry counts from its
    due_time if it has one, and otherwise from its log_time. Several may have the same instant; the order of entries is
    that of their sequence numbers."""
    until_time: Time
    """Only entries that count from before this instant. If absent: to the newest."""
    forward: bool
    """Oldest first."""
    code: str
    """Only entries with this code: its name or its number. 0 selects the entries without a code. As in reports, a
    capture or a refund without a code counts under that of its hold or charge."""
    reference: str
    """Only entries with exactly this reference."""
    kinds: Sequence[Literal["credit", "debit", "transfer", "ledger_created", "account_created", "limits_set", "frozen_set", "account_closed", "hold_created", "hold_captured", "hold_voided", "hold_extended", "hold_expired", "up_to", "reversal", "velocity_set", "low_balance_set", "low_balance", "top_up_policy_set", "top_up_opened", "top_up_leased", "top_up_succeeded", "top_up_declined", "top_up_unknown", "top_up_cancelled", "grant_created", "grant_extended", "grant_revoked", "grant_expired", "allowance_set", "allowance_granted", "grant_carried", "cap_alert", "debt_paid", "payout", "chargeback", "grant_scheduled", "grant_started", "grant_ending", "allowance_alert", "code_caps_set", "cap_extra_added", "cap_refused", "labels_set", "balance_recovered", "top_up_held_back", "past_payment"]]
    """Only entries of these kinds."""
    incoming: bool
    """Only entries that bring money into the account."""
    inherited_reference: bool
    """With `reference`: also the later entries of a hold that has it, if they have none, and the refunds of charges
    that have it."""


class GetPastBalanceOptions(TypedDict, total=False):
    """The options of get_past_balance."""

    sequence: int
    """Right after the entry of this sequence number; 0: before the first."""
    time: Time
    """At this log time: after all entries that count from this instant or an earlier one, even if they were written
    later: see Entry.due_time."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class GetUsageOptions(TypedDict, total=False):
    """The options of get_usage."""

    from_: Time
    """The first instant. If absent: since the first entry."""
    until: Time
    """The first instant after the period. If absent: no end."""
    timezone: str
    """The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC."""
    by: Literal["booking", "event_time"]
    """Whether entries count by their booking, which is the default, or by the caller's event time."""
    month: str
    """A month of the time zone, such as 2026-11, in place of `from` and `until`."""
    day: str
    """A day of the time zone, such as 2026-11-30, in place of `from` and `until`."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class ListSpendersOptions(TypedDict, total=False):
    """The options of list_spenders."""

    from_: Time
    """The first instant. If absent: since the first entry."""
    until: Time
    """The first instant after the period. If absent: no end."""
    timezone: str
    """The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC."""
    by: Literal["booking", "event_time"]
    """Whether entries count by their booking, which is the default, or by the caller's event time."""
    month: str
    """A month of the time zone, such as 2026-11, in place of `from` and `until`."""
    day: str
    """A day of the time zone, such as 2026-11-30, in place of `from` and `until`."""
    page_size: int
    """1 to 1,000; 0: 100."""
    page_token: str
    """From the previous page. Empty: the first."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class GetReferenceTotalOptions(TypedDict, total=False):
    """The options of get_reference_total."""

    from_: Time
    """The first instant. If absent: since the first entry."""
    until: Time
    """The first instant after the period. If absent: no end."""
    timezone: str
    """The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC."""
    by: Literal["booking", "event_time"]
    """Whether entries count by their booking, which is the default, or by the caller's event time."""
    month: str
    """A month of the time zone, such as 2026-11, in place of `from` and `until`."""
    day: str
    """A day of the time zone, such as 2026-11-30, in place of `from` and `until`."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class ListReferenceTotalsOptions(TypedDict, total=False):
    """The options of list_reference_totals."""

    from_: Time
    """The first instant. If absent: since the first entry."""
    until: Time
    """The first instant after the period. If absent: no end."""
    timezone: str
    """The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC."""
    by: Literal["booking", "event_time"]
    """Whether entries count by their booking, which is the default, or by the caller's event time."""
    month: str
    """A month of the time zone, such as 2026-11, in place of `from` and `until`."""
    day: str
    """A day of the time zone, such as 2026-11-30, in place of `from` and `until`."""
    page_size: int
    """1 to 1,000; 0: 100."""
    page_token: str
    """From the previous page. Empty: the first."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class ListHistoryOptions(TypedDict, total=False):
    """The options of list_history."""

    timezone: str
    """The IANA time zone in which days begin, such as Europe/Berlin. Empty: UTC. Send the same time zone for every
    page."""
    page_size: int
    """1 to 1,000; 0: 100."""
    page_token: str
    """From the previous page. Empty: the first."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class GetActivityOptions(TypedDict, total=False):
    """The options of get_activity."""

    page_size: int
    """1 to 1,000; 0: 100."""
    page_token: str
    """From the previous page. Empty: the first."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class GetRefusalsOptions(TypedDict, total=False):
    """The options of get_refusals."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""
    page_size: int
    """1 to 1,000; 0: 20."""


class ListRefusalsOptions(TypedDict, total=False):
    """The options of list_refusals."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""
    page_size: int
    """1 to 1,000; 0: 20."""
    page_token: str
    """From the previous page. Empty: the first."""


class ListHoldsOptions(TypedDict, total=False):
    """The options of list_holds."""

    page_size: int
    """1 to 1,000; 0: 100."""
    page_token: str
    """From the previous page. Empty: the first."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class ListGrantsOptions(TypedDict, total=False):
    """The options of list_grants."""

    all: bool
    """Also list grants that are used up or have ended, newest first and in pages. Otherwise the answer has all grants
    with money left, held or waiting, in the order in which they are spent."""
    page_size: int
    """With `all`: 1 to 1,000; 0: 100. The first page is longer if more grants than that are due to be made."""
    page_token: str
    """From the previous page. Empty: the first."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class SetAllowanceOptions(TypedDict, total=False):
    """The options of set_allowance."""

    off: bool
    """Ends the allowance when the present period has run out, or at once with `prorate`. No other field except
    `account` and `name` may be set, unless you send back all that a read has returned."""
    amount: Amount
    """An amount for each period, more than 0. A decimal of the ledger, such as "5.00"."""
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
    rollover: Amount
    """An amount: what is unused at the end of a period is carried into the next, up to this much in all. It is spent
    before the new allowance. A decimal of the ledger, such as "5.00"."""
    times: int
    """The number of periods, counted from the first. 0: no limit."""
    priority: int
    """0 to 100. Grants with a lower number are spent first. Absent: 50."""
    free: bool
    """The customer does not pay for it."""
    now: bool
    """If the present period has had less than `amount`, grant the difference at once."""
    price: Amount
    """What the customer pays for each period. A grant that is made `now` costs what the period lacks of it. 0 removes
    the price, so that the credit counts at face value. For periods that cost nothing, set `free`. Absent: the allowance
    keeps its price. A decimal of the ledger, such as "5.00"."""
    currency: str
    """The currency of `price`, as a code of ISO 4217 such as "USD". The price then has that currency's decimals.
    Absent: it is in the ledger's asset, and is refused if that asset is no currency, or if the allowance has another
    currency."""
    name: str
    """Which of the account's allowances: up to 32 of a-z, 0-9, '-', '_', '.'. Absent or empty: the one without a
    name."""
    only: Sequence[str]
    """Up to 8 codes, each a name or a decimal number: its grants pay only for charges with one of them. Empty: the
    allowance keeps its codes."""
    all_codes: bool
    """Removes the codes of `only`, so that its next grants pay for all charges."""
    alerts: Sequence[int]
    """Up to 4 shares in percent, 1 to 100: write an entry when this much of a period's credit is spent. A single 0
    removes them. Empty: the allowance keeps its alerts."""
    prorate: bool
    """Put `amount` and `price` in force for the rest of the present period, and book the difference at once. With other
    periods, the old plan ends so. The answer's `effect` has the money to charge or refund. Not together with `now`."""
    merge: bool
    """Keep the terms that you leave out. If the allowance is switched off or has ended, a merge is refused as
    ALLOWANCE_OFF."""
    remove: Sequence[str]
    """With `merge`: the terms to remove, out of "rollover", "times", "priority" and "free"."""
    keep_off: bool
    """If the allowance is switched off or has ended, refuse the operation as ALLOWANCE_OFF instead of starting the
    allowance again."""
    replace: bool
    """Remove the terms that you leave out, except those that stay if they are absent, such as `price`. Not together
    with `merge`. This field is not content."""
    opening_balance: bool
    """The plan is running in another system, where its present period was sold. That period is no new sale, and the
    account gets only `left`. It needs `from`, `left` and `period_ends_at`. If the account has or had this allowance, it
    is refused as ALLOWANCE_EXISTS."""
    left: Amount
    """With `opening_balance`: what is left of the present period: 0 to `amount`. A decimal of the ledger, such as
    "5.00"."""
    period_ends_at: Time
    """With `opening_balance`: when the period that `left` belongs to ends,. If that has passed, the operation is
    refused as GRANT_ENDED. If the schedule's present period has another end, it is refused as CONFLICTING_TERMS."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class GetAllowanceOptions(TypedDict, total=False):
    """The options of get_allowance."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""
    name: str
    """The allowance's name. Empty: the one without a name."""


class ListAllowancesOptions(TypedDict, total=False):
    """The options of list_allowances."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class SetTopUpPolicyOptionsCountCap(TypedDict, total=False):
    """Limits the number of top-ups in a sliding window, including the declined ones of the present card. A new policy
    with neither this nor `sum_cap` gets a limit of 10 in 24 hours."""

    window: Duration
    """A duration, 1 second to 400 days. Text with a unit, such as "15m"."""
    limit: int
    """At least 1."""


class SetTopUpPolicyOptionsSumCap(TypedDict, total=False):
    """Limits the sum that was charged, or may have been, in a sliding window. The limit must be at least the amount.
    Absent: no limit."""

    window: Duration
    """A duration, 1 second to 400 days. Text with a unit, such as "15m"."""
    limit: Amount
    """The highest sum, at least 0. A decimal of the ledger, such as "5.00"."""
    already_used: Amount
    """Start the cap afresh with this count, as if that much had just been spent. An amount, at least 0. Reads never
    have it, and a top-up policy does not take it. A decimal of the ledger, such as "5.00"."""


class SetTopUpPolicyOptionsAsRead(TypedDict, total=False):
    """What the price bought when the policy was read. If you send it back with another `amount` and the same price, the
    request is invalid. To sell another amount at the same price, leave it out."""

    amount: Amount
    """The credit. A decimal of the ledger, such as "5.00"."""
    price: Amount
    """What the card is charged for it. A decimal of the ledger, such as "5.00"."""
    currency: str
    """The currency of `price`, which has its decimals. Absent: the ledger's asset."""


class SetTopUpPolicyOptions(TypedDict, total=False):
    """The options of set_top_up_policy."""

    off: bool
    """Removes the policy. No other field except `account` may be set, unless you send back all that a read has
    returned."""
    threshold: Amount
    """An amount, more than 0: a top-up is made when less than this is available. A decimal of the ledger, such as
    "5.00"."""
    amount: Amount
    """An amount to credit each time, and to charge unless there is a `price`. Set either this or `target`. A decimal of
    the ledger, such as "5.00"."""
    target: Amount
    """An amount, at least the threshold: charge enough to raise `available` to this. The amount is computed when the
    top-up is created, and is cut to fit the ceiling and the limit of sum_cap. A decimal of the ledger, such as
    "5.00"."""
    source_account: str
    """The account of the same ledger that a top-up debits when it succeeds. Empty: the ledger's system account of
    credits. As with any debit, the source's floor and caps apply. No top-up opens while the source is suspended or
    frozen."""
    count_cap: SetTopUpPolicyOptionsCountCap
    """Limits the number of top-ups in a sliding window, including the declined ones of the present card. A new policy
    with neither this nor `sum_cap` gets a limit of 10 in 24 hours."""
    sum_cap: SetTopUpPolicyOptionsSumCap
    """Limits the sum that was charged, or may have been, in a sliding window. The limit must be at least the amount.
    Absent: no limit."""
    back_off: Duration
    """A duration, 1 second to 400 days: how long to wait after a decline before the next top-up. The wait doubles with
    each decline in a row, up to 7 days. From the eighth decline on, the next top-up also needs a new charge. Default:
    1h0m0s. Text with a unit, such as "15m"."""
    key_lifetime: Duration
    """A duration, 1 minute to 400 days: how long the processor is sure to recognise an idempotency key after its first
    use. After that a top-up is never charged, only looked up. Set it a few minutes below what the processor promises.
    Default: 23h0m0s. Text with a unit, such as "15m"."""
    payment_reference: str
    """The processor's reference for the customer's card, up to 64 bytes of UTF-8 without control characters. Never use
    a card number: every caller with read access can see it."""
    round_to: Amount
    """An amount: the charge is rounded up to a multiple of this, or down if it would exceed the ceiling or sum_cap. The
    amount must be a multiple of it; the target and the limit of sum_cap must be at least this. 0: the currency's usual
    unit, such as a cent, or no rounding if the asset is not a currency. A decimal of the ledger, such as "5.00"."""
    ignore_holds: bool
    """Compare the threshold with `available` plus `held`, so that a large hold alone does not cross it."""
    expires_in: Duration
    """A duration, in whole seconds, up to 100 years: each top-up buys a paid grant that lasts this long. 0: it credits
    the plain balance, or with a `price` buys a grant that never ends. Text with a unit, such as "15m"."""
    resume: bool
    """Ends a pause and a back-off, but no final decline. If the card has had one and there is no pause, it is refused
    as FINAL_DECLINE. With `account` alone it keeps the present terms, and a policy that is off stays off. Without it, a
    paused policy stays paused."""
    merge: bool
    """Keep the terms that you leave out. `amount` and `target` replace each other. If the account has no policy,
    `back_off` is 1 hour and `key_lifetime` 23 hours. If its policy is off, a merge is refused as TOP_UP_POLICY_OFF."""
    remove: Sequence[str]
    """With `merge`: the terms to remove, by the names of their fields. A policy cannot be without `threshold`, or
    without both `amount` and `target`. "price" can be removed without `merge` too."""
    price: Amount
    """What the card is charged for `amount`: more than 0, in whole coins. Each top-up then buys a grant with this
    price. Not together with `target` or `source_account`. Absent: the policy keeps its price, even without `merge`, and
    another `amount` is refused as CONFLICTING_TERMS. A decimal of the ledger, such as "5.00"."""
    currency: str
    """The currency of `price`, as a code of ISO 4217 such as "USD". The price then has that currency's decimals.
    Absent: it is in the ledger's asset, and is refused if that asset is no currency, or if the policy has another
    currency."""
    as_read: SetTopUpPolicyOptionsAsRead
    """What the price bought when the policy was read. If you send it back with another `amount` and the same price, the
    request is invalid. To sell another amount at the same price, leave it out."""
    replace: bool
    """Remove the terms that you leave out, except `price`. Not together with `merge`. This field is not content."""
    retry_card: bool
    """Ends the final decline of the policy's card and a back-off, but no pause. Like `resume`, it needs no terms."""
    collect_debt: bool
    """Lets top-ups pay what the account owes at this moment, however large that debt is. It allows no later debt, and
    ends no pause or wait. Like `resume`, it needs no terms."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class GetTopUpPolicyOptions(TypedDict, total=False):
    """The options of get_top_up_policy."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class CreditOptions(TypedDict, total=False):
    """The options of credit."""

    opening_balance: bool
    """The amount is a balance from another system, or raises such a balance. It is not a sale, and it is earned when it
    is spent. Only writers and operators may set it."""
    already_booked: bool
    """Another system has booked this payment, and the opening balance includes it, so nothing moves. A later credit
    with its id, account and amount is a repeat. A reversal or a chargeback treats it as a credit. Not together with
    `opening_balance`, and not in a group."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class DebitOptions(TypedDict, total=False):
    """The options of debit."""

    overrun: bool
    """The work is already delivered, so book it even beyond the caps and below an `available` of 0, down to a stated
    debt limit. It still counts against the caps, and freezes apply."""
    opening_balance: bool
    """The amount lowers a balance from another system, or is a debt from there. It goes back to the ledger's system
    account of credits. It is neither usage nor revenue, and no cap counts it. Only writers and operators may set it."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class CreateChargeOptions(TypedDict, total=False):
    """The options of create_charge."""

    hold: str
    """The id of the job's hold, if the job has one. An open hold is captured and ends. If the hold has expired, was
    voided or refused, or never arrived, the account is debited."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class TransferOptions(TypedDict, total=False):
    """The options of transfer."""

    spend_grants: bool
    """Let grants pay. Without it only the plain balance and the overdraft can go to another account, so that credit
    with an end does not lose its end."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class TransferUpToOptions(TypedDict, total=False):
    """The options of transfer_up_to."""

    credit_account: str
    """The account to raise. Empty: the ledger's system account of debits, as with a debit."""
    spend_grants: bool
    """Let grants pay. Without it only the plain balance and the overdraft can go to another account, so that credit
    with an end does not lose its end."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class BoundedChangeOptions(TypedDict, total=False):
    """The options of bounded_change."""

    partial: bool
    """If the whole amount cannot move, move as much as possible. The change is then refused only if nothing can
    move."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class RefundOptions(TypedDict, total=False):
    """The options of refund."""

    amount: Amount
    """An amount, at least 1. Absent: all that is not refunded yet. A group's id names only its first operation. So
    without an amount, that id is refused as PART_OF_GROUP while another charge of the group has something left, unless
    the same request refunds that charge too. A decimal of the ledger, such as "5.00"."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class RefundReferenceOptions(TypedDict, total=False):
    """The options of refund_reference."""

    refund_reference: str
    """The caller's own reference for the entries of the refund, such as a reason. A repeat needs the same text."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""


class PreviewReferenceRefundOptions(TypedDict, total=False):
    """The options of preview_reference_refund."""

    id: str
    """The id that the real call would have. It is looked up, but not used up. Empty: a new one."""
    refund_reference: str
    """The real call's own reference for the entries of the refund."""


class ReverseOptions(TypedDict, total=False):
    """The options of reverse."""

    amount: Amount
    """An amount of at most what is not refunded yet. The rest can be reversed later only with `in_parts`. Leave it out
    to reverse all of that; null is refused. A decimal of the ledger, such as "5.00"."""
    in_parts: bool
    """Accept this refund even if the entry was partly refunded before, as long as all refunds together stay within its
    amount."""
    made_by: str
    """The id of the operation that made the entry. If another one did, the entry counts as unknown. After a restore, it
    is required for the numbers that the lost history may have had too."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class PayoutOptions(TypedDict, total=False):
    """The options of payout."""

    amount: Amount
    """An amount, more than 0. Set either this or `all`. A decimal of the ledger, such as "5.00"."""
    all: bool
    """Pay out all that can be paid out. It is refused if that is nothing."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class WriteOffOptions(TypedDict, total=False):
    """The options of write_off."""

    amount: Amount
    """An amount, from 1 up to the debt. Set either this or `all`. A decimal of the ledger, such as "5.00"."""
    all: bool
    """Write off the whole debt. It is refused if there is none."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class ChargebackOptions(TypedDict, total=False):
    """The options of chargeback."""

    payment: str
    """The id of the grant, of the top-up while that is remembered, or of the operation that made the credit or settled
    the top-up. The id of an operation that set an allowance names the grant that it made at once."""
    sequence: int
    """Sequence number of the payment's entry, from 1. With an `amount`, it also names a grant that is forgotten. All of
    that credit then counts as spent."""
    amount: Amount
    """The money that went back to the customer, in the currency of the payment. All chargebacks together stay within
    the payment, less what was revoked of it. 0 is invalid. If absent: all that is left of the payment. A decimal of the
    ledger, such as "5.00"."""
    currency: str
    """The currency of `amount`, as a code of ISO 4217 such as "USD". The amount then has that currency's decimals.
    Empty: it is in the ledger's asset."""
    made_by: str
    """With `sequence`: the id of the operation that made the entry, as for a reversal."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class OperationCredit(TypedDict, total=False):
    """Raises a balance; the other side is the ledger's system account of credits."""

    account: str
    """The account to raise: 1 to 64 bytes of printable text, not starting with '@' (reserved for system accounts)."""
    amount: Amount
    """An amount of the account's ledger, more than 0. A decimal of the ledger, such as "5.00"."""
    opening_balance: bool
    """The amount is a balance from another system, or raises such a balance. It is not a sale, and it is earned when it
    is spent. Only writers and operators may set it."""
    already_booked: bool
    """Another system has booked this payment, and the opening balance includes it, so nothing moves. A later credit
    with its id, account and amount is a repeat. A reversal or a chargeback treats it as a credit. Not together with
    `opening_balance`, and not in a group."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationDebit(TypedDict, total=False):
    """Lowers a balance; the other side is the ledger's system account of debits."""

    account: str
    """The account to lower."""
    amount: Amount
    """An amount of the account's ledger, more than 0. A decimal of the ledger, such as "5.00"."""
    overrun: bool
    """The work is already delivered, so book it even beyond the caps and below an `available` of 0, down to a stated
    debt limit. It still counts against the caps, and freezes apply."""
    opening_balance: bool
    """The amount lowers a balance from another system, or is a debt from there. It goes back to the ledger's system
    account of credits. It is neither usage nor revenue, and no cap counts it. Only writers and operators may set it."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationTransfer(TypedDict, total=False):
    """Moves an amount between two accounts of one ledger."""

    debit_account: str
    """The account to lower."""
    credit_account: str
    """The account to raise. Must differ from debit_account."""
    amount: Amount
    """An amount of the ledger, more than 0. A decimal of the ledger, such as "5.00"."""
    spend_grants: bool
    """Let grants pay. Without it only the plain balance and the overdraft can go to another account, so that credit
    with an end does not lose its end."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationCreateLedger(TypedDict, total=False):
    """Creates a ledger."""

    name: str
    """1 to 32 bytes: lower-case letters, digits, '-', '_', '.'; unique in the store."""
    asset: str
    """What is counted, for display: 1 to 16 bytes of printable ASCII such as "USD"."""
    scale: int
    """Decimal places of a minor unit, 0 to 18: at scale 6 one unit is a millionth."""
    debt_limit: Amount
    """The debt limit of every account that states none of its own, at least 0. Absent: charges are booked in full. A
    ledger that was created before cluster version 13 has the limit 0. A decimal of the ledger, such as "5.00"."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationCreateAccount(TypedDict, total=False):
    """Opens an account."""

    account: str
    """The new id: 1 to 64 bytes of printable text, unique in the store, not starting with '@'."""
    ledger: str
    """The ledger's name. Required unless `parent` is set."""
    floor: Amount
    """The lowest balance that a debit may leave, at most 0: "-5.00" allows an overdraft of 5.00. A decimal of the
    ledger, such as "5.00"."""
    ceiling: Amount
    """The highest balance that a credit may leave, at least 0. Absent: no ceiling. A decimal of the ledger, such as
    "5.00"."""
    debt_limit: Amount
    """How far a charge or an overrun may take `available` below 0, at least 0. Absent: the account follows its ledger.
    A retry that differs only in 0 or absence gets the first answer. A decimal of the ledger, such as "5.00"."""
    parent: str
    """The account whose money this one spends, under the caps and freezes of every level. The new account has its
    parent's ledger, so `ledger` may be empty, and no floor, ceiling or debt limit. The parent never changes, and there
    are at most four levels."""
    labels: Mapping[str, str]
    """Its first labels: see SetLabels. It inherits none from a parent."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationSetLimits(TypedDict, total=False):
    """Changes an account's floor or ceiling."""

    account: str
    """The account to change."""
    floor: Amount
    """The new floor, at most 0. Refused as INSUFFICIENT_FUNDS if the balance minus holds is below it. A decimal of the
    ledger, such as "5.00"."""
    ceiling: Amount
    """The new ceiling, at least 0. Refused as CEILING_EXCEEDED if the balance is above it. A decimal of the ledger,
    such as "5.00"."""
    no_ceiling: bool
    """Removes the ceiling. Cannot be combined with `ceiling`."""
    debt_limit: Amount
    """The account's own debt limit, at least 0. It may be less than the account owes. A decimal of the ledger, such as
    "5.00"."""
    no_debt_limit: bool
    """Removes the account's own debt limit, so that it follows its ledger. Cannot be combined with `debt_limit`."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationSetFrozen(TypedDict, total=False):
    """Suspends, freezes or thaws an account."""

    account: str
    """The account to change."""
    frozen: bool
    """True freezes or suspends, false thaws."""
    credits_too: bool
    """Also refuse credits. Only together with `frozen`."""
    suspended: bool
    """Refuse only new work: debits without `overrun`, holds, transfers out and payouts. Running work still pays, and no
    top-up opens. A frozen account stays frozen. Only together with `frozen`, and not with `credits_too`."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationCloseAccount(TypedDict, total=False):
    """Closes an account whose balance is zero."""

    account: str
    """The account to close."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationSetVelocityCap(TypedDict, total=False):
    """VelocityCap limits the sum of an account's debits in a sliding window of log time."""

    window: Duration
    """A duration, 1 second to 400 days. Text with a unit, such as "15m"."""
    limit: Amount
    """The highest sum, at least 0. A decimal of the ledger, such as "5.00"."""
    already_used: Amount
    """Start the cap afresh with this count, as if that much had just been spent. An amount, at least 0. Reads never
    have it, and a top-up policy does not take it. A decimal of the ledger, such as "5.00"."""


class OperationSetVelocityCalendarCap(TypedDict, total=False):
    """CalendarCap limits what an account and those below it spend in a day, a week, a month or a year, or in total."""

    period: str
    """"day", "week", "month", "year" or "total". A total cap has one window, which begins when the cap is set and never
    ends. It has no `timezone` and no `from`."""
    limit: Amount
    """The highest sum in one window, at least 0. A decimal of the ledger, such as "5.00"."""
    timezone: str
    """The name of the time zone whose calendar counts, such as "Europe/Berlin" or "UTC". Empty: that of the account's
    cap for this period, or else UTC. Reads show UTC as empty."""
    from_: str
    """When one of the windows begins, by the clocks of the time zone: "2027-01-17" or "2027-01-17T06:00". Empty: that
    of the account's cap for this period, or else "2001-01-01", so that windows begin at midnight, on Monday, on the
    1st, or on 1 January."""
    alert_percent: int
    """1 to 100: write an entry when this share of the limit is used, once in each window. 0: no alert."""
    alerts: Sequence[int]
    """Up to 4 such shares, in place of `alert_percent`, which is then the lowest. [0]: no alert. Empty: `alert_percent`
    replaces only that share, and the others stay. Reads have it if there are such others, and an entry also if its
    operation had it."""
    already_used: Amount
    """Start the cap afresh with this count in its present window. An amount, at least 0. Reads never have it. A decimal
    of the ledger, such as "5.00"."""


class OperationSetVelocity(TypedDict, total=False):
    """Sets the caps on how much an account may be debited within a time window."""

    account: str
    """The account to change."""
    caps: Sequence[OperationSetVelocityCap]
    """0 to 2 rolling caps of different windows."""
    calendar_caps: Sequence[OperationSetVelocityCalendarCap]
    """Caps by the calendar, at most one for each period, and at most 4 together with `caps`."""
    only: Sequence[str]
    """Up to 8 codes, each by a name or its number: these caps count and refuse only charges with one of them. Each set
    of codes has its own list, and an account has up to 8 caps in all its lists. Empty: the list for all charges."""
    merge: bool
    """Keep the list's caps for other windows and periods, and the alerts of a calendar cap that names none. A cap for a
    new period gets the zone of the others."""
    replace: bool
    """Remove the caps and alerts that you leave out. Not together with `merge`. This field is not content."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationTransferUpTo(TypedDict, total=False):
    """Moves as much as is available, up to an amount."""

    debit_account: str
    """The account to lower."""
    credit_account: str
    """The account to raise. Empty: the ledger's system account of debits, as with a debit."""
    amount: Amount
    """An amount, more than 0: the most to move. A decimal of the ledger, such as "5.00"."""
    spend_grants: bool
    """Let grants pay. Without it only the plain balance and the overdraft can go to another account, so that credit
    with an end does not lose its end."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationReverse(TypedDict, total=False):
    """Reverses an entry."""

    sequence: int
    """Sequence number of the entry, from 1."""
    amount: Amount
    """An amount of at most what is not refunded yet. The rest can be reversed later only with `in_parts`. Leave it out
    to reverse all of that; null is refused. A decimal of the ledger, such as "5.00"."""
    in_parts: bool
    """Accept this refund even if the entry was partly refunded before, as long as all refunds together stay within its
    amount."""
    made_by: str
    """The id of the operation that made the entry. If another one did, the entry counts as unknown. After a restore, it
    is required for the numbers that the lost history may have had too."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationSetLowBalance(TypedDict, total=False):
    """Sets the threshold below which an account's balance is reported as low."""

    account: str
    """The account to change."""
    threshold: Amount
    """An amount of the account's ledger, more than 0; 0 removes the threshold. A decimal of the ledger, such as
    "5.00"."""
    ignore_holds: bool
    """Compare the threshold with `available` plus `held`, so that a large hold alone does not cross it."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationBoundedChange(TypedDict, total=False):
    """Raises or lowers a balance, but not beyond a bound."""

    account: str
    """The account to change."""
    amount: Amount
    """An amount to credit, or to debit if negative. Not 0. A decimal of the ledger, such as "5.00"."""
    bound: Amount
    """An amount, at least 0: the most that is available after a credit, the least after a debit. A decimal of the
    ledger, such as "5.00"."""
    partial: bool
    """If the whole amount cannot move, move as much as possible. The change is then refused only if nothing can
    move."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationHold(TypedDict, total=False):
    """Holds an amount of an account. The hold's id is this operation's."""

    account: str
    """The account whose money is held."""
    amount: Amount
    """An amount of the account's ledger, more than 0. A decimal of the ledger, such as "5.00"."""
    timeout: Duration
    """The time from when it takes effect until it expires, 1 nanosecond to 400 days. Default: 15m0s. Text with a unit,
    such as "15m"."""
    in_parts: bool
    """It may be captured in several parts. Otherwise the first capture ends it, and what remains is available again."""
    no_grants: bool
    """Leave the account's grants alone, as a transfer does. Use it for a hold that will be captured to another
    account."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationCaptureHold(TypedDict, total=False):
    """Captures all or part of a hold."""

    hold: str
    """The hold: the id of the operation that made it."""
    amount: Amount
    """An amount of at most what remains, or more with `overrun`. Leave it out to capture all that remains; null is
    refused. A decimal of the ledger, such as "5.00"."""
    credit_account: str
    """The account of the same ledger to credit. Empty: the ledger's system account of debits, as with a debit."""
    last: bool
    """For a hold with `in_parts`: this is the last capture, and the rest is released. Other holds end with any
    capture."""
    overrun: bool
    """Allow an amount above what is held. The rest is booked as an overrun debit or transfer of its own, in the next
    entry, down to the debt limit."""
    spend_grants: bool
    """Let grants pay the `credit_account`. Without it, the capture of a hold that pins grants to another account is
    refused as SPENDS_GRANTS."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationVoidHold(TypedDict, total=False):
    """Releases a hold."""

    hold: str
    """The hold."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationExtendHold(TypedDict, total=False):
    """Gives a hold more time."""

    hold: str
    """The hold."""
    timeout: Duration
    """A duration, 1 nanosecond to 400 days. Default: 15m0s. Text with a unit, such as "15m"."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationSetTopUpPolicyCountCap(TypedDict, total=False):
    """Limits the number of top-ups in a sliding window, including the declined ones of the present card. A new policy
    with neither this nor `sum_cap` gets a limit of 10 in 24 hours."""

    window: Duration
    """A duration, 1 second to 400 days. Text with a unit, such as "15m"."""
    limit: int
    """At least 1."""


class OperationSetTopUpPolicySumCap(TypedDict, total=False):
    """Limits the sum that was charged, or may have been, in a sliding window. The limit must be at least the amount.
    Absent: no limit."""

    window: Duration
    """A duration, 1 second to 400 days. Text with a unit, such as "15m"."""
    limit: Amount
    """The highest sum, at least 0. A decimal of the ledger, such as "5.00"."""
    already_used: Amount
    """Start the cap afresh with this count, as if that much had just been spent. An amount, at least 0. Reads never
    have it, and a top-up policy does not take it. A decimal of the ledger, such as "5.00"."""


class OperationSetTopUpPolicyAsRead(TypedDict, total=False):
    """What the price bought when the policy was read. If you send it back with another `amount` and the same price, the
    request is invalid. To sell another amount at the same price, leave it out."""

    amount: Amount
    """The credit. A decimal of the ledger, such as "5.00"."""
    price: Amount
    """What the card is charged for it. A decimal of the ledger, such as "5.00"."""
    currency: str
    """The currency of `price`, which has its decimals. Absent: the ledger's asset."""


class OperationSetTopUpPolicy(TypedDict, total=False):
    """Sets or removes an account's top-up policy."""

    account: str
    """The account to top up."""
    off: bool
    """Removes the policy. No other field except `account` may be set, unless you send back all that a read has
    returned."""
    threshold: Amount
    """An amount, more than 0: a top-up is made when less than this is available. A decimal of the ledger, such as
    "5.00"."""
    amount: Amount
    """An amount to credit each time, and to charge unless there is a `price`. Set either this or `target`. A decimal of
    the ledger, such as "5.00"."""
    target: Amount
    """An amount, at least the threshold: charge enough to raise `available` to this. The amount is computed when the
    top-up is created, and is cut to fit the ceiling and the limit of sum_cap. A decimal of the ledger, such as
    "5.00"."""
    source_account: str
    """The account of the same ledger that a top-up debits when it succeeds. Empty: the ledger's system account of
    credits. As with any debit, the source's floor and caps apply. No top-up opens while the source is suspended or
    frozen."""
    count_cap: OperationSetTopUpPolicyCountCap
    """Limits the number of top-ups in a sliding window, including the declined ones of the present card. A new policy
    with neither this nor `sum_cap` gets a limit of 10 in 24 hours."""
    sum_cap: OperationSetTopUpPolicySumCap
    """Limits the sum that was charged, or may have been, in a sliding window. The limit must be at least the amount.
    Absent: no limit."""
    back_off: Duration
    """A duration, 1 second to 400 days: how long to wait after a decline before the next top-up. The wait doubles with
    each decline in a row, up to 7 days. From the eighth decline on, the next top-up also needs a new charge. Default:
    1h0m0s. Text with a unit, such as "15m"."""
    key_lifetime: Duration
    """A duration, 1 minute to 400 days: how long the processor is sure to recognise an idempotency key after its first
    use. After that a top-up is never charged, only looked up. Set it a few minutes below what the processor promises.
    Default: 23h0m0s. Text with a unit, such as "15m"."""
    payment_reference: str
    """The processor's reference for the customer's card, up to 64 bytes of UTF-8 without control characters. Never use
    a card number: every caller with read access can see it."""
    round_to: Amount
    """An amount: the charge is rounded up to a multiple of this, or down if it would exceed the ceiling or sum_cap. The
    amount must be a multiple of it; the target and the limit of sum_cap must be at least this. 0: the currency's usual
    unit, such as a cent, or no rounding if the asset is not a currency. A decimal of the ledger, such as "5.00"."""
    ignore_holds: bool
    """Compare the threshold with `available` plus `held`, so that a large hold alone does not cross it."""
    expires_in: Duration
    """A duration, in whole seconds, up to 100 years: each top-up buys a paid grant that lasts this long. 0: it credits
    the plain balance, or with a `price` buys a grant that never ends. Text with a unit, such as "15m"."""
    resume: bool
    """Ends a pause and a back-off, but no final decline. If the card has had one and there is no pause, it is refused
    as FINAL_DECLINE. With `account` alone it keeps the present terms, and a policy that is off stays off. Without it, a
    paused policy stays paused."""
    merge: bool
    """Keep the terms that you leave out. `amount` and `target` replace each other. If the account has no policy,
    `back_off` is 1 hour and `key_lifetime` 23 hours. If its policy is off, a merge is refused as TOP_UP_POLICY_OFF."""
    remove: Sequence[str]
    """With `merge`: the terms to remove, by the names of their fields. A policy cannot be without `threshold`, or
    without both `amount` and `target`. "price" can be removed without `merge` too."""
    price: Amount
    """What the card is charged for `amount`: more than 0, in whole coins. Each top-up then buys a grant with this
    price. Not together with `target` or `source_account`. Absent: the policy keeps its price, even without `merge`, and
    another `amount` is refused as CONFLICTING_TERMS. A decimal of the ledger, such as "5.00"."""
    currency: str
    """The currency of `price`, as a code of ISO 4217 such as "USD". The price then has that currency's decimals.
    Absent: it is in the ledger's asset, and is refused if that asset is no currency, or if the policy has another
    currency."""
    as_read: OperationSetTopUpPolicyAsRead
    """What the price bought when the policy was read. If you send it back with another `amount` and the same price, the
    request is invalid. To sell another amount at the same price, leave it out."""
    replace: bool
    """Remove the terms that you leave out, except `price`. Not together with `merge`. This field is not content."""
    retry_card: bool
    """Ends the final decline of the policy's card and a back-off, but no pause. Like `resume`, it needs no terms."""
    collect_debt: bool
    """Lets top-ups pay what the account owes at this moment, however large that debt is. It allows no later debt, and
    ends no pause or wait. Like `resume`, it needs no terms."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationSettleTopUp(TypedDict, total=False):
    """Reports the outcome of a charge."""

    top_up: str
    """The top-up's id."""
    outcome: Literal["succeeded", "declined", "unknown"]
    """The outcome of the charge."""
    lease: int
    """Number of the lease under which the worker learned the outcome. Refused as TOP_UP_LEASED if there is a newer
    lease. 0: any lease, for a person who has checked with the processor. With 0, a decline is refused as TOP_UP_LEASED
    while a lease is active, because its worker may be charging."""
    final: bool
    """Only with DECLINED: the card must not be tried again. No top-up opens until the policy has another card, or is
    set with `retry_card`."""
    reason: str
    """Only with DECLINED: why, such as "stolen_card". Up to 64 bytes of UTF-8 without control characters."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationCreateGrant(TypedDict, total=False):
    """Gives an account credit with terms. The grant's id is this operation's."""

    account: str
    """The account to credit."""
    amount: Amount
    """An amount, more than 0. A decimal of the ledger, such as "5.00"."""
    expires_in: Duration
    """A duration from its start until it ends, up to 100 years. Without this and `expires_at` it never ends. Text with
    a unit, such as "15m"."""
    expires_at: Time
    """When it ends. From that instant on it cannot be spent. Not together with `expires_in`."""
    priority: int
    """0 to 100. Grants with a lower number are spent first. Absent: 50."""
    free: bool
    """The customer did not pay for it."""
    price: Amount
    """What the customer paid for the whole grant, more than 0. It never changes what can be spent. Absent: a paid grant
    counts at face value. A decimal of the ledger, such as "5.00"."""
    currency: str
    """The currency of `price`, as a code of ISO 4217 such as "USD". The price then has that currency's decimals. Empty:
    it is in the ledger's asset, and is refused if that asset is no currency."""
    only: Sequence[str]
    """Up to 8 codes, each a name or a decimal number: it pays only for charges with one of them. It then pays no debt,
    and is in `restricted` instead of `available`."""
    starts_at: Time
    """When it begins. Until then it is in no balance. The ceiling and the number of grants are checked when it is made,
    and nothing refuses its start. 0, or a time that has come: at once."""
    warn: Duration
    """A duration: write an entry this long before it ends, if something is left then. If it lasts less than that, the
    entry is written at its start. Text with a unit, such as "15m"."""
    opening_balance: bool
    """The credit comes from another system, and was sold or given there. Its price is no new sale, and is earned as the
    credit is spent. Only writers and operators may set it."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationExtendGrant(TypedDict, total=False):
    """Gives a grant more time."""

    grant: str
    """The grant: the id of the operation that made it."""
    expires_in: Duration
    """A duration from when this operation takes effect, or from the grant's start if that is later, up to 100 years.
    Text with a unit, such as "15m"."""
    expires_at: Time
    """The new end."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationRevokeGrant(TypedDict, total=False):
    """Ends a grant and takes back what is left of it, or takes back a part."""

    grant: str
    """The grant."""
    amount: Amount
    """An amount of at most what is left: take back only this much, and let the grant go on. Leave it out to end the
    grant; null is refused. A decimal of the ledger, such as "5.00"."""
    refund: Amount
    """The money that goes back, from 0 to what is left of the grant's price. The grant may be spent or have ended, and
    what it has put into a rollover is taken too. This makes no debt. Absent: the value of the credit goes back. Less
    than that value needs `forfeit`. Not together with `amount`. A decimal of the ledger, such as "5.00"."""
    currency: str
    """The currency of `refund`, which must be that of the price. The refund then has that currency's decimals. Absent:
    it is in the ledger's asset."""
    forfeit: bool
    """End the grant even if `refund` is less than the value of the credit that the customer loses. Without it, such a
    refund is refused as FORFEITS_CREDIT. This field is not content."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationSetAllowance(TypedDict, total=False):
    """Sets or ends one of an account's allowances."""

    account: str
    """The account."""
    off: bool
    """Ends the allowance when the present period has run out, or at once with `prorate`. No other field except
    `account` and `name` may be set, unless you send back all that a read has returned."""
    amount: Amount
    """An amount for each period, more than 0. A decimal of the ledger, such as "5.00"."""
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
    rollover: Amount
    """An amount: what is unused at the end of a period is carried into the next, up to this much in all. It is spent
    before the new allowance. A decimal of the ledger, such as "5.00"."""
    times: int
    """The number of periods, counted from the first. 0: no limit."""
    priority: int
    """0 to 100. Grants with a lower number are spent first. Absent: 50."""
    free: bool
    """The customer does not pay for it."""
    now: bool
    """If the present period has had less than `amount`, grant the difference at once."""
    price: Amount
    """What the customer pays for each period. A grant that is made `now` costs what the period lacks of it. 0 removes
    the price, so that the credit counts at face value. For periods that cost nothing, set `free`. Absent: the allowance
    keeps its price. A decimal of the ledger, such as "5.00"."""
    currency: str
    """The currency of `price`, as a code of ISO 4217 such as "USD". The price then has that currency's decimals.
    Absent: it is in the ledger's asset, and is refused if that asset is no currency, or if the allowance has another
    currency."""
    name: str
    """Which of the account's allowances: up to 32 of a-z, 0-9, '-', '_', '.'. Absent or empty: the one without a
    name."""
    only: Sequence[str]
    """Up to 8 codes, each a name or a decimal number: its grants pay only for charges with one of them. Empty: the
    allowance keeps its codes."""
    all_codes: bool
    """Removes the codes of `only`, so that its next grants pay for all charges."""
    alerts: Sequence[int]
    """Up to 4 shares in percent, 1 to 100: write an entry when this much of a period's credit is spent. A single 0
    removes them. Empty: the allowance keeps its alerts."""
    prorate: bool
    """Put `amount` and `price` in force for the rest of the present period, and book the difference at once. With other
    periods, the old plan ends so. The answer's `effect` has the money to charge or refund. Not together with `now`."""
    merge: bool
    """Keep the terms that you leave out. If the allowance is switched off or has ended, a merge is refused as
    ALLOWANCE_OFF."""
    remove: Sequence[str]
    """With `merge`: the terms to remove, out of "rollover", "times", "priority" and "free"."""
    keep_off: bool
    """If the allowance is switched off or has ended, refuse the operation as ALLOWANCE_OFF instead of starting the
    allowance again."""
    replace: bool
    """Remove the terms that you leave out, except those that stay if they are absent, such as `price`. Not together
    with `merge`. This field is not content."""
    opening_balance: bool
    """The plan is running in another system, where its present period was sold. That period is no new sale, and the
    account gets only `left`. It needs `from`, `left` and `period_ends_at`. If the account has or had this allowance, it
    is refused as ALLOWANCE_EXISTS."""
    left: Amount
    """With `opening_balance`: what is left of the present period: 0 to `amount`. A decimal of the ledger, such as
    "5.00"."""
    period_ends_at: Time
    """With `opening_balance`: when the period that `left` belongs to ends,. If that has passed, the operation is
    refused as GRANT_ENDED. If the schedule's present period has another end, it is refused as CONFLICTING_TERMS."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationPayout(TypedDict, total=False):
    """Returns cash to a customer."""

    account: str
    """The account to lower."""
    amount: Amount
    """An amount, more than 0. Set either this or `all`. A decimal of the ledger, such as "5.00"."""
    all: bool
    """Pay out all that can be paid out. It is refused if that is nothing."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationChargeback(TypedDict, total=False):
    """Takes back the credit that a disputed payment bought."""

    payment: str
    """The id of the grant, of the top-up while that is remembered, or of the operation that made the credit or settled
    the top-up. The id of an operation that set an allowance names the grant that it made at once."""
    sequence: int
    """Sequence number of the payment's entry, from 1. With an `amount`, it also names a grant that is forgotten. All of
    that credit then counts as spent."""
    amount: Amount
    """The money that went back to the customer, in the currency of the payment. All chargebacks together stay within
    the payment, less what was revoked of it. 0 is invalid. If absent: all that is left of the payment. A decimal of the
    ledger, such as "5.00"."""
    currency: str
    """The currency of `amount`, as a code of ISO 4217 such as "USD". The amount then has that currency's decimals.
    Empty: it is in the ledger's asset."""
    made_by: str
    """With `sequence`: the id of the operation that made the entry, as for a reversal."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationAddExtra(TypedDict, total=False):
    """Adds room to the present window of a calendar cap."""

    account: str
    """The account that has the cap."""
    period: str
    """The cap's period: "day", "week", "month", "year" or "total"."""
    amount: Amount
    """An amount, not 0. A negative amount takes extra room back, as far as there is any. A decimal of the ledger, such
    as "5.00"."""
    only: Sequence[str]
    """The codes of the cap's list, each by a name or its number. Empty: the list for all charges."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationRefund(TypedDict, total=False):
    """Gives back a charge that is named by its id."""

    charge: str
    """The id of the debit, transfer or capture, or of a hold that was not made `in_parts`."""
    amount: Amount
    """An amount, at least 1. Absent: all that is not refunded yet. A group's id names only its first operation. So
    without an amount, that id is refused as PART_OF_GROUP while another charge of the group has something left, unless
    the same request refunds that charge too. A decimal of the ledger, such as "5.00"."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationSetLabels(TypedDict, total=False):
    """Sets or removes labels of an account."""

    account: str
    """The account to change."""
    labels: Mapping[str, str]
    """The labels to set. A key has 1 to 32 of a-z, 0-9, '-', '_', '.', and begins with a letter. A value has 1 to 200
    bytes of UTF-8 without control characters."""
    remove: Sequence[str]
    """The keys to remove, at most 16. The account need not have them. Both fields may be empty only if the operation
    has `if_labels`."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationCharge(TypedDict, total=False):
    """Books the cost of delivered work."""

    account: str
    """The account to charge. If there is a hold, it is the account that the hold has named."""
    amount: Amount
    """The cost. 0 only voids the hold, and a later charge of the job can still pass. A decimal of the ledger, such as
    "5.00"."""
    hold: str
    """The id of the job's hold, if the job has one. An open hold is captured and ends. If the hold has expired, was
    voided or refused, or never arrived, the account is debited."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationSetLedgerLimits(TypedDict, total=False):
    """States or removes a ledger's debt limit."""

    ledger: str
    """The ledger to change."""
    debt_limit: Amount
    """The new debt limit, at least 0. It may be less than an account owes. A decimal of the ledger, such as "5.00"."""
    no_debt_limit: bool
    """Removes the debt limit, so that charges are booked in full. Give this or `debt_limit`."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class OperationWriteOff(TypedDict, total=False):
    """Writes off what a customer owes."""

    account: str
    """The account that owes."""
    amount: Amount
    """An amount, from 1 up to the debt. Set either this or `all`. A decimal of the ledger, such as "5.00"."""
    all: bool
    """Write off the whole debt. It is refused if there is none."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""


class Operation(TypedDict, total=False):
    """One operation, under the name of its kind."""

    credit: OperationCredit
    """Raises a balance; the other side is the ledger's system account of credits."""
    debit: OperationDebit
    """Lowers a balance; the other side is the ledger's system account of debits."""
    transfer: OperationTransfer
    """Moves an amount between two accounts of one ledger."""
    create_ledger: OperationCreateLedger
    """Creates a ledger."""
    create_account: OperationCreateAccount
    """Opens an account."""
    set_limits: OperationSetLimits
    """Changes an account's floor or ceiling."""
    set_frozen: OperationSetFrozen
    """Suspends, freezes or thaws an account."""
    close_account: OperationCloseAccount
    """Closes an account whose balance is zero."""
    set_velocity: OperationSetVelocity
    """Sets the caps on how much an account may be debited within a time window."""
    transfer_up_to: OperationTransferUpTo
    """Moves as much as is available, up to an amount."""
    reverse: OperationReverse
    """Reverses an entry."""
    set_low_balance: OperationSetLowBalance
    """Sets the threshold below which an account's balance is reported as low."""
    bounded_change: OperationBoundedChange
    """Raises or lowers a balance, but not beyond a bound."""
    hold: OperationHold
    """Holds an amount of an account. The hold's id is this operation's."""
    capture_hold: OperationCaptureHold
    """Captures all or part of a hold."""
    void_hold: OperationVoidHold
    """Releases a hold."""
    extend_hold: OperationExtendHold
    """Gives a hold more time."""
    set_top_up_policy: OperationSetTopUpPolicy
    """Sets or removes an account's top-up policy."""
    settle_top_up: OperationSettleTopUp
    """Reports the outcome of a charge."""
    create_grant: OperationCreateGrant
    """Gives an account credit with terms. The grant's id is this operation's."""
    extend_grant: OperationExtendGrant
    """Gives a grant more time."""
    revoke_grant: OperationRevokeGrant
    """Ends a grant and takes back what is left of it, or takes back a part."""
    set_allowance: OperationSetAllowance
    """Sets or ends one of an account's allowances."""
    payout: OperationPayout
    """Returns cash to a customer."""
    chargeback: OperationChargeback
    """Takes back the credit that a disputed payment bought."""
    add_extra: OperationAddExtra
    """Adds room to the present window of a calendar cap."""
    refund: OperationRefund
    """Gives back a charge that is named by its id."""
    set_labels: OperationSetLabels
    """Sets or removes labels of an account."""
    charge: OperationCharge
    """Books the cost of delivered work."""
    set_ledger_limits: OperationSetLedgerLimits
    """States or removes a ledger's debt limit."""
    write_off: OperationWriteOff
    """Writes off what a customer owes."""


class SubmitGroupOptions(TypedDict, total=False):
    """The options of submit_group."""

    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class PreviewOptions(TypedDict, total=False):
    """The options of preview."""

    id: str
    """It is looked up, but not used up."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class CreateHoldOptions(TypedDict, total=False):
    """The options of create_hold."""

    timeout: Duration
    """The time from when it takes effect until it expires, 1 nanosecond to 400 days. Default: 15m0s. Text with a unit,
    such as "15m"."""
    in_parts: bool
    """It may be captured in several parts. Otherwise the first capture ends it, and what remains is available again."""
    no_grants: bool
    """Leave the account's grants alone, as a transfer does. Use it for a hold that will be captured to another
    account."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class GetHoldOptions(TypedDict, total=False):
    """The options of get_hold."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class CaptureHoldOptions(TypedDict, total=False):
    """The options of capture_hold."""

    amount: Amount
    """An amount of at most what remains, or more with `overrun`. Leave it out to capture all that remains; null is
    refused. A decimal of the ledger, such as "5.00"."""
    credit_account: str
    """The account of the same ledger to credit. Empty: the ledger's system account of debits, as with a debit."""
    last: bool
    """For a hold with `in_parts`: this is the last capture, and the rest is released. Other holds end with any
    capture."""
    overrun: bool
    """Allow an amount above what is held. The rest is booked as an overrun debit or transfer of its own, in the next
    entry, down to the debt limit."""
    spend_grants: bool
    """Let grants pay the `credit_account`. Without it, the capture of a hold that pins grants to another account is
    refused as SPENDS_GRANTS."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class VoidHoldOptions(TypedDict, total=False):
    """The options of void_hold."""

    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class ExtendHoldOptions(TypedDict, total=False):
    """The options of extend_hold."""

    timeout: Duration
    """A duration, 1 nanosecond to 400 days. Default: 15m0s. Text with a unit, such as "15m"."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class CreateGrantOptions(TypedDict, total=False):
    """The options of create_grant."""

    expires_in: Duration
    """A duration from its start until it ends, up to 100 years. Without this and `expires_at` it never ends. Text with
    a unit, such as "15m"."""
    expires_at: Time
    """When it ends. From that instant on it cannot be spent. Not together with `expires_in`."""
    priority: int
    """0 to 100. Grants with a lower number are spent first. Absent: 50."""
    free: bool
    """The customer did not pay for it."""
    price: Amount
    """What the customer paid for the whole grant, more than 0. It never changes what can be spent. Absent: a paid grant
    counts at face value. A decimal of the ledger, such as "5.00"."""
    currency: str
    """The currency of `price`, as a code of ISO 4217 such as "USD". The price then has that currency's decimals. Empty:
    it is in the ledger's asset, and is refused if that asset is no currency."""
    only: Sequence[str]
    """Up to 8 codes, each a name or a decimal number: it pays only for charges with one of them. It then pays no debt,
    and is in `restricted` instead of `available`."""
    starts_at: Time
    """When it begins. Until then it is in no balance. The ceiling and the number of grants are checked when it is made,
    and nothing refuses its start. 0, or a time that has come: at once."""
    warn: Duration
    """A duration: write an entry this long before it ends, if something is left then. If it lasts less than that, the
    entry is written at its start. Text with a unit, such as "15m"."""
    opening_balance: bool
    """The credit comes from another system, and was sold or given there. Its price is no new sale, and is earned as the
    credit is spent. Only writers and operators may set it."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class GetGrantOptions(TypedDict, total=False):
    """The options of get_grant."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class ExtendGrantOptions(TypedDict, total=False):
    """The options of extend_grant."""

    expires_in: Duration
    """A duration from when this operation takes effect, or from the grant's start if that is later, up to 100 years.
    Text with a unit, such as "15m"."""
    expires_at: Time
    """The new end."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class RevokeGrantOptions(TypedDict, total=False):
    """The options of revoke_grant."""

    amount: Amount
    """An amount of at most what is left: take back only this much, and let the grant go on. Leave it out to end the
    grant; null is refused. A decimal of the ledger, such as "5.00"."""
    refund: Amount
    """The money that goes back, from 0 to what is left of the grant's price. The grant may be spent or have ended, and
    what it has put into a rollover is taken too. This makes no debt. Absent: the value of the credit goes back. Less
    than that value needs `forfeit`. Not together with `amount`. A decimal of the ledger, such as "5.00"."""
    currency: str
    """The currency of `refund`, which must be that of the price. The refund then has that currency's decimals. Absent:
    it is in the ledger's asset."""
    forfeit: bool
    """End the grant even if `refund` is less than the value of the credit that the customer loses. Without it, such a
    refund is refused as FORFEITS_CREDIT. This field is not content."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class GetOperationOptions(TypedDict, total=False):
    """The options of get_operation."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class GetEntryOptions(TypedDict, total=False):
    """The options of get_entry."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class FindOptions(TypedDict, total=False):
    """The options of find."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""
    page_size: int
    """The most entries, and the most refusals, on a page: 1 to 1,000. 0: 100 entries and 20 refusals."""
    page_token: str
    """From the previous page. Empty: the first."""


class ListTopUpsOptions(TypedDict, total=False):
    """The options of list_top_ups."""

    include_ended: bool
    """Also those that have ended."""
    page_size: int
    """1 to 1,000; 0: 100."""
    page_token: str
    """From the previous page. Empty: the first."""
    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class GetTopUpOptions(TypedDict, total=False):
    """The options of get_top_up."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class LeaseTopUpsOptions(TypedDict, total=False):
    """The options of lease_top_ups."""

    worker: str
    """The worker's name, for display: up to 64 bytes of UTF-8 without control characters."""
    limit: int
    """1 to 100. Default: 1."""
    timeout: Duration
    """The time until they may be leased again, 1 second to 1 hour. Default: 1m0s. Text with a unit, such as "15m"."""
    priced: bool
    """Also lease top-ups with a price. Set it only if you charge their `price` instead of `amount`."""


class SettleTopUpOptions(TypedDict, total=False):
    """The options of settle_top_up."""

    lease: int
    """Number of the lease under which the worker learned the outcome. Refused as TOP_UP_LEASED if there is a newer
    lease. 0: any lease, for a person who has checked with the processor. With 0, a decline is refused as TOP_UP_LEASED
    while a lease is active, because its worker may be charging."""
    final: bool
    """Only with DECLINED: the card must not be tried again. No top-up opens until the policy has another card, or is
    set with `retry_card`."""
    reason: str
    """Only with DECLINED: why, such as "stolen_card". Up to 64 bytes of UTF-8 without control characters."""
    reference: str
    """The caller's own reference, up to 255 bytes of UTF-8 without control characters."""
    code: int | str
    """The caller's own classification of the entry: a number, or a name that it has in the ledger."""
    event_time: Time
    """When the business event happened. The caller defines its meaning. If absent: not given."""
    if_version: int
    """Apply the operation only if the account still has this version; 0: any version. A debit, transfer or up-to
    transfer checks the debited account, a credit the credited one, and an operation on a hold the hold's account. A
    reversal checks the account that it debits, or the other one if that is a system account. Other operations check the
    account that they name. Changes by earlier operations of the same group count. Not allowed when creating a ledger or
    an account."""
    optimistic: bool
    """The caller uses optimistic locking: it reads the account again after VERSION_MISMATCH, and keeps this id for all
    tries. `if_version` is then not part of the content, so a try after one that took effect gets the first answer.
    VERSION_MISMATCH and ACCOUNT_EXISTS do not use up the id. Set it on every operation of a group."""
    if_labels: Mapping[str, str]
    """Apply the operation only if the account has all of these labels, at most 16. Otherwise it is refused as
    LABEL_MISMATCH. The account is the one that `if_version` checks, and changes by earlier operations of the same group
    count. This field is not content, so a retry may differ in it. A charger may not set it."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""
    retry_refused: bool
    """If this id was refused before, make another attempt."""


class GetClockOptions(TypedDict, total=False):
    """The options of get_clock."""

    consistency: Literal["linearizable", "stale"]
    """How fresh the answer must be."""


class AdvanceClockOptions(TypedDict, total=False):
    """The options of advance_clock."""

    by: Duration
    """A duration, by which the clock moves forward: at most 10 years. Set this or to. Text with a unit, such as
    "15m"."""
    to: Time
    """The time to move the clock to. It may be the present time of the clock."""
    id: str
    """Names the change, which takes effect once. Default: a new UUIDv7."""


class WatchOptions(TypedDict, total=False):
    """The options of watch."""

    after_sequence: int
    """The position: the sequence number of the last entry that the caller has seen. 0: start with the first entry. If
    the member has not reached the position yet, it waits."""
    after_link: str
    """WatchResponse.link of that position, so that a position in another history (another cluster, or one that was
    restored from an older backup) is refused. 0: not compared."""
    from_now: bool
    """Stream only new entries: the position is the member's newest entry. Cannot be combined with after_sequence."""
    heartbeat: Duration
    """A duration, 100 ms to 60 s: a message is sent at least this often. 0: 5 s. Text with a unit, such as "15m"."""
    ledger: str
    """Only entries of this ledger."""
    accounts: Sequence[str]
    """Only entries that name one of these accounts, at most 100. They need not exist yet; system accounts count."""
    kinds: Sequence[Literal["credit", "debit", "transfer", "ledger_created", "account_created", "limits_set", "frozen_set", "account_closed", "hold_created", "hold_captured", "hold_voided", "hold_extended", "hold_expired", "up_to", "reversal", "velocity_set", "low_balance_set", "low_balance", "top_up_policy_set", "top_up_opened", "top_up_leased", "top_up_succeeded", "top_up_declined", "top_up_unknown", "top_up_cancelled", "grant_created", "grant_extended", "grant_revoked", "grant_expired", "allowance_set", "allowance_granted", "grant_carried", "cap_alert", "debt_paid", "payout", "chargeback", "grant_scheduled", "grant_started", "grant_ending", "allowance_alert", "code_caps_set", "cap_extra_added", "cap_refused", "labels_set", "balance_recovered", "top_up_held_back", "past_payment"]]
    """Only entries of these kinds."""
    codes: Sequence[int | str]
    """Only entries with one of these caller-defined codes, at most 100. A capture or a refund without a code counts
    under that of its hold or charge. Names need `ledger`."""
