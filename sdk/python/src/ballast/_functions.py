# Generated from docs/openapi.json by `make sdk-types`. Do not edit.
"""The methods of the default client, as functions."""

from __future__ import annotations

from ._client import default


__all__ = [
    "add_extra",
    "advance_clock",
    "bounded_change",
    "capture_hold",
    "charge",
    "charge_stats",
    "chargeback",
    "close_account",
    "count_accounts",
    "create_account",
    "create_charge",
    "create_grant",
    "create_hold",
    "create_ledger",
    "credit",
    "debit",
    "extend_grant",
    "extend_hold",
    "find",
    "get_account",
    "get_accounts",
    "get_activity",
    "get_allowance",
    "get_budget",
    "get_clock",
    "get_entry",
    "get_grant",
    "get_hold",
    "get_operation",
    "get_past_balance",
    "get_reference_total",
    "get_refusals",
    "get_report",
    "get_revenue",
    "get_statement",
    "get_top_up",
    "get_top_up_policy",
    "get_usage",
    "hold",
    "lease_top_ups",
    "list_accounts",
    "list_allowances",
    "list_children",
    "list_codes",
    "list_grants",
    "list_history",
    "list_holds",
    "list_ledgers",
    "list_reference_totals",
    "list_refusals",
    "list_spenders",
    "list_top_ups",
    "meter",
    "name_code",
    "payout",
    "preview",
    "preview_reference_refund",
    "queue_refund",
    "refund",
    "refund_reference",
    "rename_code",
    "repeat_charge",
    "reverse",
    "revoke_grant",
    "set_allowance",
    "set_caps",
    "set_frozen",
    "set_labels",
    "set_ledger_limits",
    "set_limits",
    "set_low_balance",
    "set_top_up_policy",
    "settle_top_up",
    "submit_group",
    "transfer",
    "transfer_up_to",
    "void_hold",
    "watch",
    "write_off",
]


hold = default.hold
meter = default.meter
charge = default.charge
repeat_charge = default.repeat_charge
queue_refund = default.queue_refund
charge_stats = default.charge_stats
create_ledger = default.create_ledger
list_ledgers = default.list_ledgers
set_ledger_limits = default.set_ledger_limits
list_codes = default.list_codes
name_code = default.name_code
rename_code = default.rename_code
get_report = default.get_report
get_revenue = default.get_revenue
create_account = default.create_account
list_accounts = default.list_accounts
count_accounts = default.count_accounts
get_account = default.get_account
get_accounts = default.get_accounts
set_labels = default.set_labels
set_limits = default.set_limits
set_frozen = default.set_frozen
set_caps = default.set_caps
add_extra = default.add_extra
get_budget = default.get_budget
list_children = default.list_children
set_low_balance = default.set_low_balance
close_account = default.close_account
get_statement = default.get_statement
get_past_balance = default.get_past_balance
get_usage = default.get_usage
list_spenders = default.list_spenders
get_reference_total = default.get_reference_total
list_reference_totals = default.list_reference_totals
list_history = default.list_history
get_activity = default.get_activity
get_refusals = default.get_refusals
list_refusals = default.list_refusals
list_holds = default.list_holds
list_grants = default.list_grants
set_allowance = default.set_allowance
get_allowance = default.get_allowance
list_allowances = default.list_allowances
set_top_up_policy = default.set_top_up_policy
get_top_up_policy = default.get_top_up_policy
credit = default.credit
debit = default.debit
create_charge = default.create_charge
transfer = default.transfer
transfer_up_to = default.transfer_up_to
bounded_change = default.bounded_change
refund = default.refund
refund_reference = default.refund_reference
preview_reference_refund = default.preview_reference_refund
reverse = default.reverse
payout = default.payout
write_off = default.write_off
chargeback = default.chargeback
submit_group = default.submit_group
preview = default.preview
create_hold = default.create_hold
get_hold = default.get_hold
capture_hold = default.capture_hold
void_hold = default.void_hold
extend_hold = default.extend_hold
create_grant = default.create_grant
get_grant = default.get_grant
extend_grant = default.extend_grant
revoke_grant = default.revoke_grant
get_operation = default.get_operation
get_entry = default.get_entry
find = default.find
list_top_ups = default.list_top_ups
get_top_up = default.get_top_up
lease_top_ups = default.lease_top_ups
settle_top_up = default.settle_top_up
get_clock = default.get_clock
advance_clock = default.advance_clock
watch = default.watch
