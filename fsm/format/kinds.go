package format

import "strings"

// Kind says what an operation does. The numbers are part of the proposal and entry formats, so they
// never change. They are below maxKinds, and mean nothing else.
type Kind uint8

// Kinds of operations.
const (
	KindCredit        Kind = 1
	KindDebit         Kind = 2
	KindTransfer      Kind = 3
	KindCreateLedger  Kind = 16
	KindCreateAccount Kind = 17
	KindSetLimits     Kind = 18
	KindSetFrozen     Kind = 19
	KindCloseAccount  Kind = 20
	KindSetVelocity   Kind = 21
	KindSetLowBalance Kind = 22
	KindSetTopUp      Kind = 23
	KindHold          Kind = 32
	KindCapture       Kind = 33
	KindVoid          Kind = 34
	KindExtend        Kind = 35
	KindUpTo          Kind = 36
	KindReverse       Kind = 37
	KindLeaseTopUp    Kind = 38
	KindSettleTopUp   Kind = 39
	KindBoundedCredit Kind = 40
	KindBoundedDebit  Kind = 41
	KindGrant         Kind = 42
	KindExtendGrant   Kind = 43
	KindRevokeGrant   Kind = 44
	KindSetAllowance  Kind = 45
	KindPayout        Kind = 46
	KindChargeback    Kind = 47
	KindAddExtra      Kind = 48
	KindRefund        Kind = 49
	KindSetLabels     Kind = 50
	KindCharge        Kind = 51

	KindSetLedgerLimits Kind = 52
	KindWriteOff        Kind = 53
)

// maxKinds limits the numbers of kinds, because the record of an operation id has six bits for one.
const maxKinds = 64

// kindInfo describes the form of one kind of operation. Its rules are in package ledger.
type kindInfo struct {
	// name is that of its field on the wire.
	name string
	// since is the cluster version from which the kind exists.
	since uint32
	// entry is the kind of entry that an operation of this kind usually makes.
	entry EntryKind
	// fields are the optional fields that it may set. Any other field makes it invalid.
	fields fieldSet
	// validate checks the values of its fields.
	validate func(op *Operation) *FieldError
	// resultHasAmount decides the layout of stored answers, so it never changes.
	resultHasAmount bool
	// grows reports whether it creates something that stays in memory. nil: it never does.
	grows func(op *Operation) bool
	// makes names that for people, in the plural.
	makes string
}

// kinds is the table of kinds. A number without a kind has the zero value.
var kinds = [256]kindInfo{
	KindCredit: {
		name: "credit", since: Version1, entry: EntryCredit, validate: validateCredit,
		fields: fieldCredit | fieldAmount | fieldOpeningBalance | fieldAlreadyBooked | fieldIfVersion,
	},
	KindDebit: {
		name: "debit", since: Version1, entry: EntryDebit, validate: validateDebit,
		fields: fieldDebit | fieldAmount | fieldOverrun | fieldOpeningBalance | fieldIfVersion,
	},
	KindTransfer: {
		name: "transfer", since: Version1, entry: EntryTransfer, validate: validateTransfer,
		fields: fieldDebit | fieldCredit | fieldAmount | fieldSpendGrants | fieldIfVersion,
	},
	KindUpTo: {
		name: "transfer_up_to", since: Version1, entry: EntryUpTo, validate: validateTransfer, resultHasAmount: true,
		fields: fieldDebit | fieldCredit | fieldAmount | fieldSpendGrants | fieldIfVersion,
	},
	KindBoundedCredit: {
		name: "bounded_change", since: Version2, entry: EntryCredit, validate: validateBounded, resultHasAmount: true,
		fields: fieldCredit | fieldAmount | fieldCeiling | fieldParts | fieldIfVersion,
	},
	KindBoundedDebit: {
		name: "bounded_change", since: Version2, entry: EntryDebit, validate: validateBounded, resultHasAmount: true,
		fields: fieldDebit | fieldAmount | fieldCeiling | fieldParts | fieldIfVersion,
	},
	KindReverse: {
		name: "reverse", since: Version1, entry: EntryReversal, validate: validateReverse, resultHasAmount: true,
		fields: fieldEntry | fieldAmount | fieldInParts | fieldIfVersion,
	},
	KindRefund: {
		name: "refund", since: Version5, entry: EntryReversal, validate: validateRefund, resultHasAmount: true,
		fields: fieldPayment | fieldEntry | fieldAmount | fieldIfVersion,
	},
	KindCreateLedger: {
		name: "create_ledger", since: Version1, entry: EntryLedgerCreated, validate: validateCreateLedger,
		fields: fieldLedger | fieldAsset | fieldDebtLimit,
		grows:  always, makes: "ledgers",
	},
	KindSetLedgerLimits: {
		name: "set_ledger_limits", since: Version13, entry: EntryLimitsSet, validate: validateSetLedgerLimits,
		fields: fieldLedger | fieldDebtLimit | fieldNoDebtLimit,
	},
	KindCreateAccount: {
		name: "create_account", since: Version1, entry: EntryAccountCreated, validate: validateCreateAccount,
		fields: fieldCredit | fieldLedger | fieldFloor | fieldCeiling | fieldDebtLimit | fieldZeroDebtLimit | fieldParent | fieldLabels,
		grows:  always, makes: "accounts",
	},
	KindSetLimits: {
		name: "set_limits", since: Version1, entry: EntryLimitsSet, validate: validateSetLimits,
		fields: fieldCredit | fieldFloor | fieldCeiling | fieldNoCeiling | fieldDebtLimit | fieldNoDebtLimit | fieldIfVersion,
		grows:  func(op *Operation) bool { return op.GetTerms().DebtLimit > 0 }, makes: "debt limits",
	},
	KindSetFrozen: {
		name: "set_frozen", since: Version1, entry: EntryFrozenSet, validate: validateSetFrozen,
		fields: fieldCredit | fieldFrozen | fieldSuspended | fieldIfVersion,
	},
	KindCloseAccount: {
		name: "close_account", since: Version1, entry: EntryAccountClosed, validate: validateAccount,
		fields: fieldCredit | fieldIfVersion,
	},
	KindSetVelocity: {
		name: "set_velocity", since: Version1, entry: EntryVelocitySet, validate: validateSetVelocity,
		fields: fieldCredit | fieldCaps | fieldCalendarCaps | fieldUsedCaps | fieldOnly | fieldKeep | fieldIfVersion,
		grows:  func(op *Operation) bool { return op.fields()&(fieldCaps|fieldCalendarCaps) != 0 }, makes: "caps",
	},
	KindSetLowBalance: {
		name: "set_low_balance", since: Version1, entry: EntryLowBalanceSet, validate: validateSetLowBalance,
		fields: fieldCredit | fieldAmount | fieldIgnoreHolds | fieldIfVersion,
		grows:  func(op *Operation) bool { return op.Amount > 0 }, makes: "low-balance thresholds",
	},
	KindHold: {
		name: "hold", since: Version1, entry: EntryHoldCreated, validate: validateHold, resultHasAmount: true,
		fields: fieldDebit | fieldAmount | fieldTimeout | fieldParts | fieldNoGrants | fieldIfVersion,
		grows:  always, makes: "holds",
	},
	KindCapture: {
		name: "capture_hold", since: Version1, entry: EntryHoldCaptured, validate: validateCapture, resultHasAmount: true,
		fields: fieldHold | fieldCredit | fieldAmount | fieldLast | fieldOverrun | fieldSpendGrants | fieldIfVersion,
	},
	KindCharge: {
		name: "charge", since: Version10, entry: EntryDebit, validate: validateCharge, resultHasAmount: true,
		fields: fieldDebit | fieldAmount | fieldHold | fieldIfVersion,
	},
	KindVoid: {
		name: "void_hold", since: Version1, entry: EntryHoldVoided, validate: validateHoldID, resultHasAmount: true,
		fields: fieldHold | fieldIfVersion,
	},
	KindExtend: {
		name: "extend_hold", since: Version1, entry: EntryHoldExtended, validate: validateExtend, resultHasAmount: true,
		fields: fieldHold | fieldTimeout | fieldIfVersion,
	},
	KindSetTopUp: {
		name: "set_top_up_policy", since: Version1, entry: EntryTopUpPolicySet, validate: validateTopUpPolicy,
		fields: fieldCredit | fieldTopUp | fieldResume | fieldIfVersion | policyFields,
		grows:  func(op *Operation) bool { return !op.GetTopUp().Off }, makes: "top-up policies",
	},
	KindLeaseTopUp: {
		name: "lease_top_up", since: Version1, entry: EntryTopUpLeased, validate: validateTopUp, resultHasAmount: true,
		fields: fieldTopUp | fieldTimeout | fieldPrice | fieldIfVersion,
	},
	KindSettleTopUp: {
		name: "settle_top_up", since: Version1, entry: EntryTopUpSucceeded, validate: validateTopUp, resultHasAmount: true,
		fields: fieldTopUp | fieldDecline | fieldIfVersion,
	},
	KindGrant: {
		name: "create_grant", since: Version3, entry: EntryGrantCreated, validate: validateGrant,
		fields: fieldCredit | fieldAmount | fieldExpires | fieldLifetime | fieldGrantOrder | fieldPrice | fieldCurrency |
			fieldOnly | fieldStarts | fieldWarn | fieldOpeningBalance | fieldIfVersion,
		grows: always, makes: "grants",
	},
	KindExtendGrant: {
		name: "extend_grant", since: Version3, entry: EntryGrantExtended, validate: validateExtendGrant,
		fields: fieldGrant | fieldExpires | fieldLifetime | fieldIfVersion,
	},
	KindRevokeGrant: {
		name: "revoke_grant", since: Version3, entry: EntryGrantRevoked, validate: validateRevokeGrant, resultHasAmount: true,
		fields: fieldGrant | fieldAmount | fieldRefund | fieldCurrency | fieldIfVersion,
	},
	KindSetAllowance: {
		name: "set_allowance", since: Version3, entry: EntryAllowanceSet, validate: validateSetAllowance,
		fields: fieldCredit | fieldAllowance | fieldGrantOrder | fieldPrice | fieldCurrency | fieldOnly | fieldKeep | fieldKeepOff |
			fieldOpeningBalance | fieldIfVersion,
		grows: func(op *Operation) bool { return !op.GetTerms().Allowance.Off }, makes: "allowances",
	},
	KindPayout: {
		name: "payout", since: Version4, entry: EntryPayout, validate: validatePayout, resultHasAmount: true,
		fields: fieldDebit | fieldAmount | fieldIfVersion,
	},
	KindWriteOff: {
		name: "write_off", since: Version14, entry: EntryCredit, validate: validateWriteOff, resultHasAmount: true,
		fields: fieldCredit | fieldAmount | fieldIfVersion,
	},
	KindChargeback: {
		name: "chargeback", since: Version4, entry: EntryChargeback, validate: validateChargeback, resultHasAmount: true,
		fields: fieldPayment | fieldEntry | fieldAmount | fieldCurrency | fieldIfVersion,
	},
	KindAddExtra: {
		name: "add_extra", since: Version4, entry: EntryCapExtraAdded, validate: validateAddExtra,
		fields: fieldCredit | fieldAmount | fieldPeriod | fieldOnly | fieldIfVersion,
	},
	KindSetLabels: {
		name: "set_labels", since: Version7, entry: EntryLabelsSet, validate: validateSetLabels,
		fields: fieldCredit | fieldLabels | fieldRemovedLabels | fieldIfVersion,
		grows:  func(op *Operation) bool { return len(op.GetTerms().Labels) > 0 }, makes: "labels",
	},
}

func always(*Operation) bool { return true }

// Kinds returns all kinds of operations, by rising number.
func Kinds() (all []Kind) {
	for k := range Kind(maxKinds) {
		if k.Since() != 0 {
			all = append(all, k)
		}
	}
	return all
}

// Bounded reports whether this is a credit or a debit with a bound. It has the fields of a plain
// one, its bound in Ceiling, and Parts if less than Amount may move. It needs cluster version 2.
func (k Kind) Bounded() bool { return k == KindBoundedCredit || k == KindBoundedDebit }

// policyFields are the terms of a policy that lie outside TopUpFields.
const policyFields = fieldDebit | fieldAmount | fieldCaps | fieldIgnoreHolds | fieldLifetime | fieldKeep | fieldPrice | fieldCurrency

// Since returns the cluster version from which the kind exists, or 0 if this program does not know
// it.
func (k Kind) Since() uint32 { return kinds[k].since }

// Entry returns the kind of entry that an operation of this kind usually makes.
func (k Kind) Entry() EntryKind { return kinds[k].entry }

// ResultHasAmount reports whether its results have an amount instead of the credited account's
// balance.
func (k Kind) ResultHasAmount() bool { return kinds[k].resultHasAmount }

// Grows reports whether the operation creates something that stays, such as an account, a hold or a
// policy. A movement leaves only its id, which is forgotten later.
func (op *Operation) Grows() bool {
	grows := kinds[op.Kind].grows
	return grows != nil && grows(op)
}

// WhatGrows lists for people what the operations create for which Grows can hold.
func WhatGrows() string {
	var names []string
	for _, k := range Kinds() {
		if kinds[k].grows != nil {
			names = append(names, kinds[k].makes)
		}
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// Name returns the name that callers know the kind by.
func (k Kind) Name() string { return kinds[k].name }
