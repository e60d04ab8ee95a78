# Generated from docs/openapi.json by `make sdk-types`. Do not edit.
"""One method for each route."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator, Sequence
from typing import TYPE_CHECKING, Literal
from . import params, types
from ._caller import AsyncCaller, Caller
from ._pages import AsyncPages, Pages
from ._wire import Amount, Route


if TYPE_CHECKING:
    from typing_extensions import Unpack


CREATE_LEDGER = Route("create_ledger", "POST", "/v1/ledgers", types.Applied, has_id=True, batched=True)
LIST_LEDGERS = Route("list_ledgers", "GET", "/v1/ledgers", types.ListLedgersAnswer, field="ledgers")
SET_LEDGER_LIMITS = Route("set_ledger_limits", "POST", "/v1/ledgers/{ledger}/limits", types.Applied, has_id=True, batched=True)
LIST_CODES = Route("list_codes", "GET", "/v1/ledgers/{ledger}/codes", types.ListCodesAnswer, field="codes")
NAME_CODE = Route("name_code", "POST", "/v1/ledgers/{ledger}/codes", types.NameCodeAnswer, field="code")
RENAME_CODE = Route("rename_code", "POST", "/v1/ledgers/{ledger}/codes/rename", types.RenameCodeAnswer, field="code")
GET_REPORT = Route("get_report", "GET", "/v1/ledgers/{ledger}/report", types.ExportReportAnswer)
GET_REVENUE = Route("get_revenue", "GET", "/v1/ledgers/{ledger}/revenue", types.ExportRevenueAnswer)
CREATE_ACCOUNT = Route("create_account", "POST", "/v1/accounts", types.AppliedSetting, has_id=True, batched=True)
LIST_ACCOUNTS = Route("list_accounts", "GET", "/v1/accounts", types.ListAccountsAnswer, field="accounts")
COUNT_ACCOUNTS = Route("count_accounts", "GET", "/v1/accounts", types.ListAccountsAnswer, field="total")
GET_ACCOUNT = Route("get_account", "GET", "/v1/accounts/{id}", types.Account)
GET_ACCOUNTS = Route("get_accounts", "GET", "/v1/balances", types.GetAccountsAnswer)
SET_LABELS = Route("set_labels", "POST", "/v1/accounts/{account}/labels", types.AppliedSetting, has_id=True, batched=True)
SET_LIMITS = Route("set_limits", "POST", "/v1/accounts/{account}/limits", types.AppliedSetting, has_id=True, batched=True)
SET_FROZEN = Route("set_frozen", "POST", "/v1/accounts/{account}/frozen", types.AppliedSetting, has_id=True, batched=True)
SET_CAPS = Route("set_caps", "POST", "/v1/accounts/{account}/caps", types.AppliedSetting, has_id=True, batched=True)
ADD_EXTRA = Route("add_extra", "POST", "/v1/accounts/{account}/caps/extra", types.AppliedSetting, has_id=True, batched=True)
GET_BUDGET = Route("get_budget", "GET", "/v1/accounts/{account}/budget", types.GetBudgetAnswer)
LIST_CHILDREN = Route("list_children", "GET", "/v1/accounts/{account}/children", types.ListChildrenAnswer, field="accounts")
SET_LOW_BALANCE = Route("set_low_balance", "POST", "/v1/accounts/{account}/low-balance", types.AppliedSetting, has_id=True, batched=True)
CLOSE_ACCOUNT = Route("close_account", "POST", "/v1/accounts/{account}/close", types.AppliedSetting, has_id=True, batched=True)
GET_STATEMENT = Route("get_statement", "GET", "/v1/accounts/{account}/statement", types.GetStatementAnswer, field="entries")
GET_PAST_BALANCE = Route("get_past_balance", "GET", "/v1/accounts/{account}/past-balance", types.GetPastBalanceAnswer)
GET_USAGE = Route("get_usage", "GET", "/v1/accounts/{account}/usage", types.GetUsageAnswer)
LIST_SPENDERS = Route("list_spenders", "GET", "/v1/accounts/{account}/spenders", types.ListSpendersAnswer, field="spenders")
GET_REFERENCE_TOTAL = Route("get_reference_total", "GET", "/v1/accounts/{account}/reference-total", types.GetReferenceTotalAnswer)
LIST_REFERENCE_TOTALS = Route("list_reference_totals", "GET", "/v1/accounts/{account}/reference-totals", types.ListReferenceTotalsAnswer, field="totals")
LIST_HISTORY = Route("list_history", "GET", "/v1/accounts/{account}/history", types.ListHistoryAnswer, field="rows")
GET_ACTIVITY = Route("get_activity", "GET", "/v1/accounts/{account}/activity", types.Activity, field="events")
GET_REFUSALS = Route("get_refusals", "GET", "/v1/accounts/{account}/refusals", types.GetRefusalsAnswer, field="refusals")
LIST_REFUSALS = Route("list_refusals", "GET", "/v1/accounts/{account}/refusals", types.GetRefusalsAnswer, field="refusals")
LIST_HOLDS = Route("list_holds", "GET", "/v1/accounts/{account}/holds", types.ListHoldsAnswer, field="holds")
LIST_GRANTS = Route("list_grants", "GET", "/v1/accounts/{account}/grants", types.ListGrantsAnswer, field="grants")
SET_ALLOWANCE = Route("set_allowance", "POST", "/v1/accounts/{account}/allowance", types.AppliedSetting, has_id=True, batched=True)
GET_ALLOWANCE = Route("get_allowance", "GET", "/v1/accounts/{account}/allowance", types.GetAllowanceAnswer)
LIST_ALLOWANCES = Route("list_allowances", "GET", "/v1/accounts/{account}/allowances", types.ListAllowancesAnswer, field="allowances")
SET_TOP_UP_POLICY = Route("set_top_up_policy", "POST", "/v1/accounts/{account}/top-up-policy", types.AppliedSetting, has_id=True, batched=True)
GET_TOP_UP_POLICY = Route("get_top_up_policy", "GET", "/v1/accounts/{account}/top-up-policy", types.GetTopUpPolicyAnswer)
CREDIT = Route("credit", "POST", "/v1/credits", types.AppliedAmount, has_id=True, batched=True)
DEBIT = Route("debit", "POST", "/v1/debits", types.AppliedAmount, has_id=True, batched=True)
CREATE_CHARGE = Route("create_charge", "POST", "/v1/charges", types.AppliedCharge, has_id=True, batched=True)
TRANSFER = Route("transfer", "POST", "/v1/transfers", types.AppliedTransfer, has_id=True, batched=True)
TRANSFER_UP_TO = Route("transfer_up_to", "POST", "/v1/partial-debits", types.AppliedAmount, has_id=True, batched=True)
BOUNDED_CHANGE = Route("bounded_change", "POST", "/v1/bounded-changes", types.AppliedChange, has_id=True, batched=True)
REFUND = Route("refund", "POST", "/v1/refunds", types.AppliedChange, has_id=True, batched=True)
REFUND_REFERENCE = Route("refund_reference", "POST", "/v1/accounts/{account}/reference-refund", types.ReferenceRefund, has_id=True)
PREVIEW_REFERENCE_REFUND = Route("preview_reference_refund", "POST", "/v1/accounts/{account}/reference-refund/preview", types.ReferenceRefund)
REVERSE = Route("reverse", "POST", "/v1/reversals", types.AppliedChange, has_id=True, batched=True)
PAYOUT = Route("payout", "POST", "/v1/payouts", types.AppliedAmount, has_id=True, batched=True)
WRITE_OFF = Route("write_off", "POST", "/v1/write-offs", types.AppliedChange, has_id=True, batched=True)
CHARGEBACK = Route("chargeback", "POST", "/v1/chargebacks", types.AppliedSetting, has_id=True, batched=True)
SUBMIT_GROUP = Route("submit_group", "POST", "/v1/groups", types.AppliedGroup, has_id=True, batched=True)
PREVIEW = Route("preview", "POST", "/v1/preview", types.Preview, previews=True)
CREATE_HOLD = Route("create_hold", "POST", "/v1/holds", types.AppliedAmount, has_id=True, batched=True)
GET_HOLD = Route("get_hold", "GET", "/v1/holds/{id}", types.GetHoldAnswer, field="hold")
CAPTURE_HOLD = Route("capture_hold", "POST", "/v1/holds/{hold}/capture", types.AppliedAmount, has_id=True, batched=True)
VOID_HOLD = Route("void_hold", "POST", "/v1/holds/{hold}/void", types.AppliedAmount, has_id=True, batched=True)
EXTEND_HOLD = Route("extend_hold", "POST", "/v1/holds/{hold}/extend", types.AppliedAmount, has_id=True, batched=True)
CREATE_GRANT = Route("create_grant", "POST", "/v1/grants", types.AppliedAmount, has_id=True, batched=True)
GET_GRANT = Route("get_grant", "GET", "/v1/grants/{id}", types.GetGrantAnswer, field="grant")
EXTEND_GRANT = Route("extend_grant", "POST", "/v1/grants/{grant}/extend", types.AppliedSetting, has_id=True, batched=True)
REVOKE_GRANT = Route("revoke_grant", "POST", "/v1/grants/{grant}/revoke", types.AppliedSetting, has_id=True, batched=True)
GET_OPERATION = Route("get_operation", "GET", "/v1/operations/{id}", types.GetOperationAnswer)
GET_ENTRY = Route("get_entry", "GET", "/v1/entries/{sequence}", types.GetEntryAnswer, field="entry")
FIND = Route("find", "GET", "/v1/find", types.FindEntriesAnswer, joins_pages=True)
LIST_TOP_UPS = Route("list_top_ups", "GET", "/v1/top-ups", types.ListTopUpsAnswer, field="top_ups")
GET_TOP_UP = Route("get_top_up", "GET", "/v1/top-ups/{id}", types.GetTopUpAnswer, field="top_up")
LEASE_TOP_UPS = Route("lease_top_ups", "POST", "/v1/top-ups/lease", types.LeaseTopUpsAnswer, field="top_ups")
SETTLE_TOP_UP = Route("settle_top_up", "POST", "/v1/top-ups/{top_up}/settle", types.Applied, has_id=True, batched=True)
GET_CLOCK = Route("get_clock", "GET", "/v1/clock", types.GetClockAnswer)
ADVANCE_CLOCK = Route("advance_clock", "POST", "/v1/clock/advance", types.AdvanceClockAnswer, has_id=True)
WATCH = Route("watch", "GET", "/v1/feed", types.WatchAnswer)


class Methods(Caller):
    def create_ledger(self, name: str, asset: str, scale: int, **options: Unpack[params.CreateLedgerOptions]) -> types.Applied:
        """Creates a ledger."""
        return self._call(CREATE_LEDGER, {"name": name, "asset": asset, "scale": scale, **options})

    def list_ledgers(self, **options: Unpack[params.ListLedgersOptions]) -> list[types.Ledger]:
        """Lists the ledgers that the caller may use."""
        return self._call(LIST_LEDGERS, {**options})

    def set_ledger_limits(self, ledger: str, **options: Unpack[params.SetLedgerLimitsOptions]) -> types.Applied:
        """States or removes the debt limit for those accounts of a ledger that state none."""
        return self._call(SET_LEDGER_LIMITS, {"ledger": ledger, **options})

    def list_codes(self, ledger: str, **options: Unpack[params.ListCodesOptions]) -> list[types.NamedCode]:
        """Lists the codes of a ledger that have a name."""
        return self._call(LIST_CODES, {"ledger": ledger, **options})

    def name_code(self, ledger: str, code: int, name: str, **options: Unpack[params.NameCodeOptions]) -> types.NamedCode:
        """Gives a code its first name. It is safe to repeat."""
        return self._call(NAME_CODE, {"ledger": ledger, "code": code, "name": name, **options})

    def rename_code(self, ledger: str, name: str, new_name: str, **options: Unpack[params.RenameCodeOptions]) -> types.NamedCode:
        """Changes the name that is shown for a code. The former name keeps working."""
        return self._call(RENAME_CODE, {"ledger": ledger, "name": name, "new_name": new_name, **options})

    def get_report(self, ledger: str, **options: Unpack[params.GetReportOptions]) -> types.ExportReportAnswer:
        """Adds up a ledger's entries over a period. It has rows only for named accounts, or with top."""
        return self._call(GET_REPORT, {"ledger": ledger, **options})

    def get_revenue(self, ledger: str, **options: Unpack[params.GetRevenueOptions]) -> types.ExportRevenueAnswer:
        """Adds up what a ledger's customers have paid in a period, and what became of that money."""
        return self._call(GET_REVENUE, {"ledger": ledger, **options})

    def create_account(self, account: str, **options: Unpack[params.CreateAccountOptions]) -> types.AppliedSetting:
        """Opens an account."""
        return self._call(CREATE_ACCOUNT, {"account": account, **options})

    def list_accounts(self, **options: Unpack[params.ListAccountsOptions]) -> Pages[types.Account, types.ListAccountsAnswer]:
        """Lists all accounts or a selection, in order of id, a page at a time. With below, an empty page may have a
        next one."""
        return self._pages(LIST_ACCOUNTS, {**options})

    def count_accounts(self, **options: Unpack[params.CountAccountsOptions]) -> int:
        """Returns how many accounts list_accounts would yield."""
        return self._call(COUNT_ACCOUNTS, {"count": True, "page_size": 1, **options})

    def get_account(self, id: str, **options: Unpack[params.GetAccountOptions]) -> types.Account:
        """Reads an account with its balance."""
        return self._call(GET_ACCOUNT, {"id": id, **options})

    def get_accounts(self, ids: Sequence[str], **options: Unpack[params.GetAccountsOptions]) -> types.GetAccountsAnswer:
        """Reads several accounts at the same instant."""
        return self._call(GET_ACCOUNTS, {"ids": ids, **options})

    def set_labels(self, account: str, **options: Unpack[params.SetLabelsOptions]) -> types.AppliedSetting:
        """Sets and removes labels of an account. Its other labels stay."""
        return self._call(SET_LABELS, {"account": account, **options})

    def set_limits(self, account: str, **options: Unpack[params.SetLimitsOptions]) -> types.AppliedSetting:
        """Changes an account's floor, ceiling or debt limit."""
        return self._call(SET_LIMITS, {"account": account, **options})

    def set_frozen(self, account: str, frozen: bool, **options: Unpack[params.SetFrozenOptions]) -> types.AppliedSetting:
        """Suspends, freezes or thaws an account."""
        return self._call(SET_FROZEN, {"account": account, "frozen": frozen, **options})

    def set_caps(self, account: str, **options: Unpack[params.SetCapsOptions]) -> types.AppliedSetting:
        """Replaces an account's caps for all charges, or for a set of codes. To leave out a cap, add merge or
        replace."""
        return self._call(SET_CAPS, {"account": account, **options})

    def add_extra(self, account: str, period: str, amount: Amount, **options: Unpack[params.AddExtraOptions]) -> types.AppliedSetting:
        """Adds room to a calendar cap until its present window ends."""
        return self._call(ADD_EXTRA, {"account": account, "period": period, "amount": amount, **options})

    def get_budget(self, account: str, **options: Unpack[params.GetBudgetOptions]) -> types.GetBudgetAnswer:
        """Reads what an account can spend now, and the caps of every level."""
        return self._call(GET_BUDGET, {"account": account, **options})

    def list_children(self, account: str, **options: Unpack[params.ListChildrenOptions]) -> Pages[types.Account, types.ListChildrenAnswer]:
        """Lists the accounts directly below an account, a page at a time."""
        return self._pages(LIST_CHILDREN, {"account": account, **options})

    def set_low_balance(self, account: str, threshold: Amount, **options: Unpack[params.SetLowBalanceOptions]) -> types.AppliedSetting:
        """Sets or removes an account's low-balance threshold."""
        return self._call(SET_LOW_BALANCE, {"account": account, "threshold": threshold, **options})

    def close_account(self, account: str, **options: Unpack[params.CloseAccountOptions]) -> types.AppliedSetting:
        """Closes an empty account forever."""
        return self._call(CLOSE_ACCOUNT, {"account": account, **options})

    def get_statement(self, account: str, **options: Unpack[params.GetStatementOptions]) -> Pages[types.Entry, types.GetStatementAnswer]:
        """Lists an account's entries, newest first, a page at a time. With a filter, an empty page may have a next
        one."""
        return self._pages(GET_STATEMENT, {"account": account, **options})

    def get_past_balance(self, account: str, **options: Unpack[params.GetPastBalanceOptions]) -> types.GetPastBalanceAnswer:
        """Reads an account's posted balance at a time, or after an entry."""
        return self._call(GET_PAST_BALANCE, {"account": account, **options})

    def get_usage(self, account: str, **options: Unpack[params.GetUsageOptions]) -> types.GetUsageAnswer:
        """Adds up an account's entries over a period, by day, code and child account."""
        return self._call(GET_USAGE, {"account": account, **options})

    def list_spenders(self, account: str, **options: Unpack[params.ListSpendersOptions]) -> Pages[types.Spender, types.ListSpendersAnswer]:
        """Lists the accounts at any depth below an account by what they spent, a page at a time."""
        return self._pages(LIST_SPENDERS, {"account": account, **options})

    def get_reference_total(self, account: str, reference: str, **options: Unpack[params.GetReferenceTotalOptions]) -> types.GetReferenceTotalAnswer:
        """Adds up an account's charges with one reference, and their refunds."""
        return self._call(GET_REFERENCE_TOTAL, {"account": account, "reference": reference, **options})

    def list_reference_totals(self, account: str, **options: Unpack[params.ListReferenceTotalsOptions]) -> Pages[types.ReferenceTotal, types.ListReferenceTotalsAnswer]:
        """Adds up an account's charges by reference, the largest total first, a page at a time."""
        return self._pages(LIST_REFERENCE_TOTALS, {"account": account, **options})

    def list_history(self, account: str, **options: Unpack[params.ListHistoryOptions]) -> Pages[types.HistoryRow, types.ListHistoryAnswer]:
        """Lists an account's history as its customer should see it, newest first, a page at a time."""
        return self._pages(LIST_HISTORY, {"account": account, **options})

    def get_activity(self, account: str, **options: Unpack[params.GetActivityOptions]) -> Pages[types.Event, types.Activity]:
        """Lists what happened on an account, refusals too, newest first, a page at a time."""
        return self._pages(GET_ACTIVITY, {"account": account, **options})

    def get_refusals(self, account: str, **options: Unpack[params.GetRefusalsOptions]) -> list[types.Refusal]:
        """Returns an account's newest refused operations. list_refusals has all of them."""
        return self._call(GET_REFUSALS, {"account": account, **options})

    def list_refusals(self, account: str, **options: Unpack[params.ListRefusalsOptions]) -> Pages[types.Refusal, types.GetRefusalsAnswer]:
        """Lists an account's refused operations, newest first, a page at a time."""
        return self._pages(LIST_REFUSALS, {"account": account, **options})

    def list_holds(self, account: str, **options: Unpack[params.ListHoldsOptions]) -> Pages[types.HoldRecord, types.ListHoldsAnswer]:
        """Lists an account's open holds, a page at a time."""
        return self._pages(LIST_HOLDS, {"account": account, **options})

    def list_grants(self, account: str, **options: Unpack[params.ListGrantsOptions]) -> Pages[types.GrantRecord, types.ListGrantsAnswer]:
        """Lists an account's grants in the order in which they are spent."""
        return self._pages(LIST_GRANTS, {"account": account, **options})

    def set_allowance(self, account: str, **options: Unpack[params.SetAllowanceOptions]) -> types.AppliedSetting:
        """Sets, replaces or ends an allowance of an account. To leave out a term that it has, add merge or replace."""
        return self._call(SET_ALLOWANCE, {"account": account, **options})

    def get_allowance(self, account: str, **options: Unpack[params.GetAllowanceOptions]) -> types.GetAllowanceAnswer:
        """Reads an allowance of an account, and its present period."""
        return self._call(GET_ALLOWANCE, {"account": account, **options})

    def list_allowances(self, account: str, **options: Unpack[params.ListAllowancesOptions]) -> list[types.GetAllowanceAnswer]:
        """Lists an account's allowances."""
        return self._call(LIST_ALLOWANCES, {"account": account, **options})

    def set_top_up_policy(self, account: str, **options: Unpack[params.SetTopUpPolicyOptions]) -> types.AppliedSetting:
        """Sets or removes an account's top-up policy. With merge, it keeps the terms that you leave out."""
        return self._call(SET_TOP_UP_POLICY, {"account": account, **options})

    def get_top_up_policy(self, account: str, **options: Unpack[params.GetTopUpPolicyOptions]) -> types.GetTopUpPolicyAnswer:
        """Reads an account's top-up policy and the state of its top-ups."""
        return self._call(GET_TOP_UP_POLICY, {"account": account, **options})

    def credit(self, account: str, amount: Amount, **options: Unpack[params.CreditOptions]) -> types.AppliedAmount:
        """Raises an account's balance."""
        return self._call(CREDIT, {"account": account, "amount": amount, **options})

    def debit(self, account: str, amount: Amount, **options: Unpack[params.DebitOptions]) -> types.AppliedAmount:
        """Lowers an account's balance, or refuses if less is available."""
        return self._call(DEBIT, {"account": account, "amount": amount, **options})

    def create_charge(self, account: str, amount: Amount, **options: Unpack[params.CreateChargeOptions]) -> types.AppliedCharge:
        """Books the cost of delivered work, and ends its hold. With a hold, the key is ignored."""
        return self._call(CREATE_CHARGE, {"account": account, "amount": amount, **options})

    def transfer(self, debit_account: str, credit_account: str, amount: Amount, **options: Unpack[params.TransferOptions]) -> types.AppliedTransfer:
        """Moves an amount between two accounts of a ledger."""
        return self._call(TRANSFER, {"debit_account": debit_account, "credit_account": credit_account, "amount": amount, **options})

    def transfer_up_to(self, debit_account: str, amount: Amount, **options: Unpack[params.TransferUpToOptions]) -> types.AppliedAmount:
        """Debits or transfers what is available, up to an amount."""
        return self._call(TRANSFER_UP_TO, {"debit_account": debit_account, "amount": amount, **options})

    def bounded_change(self, account: str, amount: Amount, bound: Amount, **options: Unpack[params.BoundedChangeOptions]) -> types.AppliedChange:
        """Raises or lowers a balance, but not beyond a bound."""
        return self._call(BOUNDED_CHANGE, {"account": account, "amount": amount, "bound": bound, **options})

    def refund(self, charge: str, **options: Unpack[params.RefundOptions]) -> types.AppliedChange:
        """Gives back a charge, or a part of it, by the id that you gave it or its hold."""
        return self._call(REFUND, {"charge": charge, **options})

    def refund_reference(self, account: str, reference: str, **options: Unpack[params.RefundReferenceOptions]) -> types.ReferenceRefund:
        """Gives back what is left of all of an account's charges with one reference. A repeat finishes it, and leaves
        newer charges alone."""
        return self._call(REFUND_REFERENCE, {"account": account, "reference": reference, **options})

    def preview_reference_refund(self, account: str, reference: str, **options: Unpack[params.PreviewReferenceRefundOptions]) -> types.ReferenceRefund:
        """Says what the refund of a reference would give back now, or how it would be refused. It changes nothing."""
        return self._call(PREVIEW_REFERENCE_REFUND, {"account": account, "reference": reference, **options})

    def reverse(self, sequence: int, **options: Unpack[params.ReverseOptions]) -> types.AppliedChange:
        """Moves back what an entry moved, or a part of it."""
        return self._call(REVERSE, {"sequence": sequence, **options})

    def payout(self, account: str, **options: Unpack[params.PayoutOptions]) -> types.AppliedAmount:
        """Returns cash to a customer. It takes no grant, no held money and no overdraft."""
        return self._call(PAYOUT, {"account": account, **options})

    def write_off(self, account: str, **options: Unpack[params.WriteOffOptions]) -> types.AppliedChange:
        """Writes off what a customer owes. It is no sale and no gift."""
        return self._call(WRITE_OFF, {"account": account, **options})

    def chargeback(self, **options: Unpack[params.ChargebackOptions]) -> types.AppliedSetting:
        """Takes back the credit that a disputed payment bought."""
        return self._call(CHARGEBACK, {**options})

    def submit_group(self, operations: Sequence[params.Operation], **options: Unpack[params.SubmitGroupOptions]) -> types.AppliedGroup:
        """Does several operations together: all take effect or none does."""
        return self._call(SUBMIT_GROUP, {"operations": operations, **options})

    def preview(self, operations: Sequence[params.Operation], **options: Unpack[params.PreviewOptions]) -> types.Preview:
        """Says what one operation or a group would do now, or how it would be refused. It changes nothing."""
        return self._call(PREVIEW, {"operations": operations, **options})

    def create_hold(self, account: str, amount: Amount, **options: Unpack[params.CreateHoldOptions]) -> types.AppliedAmount:
        """Sets an amount aside. The hold's id is that of the operation."""
        return self._call(CREATE_HOLD, {"account": account, "amount": amount, **options})

    def get_hold(self, id: str, **options: Unpack[params.GetHoldOptions]) -> types.HoldRecord:
        """Reads a hold."""
        return self._call(GET_HOLD, {"id": id, **options})

    def capture_hold(self, hold: str, **options: Unpack[params.CaptureHoldOptions]) -> types.AppliedAmount:
        """Debits the held amount, or a part of it."""
        return self._call(CAPTURE_HOLD, {"hold": hold, **options})

    def void_hold(self, hold: str, **options: Unpack[params.VoidHoldOptions]) -> types.AppliedAmount:
        """Ends a hold: its amount is available again."""
        return self._call(VOID_HOLD, {"hold": hold, **options})

    def extend_hold(self, hold: str, **options: Unpack[params.ExtendHoldOptions]) -> types.AppliedAmount:
        """Gives a hold more time."""
        return self._call(EXTEND_HOLD, {"hold": hold, **options})

    def create_grant(self, account: str, amount: Amount, **options: Unpack[params.CreateGrantOptions]) -> types.AppliedAmount:
        """Gives an account credit that can end. The grant's id is that of the operation."""
        return self._call(CREATE_GRANT, {"account": account, "amount": amount, **options})

    def get_grant(self, id: str, **options: Unpack[params.GetGrantOptions]) -> types.GrantRecord:
        """Reads a grant."""
        return self._call(GET_GRANT, {"id": id, **options})

    def extend_grant(self, grant: str, **options: Unpack[params.ExtendGrantOptions]) -> types.AppliedSetting:
        """Gives a grant more time."""
        return self._call(EXTEND_GRANT, {"grant": grant, **options})

    def revoke_grant(self, grant: str, **options: Unpack[params.RevokeGrantOptions]) -> types.AppliedSetting:
        """Ends a grant and takes back what is left, or takes back a part."""
        return self._call(REVOKE_GRANT, {"grant": grant, **options})

    def get_operation(self, id: str, **options: Unpack[params.GetOperationOptions]) -> types.GetOperationAnswer:
        """Reads the outcome of an operation, by its Idempotency-Key."""
        return self._call(GET_OPERATION, {"id": id, **options})

    def get_entry(self, sequence: int, **options: Unpack[params.GetEntryOptions]) -> types.Entry:
        """Reads an entry."""
        return self._call(GET_ENTRY, {"sequence": sequence, **options})

    def find(self, text: str, **options: Unpack[params.FindOptions]) -> types.FindEntriesAnswer:
        """Finds all entries and refusals with an operation id or reference."""
        return self._call(FIND, {"text": text, **options})

    def list_top_ups(self, **options: Unpack[params.ListTopUpsOptions]) -> Pages[types.TopUpRecord, types.ListTopUpsAnswer]:
        """Lists top-ups, a page at a time."""
        return self._pages(LIST_TOP_UPS, {**options})

    def get_top_up(self, id: str, **options: Unpack[params.GetTopUpOptions]) -> types.TopUpRecord:
        """Reads a top-up."""
        return self._call(GET_TOP_UP, {"id": id, **options})

    def lease_top_ups(self, **options: Unpack[params.LeaseTopUpsOptions]) -> list[types.TopUpRecord]:
        """Leases top-ups that are due, to charge for them."""
        return self._call(LEASE_TOP_UPS, {**options})

    def settle_top_up(self, top_up: str, outcome: Literal["succeeded", "declined", "unknown"], **options: Unpack[params.SettleTopUpOptions]) -> types.Applied:
        """Reports the outcome of the charge for a top-up."""
        return self._call(SETTLE_TOP_UP, {"top_up": top_up, "outcome": outcome, **options})

    def get_clock(self, **options: Unpack[params.GetClockOptions]) -> types.GetClockAnswer:
        """Reads the cluster's time."""
        return self._call(GET_CLOCK, {**options})

    def advance_clock(self, **options: Unpack[params.AdvanceClockOptions]) -> types.AdvanceClockAnswer:
        """Moves the clock of a cluster that was created with ballast dev --clock."""
        return self._call(ADVANCE_CLOCK, {**options})

    def watch(self, **options: Unpack[params.WatchOptions]) -> Iterator[types.WatchAnswer]:
        """Sends every change as it takes effect: JSON lines, or server-sent events if asked for."""
        return self._stream(WATCH, {**options})


class AsyncMethods(AsyncCaller):
    async def create_ledger(self, name: str, asset: str, scale: int, **options: Unpack[params.CreateLedgerOptions]) -> types.Applied:
        """Creates a ledger."""
        return await self._call(CREATE_LEDGER, {"name": name, "asset": asset, "scale": scale, **options})

    async def list_ledgers(self, **options: Unpack[params.ListLedgersOptions]) -> list[types.Ledger]:
        """Lists the ledgers that the caller may use."""
        return await self._call(LIST_LEDGERS, {**options})

    async def set_ledger_limits(self, ledger: str, **options: Unpack[params.SetLedgerLimitsOptions]) -> types.Applied:
        """States or removes the debt limit for those accounts of a ledger that state none."""
        return await self._call(SET_LEDGER_LIMITS, {"ledger": ledger, **options})

    async def list_codes(self, ledger: str, **options: Unpack[params.ListCodesOptions]) -> list[types.NamedCode]:
        """Lists the codes of a ledger that have a name."""
        return await self._call(LIST_CODES, {"ledger": ledger, **options})

    async def name_code(self, ledger: str, code: int, name: str, **options: Unpack[params.NameCodeOptions]) -> types.NamedCode:
        """Gives a code its first name. It is safe to repeat."""
        return await self._call(NAME_CODE, {"ledger": ledger, "code": code, "name": name, **options})

    async def rename_code(self, ledger: str, name: str, new_name: str, **options: Unpack[params.RenameCodeOptions]) -> types.NamedCode:
        """Changes the name that is shown for a code. The former name keeps working."""
        return await self._call(RENAME_CODE, {"ledger": ledger, "name": name, "new_name": new_name, **options})

    async def get_report(self, ledger: str, **options: Unpack[params.GetReportOptions]) -> types.ExportReportAnswer:
        """Adds up a ledger's entries over a period. It has rows only for named accounts, or with top."""
        return await self._call(GET_REPORT, {"ledger": ledger, **options})

    async def get_revenue(self, ledger: str, **options: Unpack[params.GetRevenueOptions]) -> types.ExportRevenueAnswer:
        """Adds up what a ledger's customers have paid in a period, and what became of that money."""
        return await self._call(GET_REVENUE, {"ledger": ledger, **options})

    async def create_account(self, account: str, **options: Unpack[params.CreateAccountOptions]) -> types.AppliedSetting:
        """Opens an account."""
        return await self._call(CREATE_ACCOUNT, {"account": account, **options})

    def list_accounts(self, **options: Unpack[params.ListAccountsOptions]) -> AsyncPages[types.Account, types.ListAccountsAnswer]:
        """Lists all accounts or a selection, in order of id, a page at a time. With below, an empty page may have a
        next one."""
        return self._pages(LIST_ACCOUNTS, {**options})

    async def count_accounts(self, **options: Unpack[params.CountAccountsOptions]) -> int:
        """Returns how many accounts list_accounts would yield."""
        return await self._call(COUNT_ACCOUNTS, {"count": True, "page_size": 1, **options})

    async def get_account(self, id: str, **options: Unpack[params.GetAccountOptions]) -> types.Account:
        """Reads an account with its balance."""
        return await self._call(GET_ACCOUNT, {"id": id, **options})

    async def get_accounts(self, ids: Sequence[str], **options: Unpack[params.GetAccountsOptions]) -> types.GetAccountsAnswer:
        """Reads several accounts at the same instant."""
        return await self._call(GET_ACCOUNTS, {"ids": ids, **options})

    async def set_labels(self, account: str, **options: Unpack[params.SetLabelsOptions]) -> types.AppliedSetting:
        """Sets and removes labels of an account. Its other labels stay."""
        return await self._call(SET_LABELS, {"account": account, **options})

    async def set_limits(self, account: str, **options: Unpack[params.SetLimitsOptions]) -> types.AppliedSetting:
        """Changes an account's floor, ceiling or debt limit."""
        return await self._call(SET_LIMITS, {"account": account, **options})

    async def set_frozen(self, account: str, frozen: bool, **options: Unpack[params.SetFrozenOptions]) -> types.AppliedSetting:
        """Suspends, freezes or thaws an account."""
        return await self._call(SET_FROZEN, {"account": account, "frozen": frozen, **options})

    async def set_caps(self, account: str, **options: Unpack[params.SetCapsOptions]) -> types.AppliedSetting:
        """Replaces an account's caps for all charges, or for a set of codes. To leave out a cap, add merge or
        replace."""
        return await self._call(SET_CAPS, {"account": account, **options})

    async def add_extra(self, account: str, period: str, amount: Amount, **options: Unpack[params.AddExtraOptions]) -> types.AppliedSetting:
        """Adds room to a calendar cap until its present window ends."""
        return await self._call(ADD_EXTRA, {"account": account, "period": period, "amount": amount, **options})

    async def get_budget(self, account: str, **options: Unpack[params.GetBudgetOptions]) -> types.GetBudgetAnswer:
        """Reads what an account can spend now, and the caps of every level."""
        return await self._call(GET_BUDGET, {"account": account, **options})

    def list_children(self, account: str, **options: Unpack[params.ListChildrenOptions]) -> AsyncPages[types.Account, types.ListChildrenAnswer]:
        """Lists the accounts directly below an account, a page at a time."""
        return self._pages(LIST_CHILDREN, {"account": account, **options})

    async def set_low_balance(self, account: str, threshold: Amount, **options: Unpack[params.SetLowBalanceOptions]) -> types.AppliedSetting:
        """Sets or removes an account's low-balance threshold."""
        return await self._call(SET_LOW_BALANCE, {"account": account, "threshold": threshold, **options})

    async def close_account(self, account: str, **options: Unpack[params.CloseAccountOptions]) -> types.AppliedSetting:
        """Closes an empty account forever."""
        return await self._call(CLOSE_ACCOUNT, {"account": account, **options})

    def get_statement(self, account: str, **options: Unpack[params.GetStatementOptions]) -> AsyncPages[types.Entry, types.GetStatementAnswer]:
        """Lists an account's entries, newest first, a page at a time. With a filter, an empty page may have a next
        one."""
        return self._pages(GET_STATEMENT, {"account": account, **options})

    async def get_past_balance(self, account: str, **options: Unpack[params.GetPastBalanceOptions]) -> types.GetPastBalanceAnswer:
        """Reads an account's posted balance at a time, or after an entry."""
        return await self._call(GET_PAST_BALANCE, {"account": account, **options})

    async def get_usage(self, account: str, **options: Unpack[params.GetUsageOptions]) -> types.GetUsageAnswer:
        """Adds up an account's entries over a period, by day, code and child account."""
        return await self._call(GET_USAGE, {"account": account, **options})

    def list_spenders(self, account: str, **options: Unpack[params.ListSpendersOptions]) -> AsyncPages[types.Spender, types.ListSpendersAnswer]:
        """Lists the accounts at any depth below an account by what they spent, a page at a time."""
        return self._pages(LIST_SPENDERS, {"account": account, **options})

    async def get_reference_total(self, account: str, reference: str, **options: Unpack[params.GetReferenceTotalOptions]) -> types.GetReferenceTotalAnswer:
        """Adds up an account's charges with one reference, and their refunds."""
        return await self._call(GET_REFERENCE_TOTAL, {"account": account, "reference": reference, **options})

    def list_reference_totals(self, account: str, **options: Unpack[params.ListReferenceTotalsOptions]) -> AsyncPages[types.ReferenceTotal, types.ListReferenceTotalsAnswer]:
        """Adds up an account's charges by reference, the largest total first, a page at a time."""
        return self._pages(LIST_REFERENCE_TOTALS, {"account": account, **options})

    def list_history(self, account: str, **options: Unpack[params.ListHistoryOptions]) -> AsyncPages[types.HistoryRow, types.ListHistoryAnswer]:
        """Lists an account's history as its customer should see it, newest first, a page at a time."""
        return self._pages(LIST_HISTORY, {"account": account, **options})

    def get_activity(self, account: str, **options: Unpack[params.GetActivityOptions]) -> AsyncPages[types.Event, types.Activity]:
        """Lists what happened on an account, refusals too, newest first, a page at a time."""
        return self._pages(GET_ACTIVITY, {"account": account, **options})

    async def get_refusals(self, account: str, **options: Unpack[params.GetRefusalsOptions]) -> list[types.Refusal]:
        """Returns an account's newest refused operations. list_refusals has all of them."""
        return await self._call(GET_REFUSALS, {"account": account, **options})

    def list_refusals(self, account: str, **options: Unpack[params.ListRefusalsOptions]) -> AsyncPages[types.Refusal, types.GetRefusalsAnswer]:
        """Lists an account's refused operations, newest first, a page at a time."""
        return self._pages(LIST_REFUSALS, {"account": account, **options})

    def list_holds(self, account: str, **options: Unpack[params.ListHoldsOptions]) -> AsyncPages[types.HoldRecord, types.ListHoldsAnswer]:
        """Lists an account's open holds, a page at a time."""
        return self._pages(LIST_HOLDS, {"account": account, **options})

    def list_grants(self, account: str, **options: Unpack[params.ListGrantsOptions]) -> AsyncPages[types.GrantRecord, types.ListGrantsAnswer]:
        """Lists an account's grants in the order in which they are spent."""
        return self._pages(LIST_GRANTS, {"account": account, **options})

    async def set_allowance(self, account: str, **options: Unpack[params.SetAllowanceOptions]) -> types.AppliedSetting:
        """Sets, replaces or ends an allowance of an account. To leave out a term that it has, add merge or replace."""
        return await self._call(SET_ALLOWANCE, {"account": account, **options})

    async def get_allowance(self, account: str, **options: Unpack[params.GetAllowanceOptions]) -> types.GetAllowanceAnswer:
        """Reads an allowance of an account, and its present period."""
        return await self._call(GET_ALLOWANCE, {"account": account, **options})

    async def list_allowances(self, account: str, **options: Unpack[params.ListAllowancesOptions]) -> list[types.GetAllowanceAnswer]:
        """Lists an account's allowances."""
        return await self._call(LIST_ALLOWANCES, {"account": account, **options})

    async def set_top_up_policy(self, account: str, **options: Unpack[params.SetTopUpPolicyOptions]) -> types.AppliedSetting:
        """Sets or removes an account's top-up policy. With merge, it keeps the terms that you leave out."""
        return await self._call(SET_TOP_UP_POLICY, {"account": account, **options})

    async def get_top_up_policy(self, account: str, **options: Unpack[params.GetTopUpPolicyOptions]) -> types.GetTopUpPolicyAnswer:
        """Reads an account's top-up policy and the state of its top-ups."""
        return await self._call(GET_TOP_UP_POLICY, {"account": account, **options})

    async def credit(self, account: str, amount: Amount, **options: Unpack[params.CreditOptions]) -> types.AppliedAmount:
        """Raises an account's balance."""
        return await self._call(CREDIT, {"account": account, "amount": amount, **options})

    async def debit(self, account: str, amount: Amount, **options: Unpack[params.DebitOptions]) -> types.AppliedAmount:
        """Lowers an account's balance, or refuses if less is available."""
        return await self._call(DEBIT, {"account": account, "amount": amount, **options})

    async def create_charge(self, account: str, amount: Amount, **options: Unpack[params.CreateChargeOptions]) -> types.AppliedCharge:
        """Books the cost of delivered work, and ends its hold. With a hold, the key is ignored."""
        return await self._call(CREATE_CHARGE, {"account": account, "amount": amount, **options})

    async def transfer(self, debit_account: str, credit_account: str, amount: Amount, **options: Unpack[params.TransferOptions]) -> types.AppliedTransfer:
        """Moves an amount between two accounts of a ledger."""
        return await self._call(TRANSFER, {"debit_account": debit_account, "credit_account": credit_account, "amount": amount, **options})

    async def transfer_up_to(self, debit_account: str, amount: Amount, **options: Unpack[params.TransferUpToOptions]) -> types.AppliedAmount:
        """Debits or transfers what is available, up to an amount."""
        return await self._call(TRANSFER_UP_TO, {"debit_account": debit_account, "amount": amount, **options})

    async def bounded_change(self, account: str, amount: Amount, bound: Amount, **options: Unpack[params.BoundedChangeOptions]) -> types.AppliedChange:
        """Raises or lowers a balance, but not beyond a bound."""
        return await self._call(BOUNDED_CHANGE, {"account": account, "amount": amount, "bound": bound, **options})

    async def refund(self, charge: str, **options: Unpack[params.RefundOptions]) -> types.AppliedChange:
        """Gives back a charge, or a part of it, by the id that you gave it or its hold."""
        return await self._call(REFUND, {"charge": charge, **options})

    async def refund_reference(self, account: str, reference: str, **options: Unpack[params.RefundReferenceOptions]) -> types.ReferenceRefund:
        """Gives back what is left of all of an account's charges with one reference. A repeat finishes it, and leaves
        newer charges alone."""
        return await self._call(REFUND_REFERENCE, {"account": account, "reference": reference, **options})

    async def preview_reference_refund(self, account: str, reference: str, **options: Unpack[params.PreviewReferenceRefundOptions]) -> types.ReferenceRefund:
        """Says what the refund of a reference would give back now, or how it would be refused. It changes nothing."""
        return await self._call(PREVIEW_REFERENCE_REFUND, {"account": account, "reference": reference, **options})

    async def reverse(self, sequence: int, **options: Unpack[params.ReverseOptions]) -> types.AppliedChange:
        """Moves back what an entry moved, or a part of it."""
        return await self._call(REVERSE, {"sequence": sequence, **options})

    async def payout(self, account: str, **options: Unpack[params.PayoutOptions]) -> types.AppliedAmount:
        """Returns cash to a customer. It takes no grant, no held money and no overdraft."""
        return await self._call(PAYOUT, {"account": account, **options})

    async def write_off(self, account: str, **options: Unpack[params.WriteOffOptions]) -> types.AppliedChange:
        """Writes off what a customer owes. It is no sale and no gift."""
        return await self._call(WRITE_OFF, {"account": account, **options})

    async def chargeback(self, **options: Unpack[params.ChargebackOptions]) -> types.AppliedSetting:
        """Takes back the credit that a disputed payment bought."""
        return await self._call(CHARGEBACK, {**options})

    async def submit_group(self, operations: Sequence[params.Operation], **options: Unpack[params.SubmitGroupOptions]) -> types.AppliedGroup:
        """Does several operations together: all take effect or none does."""
        return await self._call(SUBMIT_GROUP, {"operations": operations, **options})

    async def preview(self, operations: Sequence[params.Operation], **options: Unpack[params.PreviewOptions]) -> types.Preview:
        """Says what one operation or a group would do now, or how it would be refused. It changes nothing."""
        return await self._call(PREVIEW, {"operations": operations, **options})

    async def create_hold(self, account: str, amount: Amount, **options: Unpack[params.CreateHoldOptions]) -> types.AppliedAmount:
        """Sets an amount aside. The hold's id is that of the operation."""
        return await self._call(CREATE_HOLD, {"account": account, "amount": amount, **options})

    async def get_hold(self, id: str, **options: Unpack[params.GetHoldOptions]) -> types.HoldRecord:
        """Reads a hold."""
        return await self._call(GET_HOLD, {"id": id, **options})

    async def capture_hold(self, hold: str, **options: Unpack[params.CaptureHoldOptions]) -> types.AppliedAmount:
        """Debits the held amount, or a part of it."""
        return await self._call(CAPTURE_HOLD, {"hold": hold, **options})

    async def void_hold(self, hold: str, **options: Unpack[params.VoidHoldOptions]) -> types.AppliedAmount:
        """Ends a hold: its amount is available again."""
        return await self._call(VOID_HOLD, {"hold": hold, **options})

    async def extend_hold(self, hold: str, **options: Unpack[params.ExtendHoldOptions]) -> types.AppliedAmount:
        """Gives a hold more time."""
        return await self._call(EXTEND_HOLD, {"hold": hold, **options})

    async def create_grant(self, account: str, amount: Amount, **options: Unpack[params.CreateGrantOptions]) -> types.AppliedAmount:
        """Gives an account credit that can end. The grant's id is that of the operation."""
        return await self._call(CREATE_GRANT, {"account": account, "amount": amount, **options})

    async def get_grant(self, id: str, **options: Unpack[params.GetGrantOptions]) -> types.GrantRecord:
        """Reads a grant."""
        return await self._call(GET_GRANT, {"id": id, **options})

    async def extend_grant(self, grant: str, **options: Unpack[params.ExtendGrantOptions]) -> types.AppliedSetting:
        """Gives a grant more time."""
        return await self._call(EXTEND_GRANT, {"grant": grant, **options})

    async def revoke_grant(self, grant: str, **options: Unpack[params.RevokeGrantOptions]) -> types.AppliedSetting:
        """Ends a grant and takes back what is left, or takes back a part."""
        return await self._call(REVOKE_GRANT, {"grant": grant, **options})

    async def get_operation(self, id: str, **options: Unpack[params.GetOperationOptions]) -> types.GetOperationAnswer:
        """Reads the outcome of an operation, by its Idempotency-Key."""
        return await self._call(GET_OPERATION, {"id": id, **options})

    async def get_entry(self, sequence: int, **options: Unpack[params.GetEntryOptions]) -> types.Entry:
        """Reads an entry."""
        return await self._call(GET_ENTRY, {"sequence": sequence, **options})

    async def find(self, text: str, **options: Unpack[params.FindOptions]) -> types.FindEntriesAnswer:
        """Finds all entries and refusals with an operation id or reference."""
        return await self._call(FIND, {"text": text, **options})

    def list_top_ups(self, **options: Unpack[params.ListTopUpsOptions]) -> AsyncPages[types.TopUpRecord, types.ListTopUpsAnswer]:
        """Lists top-ups, a page at a time."""
        return self._pages(LIST_TOP_UPS, {**options})

    async def get_top_up(self, id: str, **options: Unpack[params.GetTopUpOptions]) -> types.TopUpRecord:
        """Reads a top-up."""
        return await self._call(GET_TOP_UP, {"id": id, **options})

    async def lease_top_ups(self, **options: Unpack[params.LeaseTopUpsOptions]) -> list[types.TopUpRecord]:
        """Leases top-ups that are due, to charge for them."""
        return await self._call(LEASE_TOP_UPS, {**options})

    async def settle_top_up(self, top_up: str, outcome: Literal["succeeded", "declined", "unknown"], **options: Unpack[params.SettleTopUpOptions]) -> types.Applied:
        """Reports the outcome of the charge for a top-up."""
        return await self._call(SETTLE_TOP_UP, {"top_up": top_up, "outcome": outcome, **options})

    async def get_clock(self, **options: Unpack[params.GetClockOptions]) -> types.GetClockAnswer:
        """Reads the cluster's time."""
        return await self._call(GET_CLOCK, {**options})

    async def advance_clock(self, **options: Unpack[params.AdvanceClockOptions]) -> types.AdvanceClockAnswer:
        """Moves the clock of a cluster that was created with ballast dev --clock."""
        return await self._call(ADVANCE_CLOCK, {**options})

    def watch(self, **options: Unpack[params.WatchOptions]) -> AsyncIterator[types.WatchAnswer]:
        """Sends every change as it takes effect: JSON lines, or server-sent events if asked for."""
        return self._stream(WATCH, {**options})
