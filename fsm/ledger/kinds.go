package ledger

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
)

// maxKinds limits the numbers of kinds, because the record of an operation id has six bits for one.
const maxKinds = 64

// kindRules describes one kind of operation. Each kind's description stands in the file that has
// its rules.
type kindRules struct {
	// since is the cluster version from which the kind exists.
	since uint32
	// entry is the kind of entry that an operation of this kind usually makes.
	entry EntryKind
	// fields are the optional fields that it may set. Any other field makes it invalid.
	fields fieldSet
	// resultHasAmount says that its results have an amount instead of the credited account's
	// balance. This decides the layout of stored answers, so it never changes.
	resultHasAmount bool
	// validate checks the values of its fields, without looking at the state.
	validate func(op *Operation) *FieldError
	// evaluate decides it, using the unit's copies. The order of its checks is documented in
	// docs/reference/results.md.
	evaluate func(s *State, op *Operation, m *opState, res *Result)
	// matches reports whether it asks for what an entry records: see State.MatchesEntry. Only kinds
	// from before Version3 have it.
	matches func(s *State, op *Operation, e *Entry) bool
	// grows reports whether it creates something that stays in memory. nil: it never does.
	grows func(op *Operation) bool
}

// kinds is the table of kinds. A number without a kind has the zero value.
var kinds [256]kindRules

// The table is filled here and not where it is declared, because the rules also read it.
func init() {
	kinds = [256]kindRules{
		KindCredit:        creditRules,
		KindDebit:         debitRules,
		KindTransfer:      transferRules,
		KindUpTo:          upToRules,
		KindBoundedCredit: boundedCreditRules,
		KindBoundedDebit:  boundedDebitRules,
		KindReverse:       reverseRules,
		KindCreateLedger:  createLedgerRules,
		KindCreateAccount: createAccountRules,
		KindSetLimits:     setLimitsRules,
		KindSetFrozen:     setFrozenRules,
		KindCloseAccount:  closeAccountRules,
		KindSetVelocity:   setVelocityRules,
		KindSetLowBalance: setLowBalanceRules,
		KindHold:          holdRules,
		KindCapture:       captureRules,
		KindVoid:          voidRules,
		KindExtend:        extendRules,
		KindSetTopUp:      setTopUpRules,
		KindLeaseTopUp:    leaseTopUpRules,
		KindSettleTopUp:   settleTopUpRules,
		KindGrant:         grantRules,
		KindExtendGrant:   extendGrantRules,
		KindRevokeGrant:   revokeGrantRules,
		KindSetAllowance:  setAllowanceRules,
	}
}

// Kinds returns all kinds of operations, by rising number.
func Kinds() (all []Kind) {
	for k := range Kind(maxKinds) {
		if k.Since() != 0 {
			all = append(all, k)
		}
	}
	return all
}

// Since returns the cluster version from which the kind exists, or 0 if this program does not know
// it.
func (k Kind) Since() uint32 { return kinds[k].since }

// Entry returns the kind of entry that an operation of this kind usually makes.
func (k Kind) Entry() EntryKind { return kinds[k].entry }

func (k Kind) resultHasAmount() bool { return kinds[k].resultHasAmount }

// Grows reports whether the operation creates something that stays, such as an account, a hold or a
// policy. A movement leaves only its id, which is forgotten later.
func (op *Operation) Grows() bool {
	grows := kinds[op.Kind].grows
	return grows != nil && grows(op)
}

func always(*Operation) bool { return true }
