package opinfo

import (
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/internal/limits"
)

// Values of fields that a person may leave out, on the command line and over HTTP.
const (
	DefaultHoldTimeout  = 15 * time.Minute
	DefaultBackOff      = limits.DefaultBackOff
	DefaultKeyLifetime  = limits.DefaultKeyLifetime
	DefaultLeaseTimeout = time.Minute
	DefaultLeaseLimit   = 1
)

// kinds has a row for each kind of operation, under the name of its message. The first field of the
// message that names something is the operation's subject.
var kinds = table{
	"Credit": {Result: CreditResult, NeedsID: true, fields: fields{"account": Account | Required, "amount": Money | Required}},
	"Debit":  {Result: DebitResult, NeedsID: true, fields: fields{"account": Account | Required, "amount": Money | Required}},
	"Transfer": {Result: TransferResult, NeedsID: true, fields: fields{
		"debit_account": Account | Debited | Required, "credit_account": Account | Credited | Required, "amount": Money | Required,
	}},
	"TransferUpTo": {Result: AmountResult, NeedsID: true, fields: fields{
		"debit_account": Account | Debited | Required, "credit_account": Account | Credited, "amount": Money | Required,
	}},
	"BoundedChange": {Result: AmountOnlyResult, NeedsID: true, fields: fields{
		"account": Account | Required, "amount": Money | Signed | Required, "bound": Money | Required,
	}},
	"Reverse": {Result: AmountOnlyResult, NeedsID: true, fields: fields{
		"sequence": Entry | Required, "amount": Money | AllIfMissing, "made_by": Plain,
	}},
	"Refund": {Result: AmountOnlyResult, NeedsID: true, fields: fields{"charge": Charge | Required, "amount": Money | AllIfMissing}},

	"CreateLedger": {Result: EmptyResult, Scope: AllLedgers, fields: fields{
		"name": Ledger | Created | Required, "asset": Plain | Required, "scale": Plain | Required, "debt_limit": Money,
	}},
	"SetLedgerLimits": {Result: EmptyResult, fields: fields{"ledger": Ledger | Required, "debt_limit": Money}},
	"CreateAccount": {Result: SettingResult, fields: fields{
		"account": Account | Credited | Created | Required, "ledger": Ledger, "floor": Money, "ceiling": Money, "debt_limit": Money,
		"parent": Account | Debited, "labels": Plain,
	}},
	"SetLimits": {Result: SettingResult, fields: fields{
		"account": Account | Required, "floor": Money, "ceiling": Money, "debt_limit": Money,
	}},
	"SetFrozen":    {Result: SettingResult, fields: fields{"account": Account | Required, "frozen": Plain | Required}},
	"CloseAccount": {Result: SettingResult, fields: fields{"account": Account | Required}},
	"SetLabels":    {Result: SettingResult, fields: fields{"account": Account | Required, "labels": Plain, "remove": Plain}},
	"SetVelocity":  {Result: SettingResult, fields: fields{"account": Account | Required, "only": Plain}},
	"AddExtra": {Result: SettingResult, NeedsID: true, fields: fields{
		"account": Account | Required, "period": Plain | Required, "amount": Money | Signed | Required, "only": Plain,
	}},
	"SetLowBalance": {Result: SettingResult, fields: fields{"account": Account | Required, "threshold": Money | Required}},

	"Hold": {
		Result: AmountResult, NeedsID: true, IDNames: Hold,
		fields:   fields{"account": Account | Required, "amount": Money | Required, "timeout": Duration},
		defaults: defaults{"timeout": int64(DefaultHoldTimeout)},
	},
	"CaptureHold": {Result: AmountResult, NeedsID: true, fields: fields{
		"hold": Hold | Required, "amount": Money | AllIfMissing, "credit_account": Account | Credited,
	}},
	"Charge": {Result: AmountResult, NeedsID: true, fields: fields{
		"account": Account | Required, "amount": Money | MayBeZero | Required, "hold": Hold, "leave_uncharged": Money,
	}},
	"VoidHold": {Result: AmountResult, fields: fields{"hold": Hold | Required}},
	"ExtendHold": {
		Result:   AmountResult,
		fields:   fields{"hold": Hold | Required, "timeout": Duration},
		defaults: defaults{"timeout": int64(DefaultHoldTimeout)},
	},

	"SetTopUpPolicy": {
		Result: SettingResult,
		fields: fields{
			"account": Account | Credited | Required, "threshold": Money, "amount": Money, "target": Money, "remove": Plain,
			"source_account": Account | Debited | Removable, "payment_reference": Plain | Removable, "round_to": Money | Removable,
			"back_off": Duration | Removable, "key_lifetime": Duration | Removable, "expires_in": Duration | Removable,
			"count_cap": Plain | Removable, "sum_cap": Plain | Removable, "ignore_holds": Plain | Removable,
			"price": Money | InCurrency | Removable, "currency": Plain,
		},
		defaults: defaults{"back_off": int64(DefaultBackOff), "key_lifetime": int64(DefaultKeyLifetime)},
	},
	"LeaseTopUp": {Result: AmountOnlyResult, Scope: AllLedgers, fields: fields{"top_up": TopUp | Required, "timeout": Duration | Required}},
	"SettleTopUp": {Result: AmountOnlyResult, NeedsID: true, fields: fields{
		"top_up": TopUp | Required, "outcome": Plain | Required, "reason": Plain,
	}},

	"CreateGrant": {Result: CreditResult, NeedsID: true, IDNames: Grant, fields: fields{
		"account": Account | Required, "amount": Money | Required, "expires_in": Duration, "expires_at": Instant,
		"price": Money | InCurrency, "currency": Plain, "only": Plain, "starts_at": Instant, "warn": Duration,
	}},
	"ExtendGrant": {Result: SettingResult, fields: fields{"grant": Grant | Required, "expires_in": Duration, "expires_at": Instant}},
	"RevokeGrant": {Result: AmountResult, NeedsID: true, fields: fields{
		"grant": Grant | Required, "amount": Money | AllIfMissing, "refund": Money | InCurrency, "currency": Plain,
	}},
	"SetAllowance": {Result: SettingResult, NeedsID: true, fields: fields{
		"account": Account | Required, "amount": Money, "every": Plain, "from": Plain, "timezone": Plain,
		"price": Money | InCurrency, "currency": Plain, "name": Plain, "only": Plain, "remove": Plain,
		"left": Money, "period_ends_at": Instant,
		"rollover": Money | Removable, "times": Plain | Removable, "priority": Plain | Removable, "free": Plain | Removable,
	}},

	"Payout":   {Result: AmountResult, NeedsID: true, fields: fields{"account": Account | Required, "amount": Money}},
	"WriteOff": {Result: AmountOnlyResult, NeedsID: true, fields: fields{"account": Account | Required, "amount": Money}},
	"Chargeback": {Result: AmountResult, NeedsID: true, fields: fields{
		"payment": Payment | Either, "sequence": Entry | Either, "amount": Money | InCurrency | AllIfMissing, "currency": Plain,
		"made_by": Plain,
	}},
}

// requests has a row for every other message that a reader or a writer may send. A token that is
// limited to ledgers is denied a request without a row.
var requests = table{
	"SubmitRequest":       {},
	"PreviewRequest":      {},
	"SubmitStreamRequest": {fields: fields{"tag": Plain, "timeout": Duration}},
	"Operation": {fields: fields{
		"id": OperationID, "issued_at": Instant, "event_time": Instant, "reference": Plain, "if_version": Plain, "code_name": Plain,
		"if_labels": Plain,
	}},
	"VelocityCap": {fields: fields{"window": Duration | Required, "limit": Money | Required, "already_used": Money}},
	"CalendarCap": {fields: fields{
		"period": Plain | Required, "limit": Money | Required, "timezone": Plain, "from": Plain, "already_used": Money,
	}},
	"TopUpOffer": {fields: fields{"amount": Money | Required, "price": Money | InCurrency | Required, "currency": Plain}},
	"TopUpCount": {fields: fields{"window": Duration | Required, "limit": Plain | Required}},

	"ListLedgersRequest":  {fields: fields{"name": Plain}}, // the answer leaves out other ledgers
	"GetAccountsRequest":  {fields: fields{"ids": Account | Required}},
	"ListAccountsRequest": {Scope: AllUnlessNamed, fields: fields{"prefix": Plain, "ledger": Ledger, "page_token": Plain, "below": Money}},
	"AccountFilter": {fields: fields{
		"prefix": Plain, "labels": Plain, "search": Plain, "expires_before": Instant, "below": Money, "words": Plain, "without_label": Plain,
	}},
	"GetStatementRequest": {fields: fields{
		"account": Account | Required, "before_sequence": Plain, "after_sequence": Plain, "from_time": Instant, "until_time": Instant,
	}},
	"GetPastBalanceRequest": {fields: fields{"account": Account | Required, "sequence": Plain, "time": Instant}},
	"GetRefusalsRequest":    {fields: fields{"account": Account | Required, "page_token": Plain}},
	"GetOperationRequest":   {fields: fields{"id": OperationID | Required}},
	"FindEntriesRequest":    {fields: fields{"text": Plain | Required, "page_token": Plain}},
	"GetEntryRequest":       {fields: fields{"sequence": Plain | Required}}, // the answer shows the ledger

	"FilterStatementRequest": {fields: fields{"code": Plain, "reference": Plain}},
	"ListCodesRequest":       {fields: fields{"ledger": Ledger | Required}},
	"NameCodeRequest":        {fields: fields{"ledger": Ledger | Required, "code": Plain | Required, "name": Plain | Required}},
	"RenameCodeRequest":      {fields: fields{"ledger": Ledger | Required, "name": Plain | Required, "new_name": Plain | Required}},

	"GetHoldRequest":   {fields: fields{"id": Hold | Required}},
	"ListHoldsRequest": {fields: fields{"account": Account | Required, "page_token": Plain}},

	"GetGrantRequest":       {fields: fields{"id": Grant | Required}},
	"ListGrantsRequest":     {fields: fields{"account": Account | Required, "page_token": Plain}},
	"GetAllowanceRequest":   {fields: fields{"account": Account | Required, "name": Plain}},
	"ListAllowancesRequest": {fields: fields{"account": Account | Required}},
	"GetBudgetRequest":      {fields: fields{"account": Account | Required, "code": Plain}},
	"ListChildrenRequest":   {fields: fields{"account": Account | Required, "page_token": Plain}},

	"GetTopUpRequest":       {fields: fields{"id": TopUp | Required}},
	"GetTopUpPolicyRequest": {fields: fields{"account": Account | Required}},
	"ListTopUpsRequest":     {Scope: AllLedgers, fields: fields{"page_token": Plain}},
	"LeaseTopUpsRequest": {
		Scope:    AllLedgers,
		fields:   fields{"worker": Plain, "timeout": Duration},
		defaults: defaults{"limit": uint32(DefaultLeaseLimit), "timeout": int64(DefaultLeaseTimeout)},
	},

	"WatchRequest":          {fields: fields{"after_sequence": Plain, "heartbeat": Duration}},
	"WatchFilter":           {fields: fields{"ledger": Ledger, "accounts": Account}},
	"ExportAccountsRequest": {Scope: AllUnlessNamed, fields: fields{"least_index": Plain, "ledger": Ledger}},
	"ExportEntriesRequest": {Scope: AllUnlessNamed, fields: fields{
		"least_index": Plain, "ledger": Ledger, "after_sequence": Plain, "until_sequence": Plain, "caller": Plain, "until_time": Instant,
	}},

	"Period":               {fields: fields{"from": Instant, "until": Instant, "timezone": Plain, "month": Plain, "day": Plain}},
	"GetUsageRequest":      {fields: fields{"account": Account | Required}},
	"ListSpendersRequest":  {fields: fields{"account": Account | Required, "page_token": Plain}},
	"ExportReportRequest":  {fields: fields{"ledger": Ledger | Required, "accounts": Account, "least_index": Plain, "label_column": Plain}},
	"ExportRevenueRequest": {fields: fields{"ledger": Ledger | Required, "accounts": Account, "least_index": Plain}},
	"ExportBalancesRequest": {Scope: AllUnlessNamed, fields: fields{
		"ledger": Ledger, "until": Instant, "accounts": Account, "least_index": Plain, "label_column": Plain,
	}},

	"GetReferenceTotalRequest":   {fields: fields{"account": Account | Required, "reference": Plain | Required}},
	"ListReferenceTotalsRequest": {fields: fields{"account": Account | Required, "page_token": Plain}},
	"ListHistoryRequest":         {fields: fields{"account": Account | Required, "timezone": Plain, "page_token": Plain}},

	"RefundReferenceRequest": {fields: fields{
		"account": Account | Required, "reference": Plain | Required, "id": OperationID, "refund_reference": Plain,
	}},
	"PreviewReferenceRefundRequest": {fields: fields{
		"account": Account | Required, "reference": Plain | Required, "id": OperationID, "refund_reference": Plain,
	}},

	"GetClockRequest":     {},
	"AdvanceClockRequest": {Scope: AllLedgers, fields: fields{"id": Plain, "by": Duration, "to": Instant}},

	"ListSinksRequest": {Scope: AllLedgers, fields: fields{"name": Plain}},
	"SaveSinkRequest":  {Scope: AllLedgers, fields: fields{"read_sequence": Plain}},
	"Sink": {fields: fields{
		"name": Plain, "revision": Plain, "owner": Plain, "position": Plain, "holder": Plain, "lease": Duration,
	}},
	"FailedEvent":     {fields: fields{"sequence": Plain}},
	"SinkDestination": {fields: fields{"messages": Plain}},

	"ListWorkersRequest":  {Scope: AllLedgers},
	"ReportWorkerRequest": {Scope: AllLedgers, fields: fields{"kind": Plain, "name": Plain}},
	"WorkerProcess": {fields: fields{
		"id": Plain, "host": Plain, "version": Plain, "lag_entries": Plain, "problem": Plain, "certificate_ends": Instant,
	}},

	"StatusRequest":             {},
	"GetSettingsRequest":        {},
	"GetSettingsHistoryRequest": {},
}

// answers has the signed 64-bit numbers of the messages that only members send.
var answers = map[protoreflect.Name]fields{
	"Result": {
		"debit_posted": Money, "credit_posted": Money, "available": Money, "asked": Money, "amount": Money, "answered_at": Instant,
		"restricted": Money, "next_allowance_at": Instant, "uncharged": Money,
	},
	"Effect": {
		"room": Money, "owed_again": Money, "next_grant_at": Instant, "expired": Money, "rests_until": Instant, "write_off_cancelled": Money,
	},
	"ReferenceRefund": {"amount": Money, "expired": Money, "available": Money, "held": Money, "left": Money, "write_off_cancelled": Money},
	"ReversalPreview": {"change": Money},
	"CreditChange": {
		"granted": Money, "revoked": Money, "charge": Money | InCurrency, "refund": Money | InCurrency,
		"forfeited": Money | InCurrency, "reinstated": Money | InCurrency,
	},
	"SubmitResponse":       {"log_time": Instant},
	"PreviewResponse":      {"log_time": Instant},
	"PreviewedTopUp":       {"amount": Money, "price": Money | InCurrency},
	"PreviewedOutcome":     {"hold_expires_at": Instant},
	"TotalBalance":         {"posted": Money},
	"ReadState":            {"log_time": Instant, "age": Duration, "ended_since": Instant},
	"GetOperationResponse": {"horizon": Instant, "history_begins": Instant},
	"FindEntriesResponse":  {"history_begins": Instant},
	"Refusal":              {"time": Instant},
	"WatchResponse":        {"log_time": Instant},
	"GetClockResponse":     {"time": Instant},
	"GetEntryResponse":     {"reversed": Money, "last_reversal": Entry},
	"AdvanceClockResponse": {"time": Instant},
	"BooksHead":            {"log_time": Instant},

	"Account": {
		"posted": Money, "held": Money, "floor": Money, "ceiling": Money, "available": Money, "low_balance": Money,
		"granted": Money, "debt_limit": Money, "restricted": Money, "expiring": Money, "expires_at": Instant, "debt": Money,
	},
	"Ledger":                 {"debt_limit": Money},
	"CapUse":                 {"counted": Money},
	"GetPastBalanceResponse": {"posted": Money, "restricted": Money},

	"Entry": {
		"log_time": Instant, "event_time": Instant, "amount": Money, "debit_posted": Money, "credit_posted": Money, "asked": Money,
		"due_time": Instant, "excess": Money, "disputed": Money, "debit_restricted": Money, "credit_restricted": Money,
		"other_debt": Money, "uncharged": Money, "unpaid": Money, "bad_debt": Money,
	},
	"ChargebackRecord": {"amount": Money | InCurrency, "expired": Money, "breakage": Money | InCurrency},
	"LimitsAfter":      {"floor": Money, "ceiling": Money, "debt_limit": Money},
	"LowBalanceAfter":  {"threshold": Money, "available": Money},

	"HoldChange": {"remaining": Money, "released": Money, "expires": Instant},
	"HoldRecord": {"amount": Money, "captured": Money, "remaining": Money, "created": Instant, "expires": Instant, "ended": Instant},

	"GrantPart": {"amount": Money, "left": Money, "held": Money, "waiting": Money},
	"GrantChange": {
		"amount": Money, "left": Money, "held": Money, "expires_at": Instant, "starts_at": Instant, "waiting": Money, "warn": Duration,
	},
	"GrantRecord": {
		"amount": Money, "left": Money, "held": Money, "spent": Money, "expired": Money, "revoked": Money, "carried": Money,
		"created": Instant, "expires_at": Instant, "price": Money | InCurrency, "deferred": Money | InCurrency,
		"starts_at": Instant, "waiting": Money, "warn": Duration,
	},
	"GrantValue": {
		"deferred": Money | InCurrency, "change": Money | InCurrency, "price": Money | InCurrency, "returned": Money | InCurrency,
		"forfeited": Money | InCurrency,
	},
	"GetAllowanceResponse": {"started_at": Instant, "ends_at": Instant, "renews_at": Instant, "credit": Money, "spent": Money},
	"AllowanceAlert":       {"spent": Money, "credit": Money, "started_at": Instant, "ends_at": Instant},
	"CalendarCapUse":       {"used": Money, "started_at": Instant, "resets_at": Instant, "extra": Money},
	"RefusingCap":          {"limit": Money, "window": Duration, "room_at": Instant},
	"GetBudgetResponse":    {"spendable": Money},

	"ReportHead":     {"log_time": Instant},
	"ReportTotals":   {"spent_left_out": Money},
	"Spender":        {"spent": Money},
	"ReferenceTotal": {"charges": Plain, "used": Money, "refunded": Money, "uncharged": Money, "first_time": Instant, "last_time": Instant},
	"HistoryRow":     {"time": Instant, "amount": Money, "price": Money | InCurrency},
	"DaySums":        {"start": Instant},
	"AccountBalance": {"posted": Money, "free": Money, "restricted": Money},
	"Sums": {
		"opening": Money, "paid_in": Money, "granted": Money, "transferred_in": Money, "transferred_out": Money, "used": Money,
		"refunded": Money, "expired": Money, "revoked": Money, "closing": Money, "paid_out": Money, "charged_back": Money,
		"opening_owed": Money, "closing_owed": Money, "opening_balances": Money, "uncharged": Money,
		"opening_debt": Money, "closing_debt": Money, "written_off": Money,
	},
	"Revenue": {
		"opening": Money, "sold": Money, "earned": Money, "breakage": Money, "returned": Money, "revoked": Money, "paid_out": Money,
		"charged_back": Money, "transferred_in": Money, "transferred_out": Money, "added": Money, "closing": Money,
		"opening_receivable": Money, "closing_receivable": Money, "opening_disputed": Money, "closing_disputed": Money,
		"closing_ending": Money, "opening_balances": Money, "opening_unpaid": Money, "closing_unpaid": Money, "written_off": Money,
		"bad_debt": Money,
	},

	"TopUpChange":   {"amount": Money, "until": Instant, "price": Money | InCurrency},
	"TopUpHeldBack": {"until": Instant},
	"TopUpRecord": {
		"amount": Money, "leased_at": Instant, "leased_until": Instant, "charge_by": Instant, "created": Instant, "ended": Instant,
		"price": Money | InCurrency,
	},
	"GetTopUpPolicyResponse": {"paused_at": Instant, "rests_until": Instant, "looks_at": Instant, "counted": Plain, "summed": Money},
}
