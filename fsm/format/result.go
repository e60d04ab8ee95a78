package format

// Code is the outcome of an operation. The numbers are those of ballast.v1.ResultCode and never
// change. docs/reference/results.md explains each.
type Code uint16

// Codes. CodeNone is never returned.
const (
	CodeNone               Code = 0
	CodeApplied            Code = 1
	CodeInvalid            Code = 2
	CodeConflict           Code = 3
	CodeSuperseded         Code = 4
	CodeTooOld             Code = 5
	CodeTooEarly           Code = 6
	CodeGroupRefused       Code = 7
	CodeUnknownLedger      Code = 8
	CodeUnknownAccount     Code = 9
	CodeLedgerExists       Code = 10
	CodeAccountExists      Code = 11
	CodeLedgerMismatch     Code = 12
	CodeAccountClosed      Code = 13
	CodeAccountFrozen      Code = 14
	CodeInsufficientFunds  Code = 15
	CodeCeilingExceeded    Code = 16
	CodeOverflow           Code = 17
	CodeNotEmpty           Code = 18
	CodeLimitReached       Code = 19
	CodeUnknownHold        Code = 20
	CodeHoldExists         Code = 21
	CodeHoldCaptured       Code = 22
	CodeHoldVoided         Code = 23
	CodeHoldExpired        Code = 24
	CodeExceedsHold        Code = 25
	CodeSameAccount        Code = 26
	CodeVersionMismatch    Code = 27
	CodeVelocityExceeded   Code = 28
	CodeUnknownEntry       Code = 29
	CodeNotReversible      Code = 30
	CodeAlreadyReversed    Code = 31
	CodeExceedsEntry       Code = 32
	CodeUnknownTopUp       Code = 33
	CodeTopUpEnded         Code = 34
	CodeTopUpLeased        Code = 35
	CodeTopUpOpen          Code = 36
	CodeEntryExpired       Code = 37
	CodeBoundExceeded      Code = 38
	CodeUnknownGrant       Code = 39
	CodeGrantExists        Code = 40
	CodeGrantEnded         Code = 41
	CodeTooManyGrants      Code = 42
	CodeSpendsGrants       Code = 43
	CodeHasParent          Code = 44
	CodeHasChildren        Code = 45
	CodeTooManyLevels      Code = 46
	CodeExceedsGrant       Code = 47
	CodeNotAPayment        Code = 48
	CodeExceedsPayment     Code = 49
	CodeCurrencyMismatch   Code = 50
	CodePriceNeeded        Code = 51
	CodeRestrictedCredit   Code = 52
	CodeTooManyAllowances  Code = 53
	CodeUnknownCap         Code = 54
	CodeTooManyCaps        Code = 55
	CodeDailyLimitExceeded Code = 56
	CodeHoldReserved       Code = 57
	CodeAllowanceOff       Code = 58
	CodeIncompleteTerms    Code = 59
	CodeConflictingTerms   Code = 60
	CodeLabelMismatch      Code = 61
	CodeTooManyLabels      Code = 62
	CodeHoldMismatch       Code = 63
	CodeHoldInParts        Code = 64
	CodeRefundTooLate      Code = 65
	CodeDropsTerms         Code = 66
	CodeTopUpPolicyOff     Code = 67
	CodeForfeitsCredit     Code = 68
	CodePartOfGroup        Code = 69
	CodeTopUpTooSmall      Code = 70
	CodeAllowanceExists    Code = 71
	CodeFinalDecline       Code = 72
	CodeExceedsDebt        Code = 73
	// CodeNotSearched means that the operation is not decided yet. Either it needs a search of
	// history, or it waits for a catch-up that this log entry had no budget for. Only the leader
	// sees this code, and then proposes the operation again. It is never recorded.
	CodeNotSearched Code = 0x7fff
	// CodeNewest is the highest code that this version returns.
	CodeNewest = CodeExceedsDebt
)

// Side names one of an operation's two accounts.
type Side uint8

// Sides.
const (
	SideNone   Side = 0
	SideDebit  Side = 1
	SideCredit Side = 2
)

// Result is the final answer to one attempt of one operation. ballast.v1.Result explains each
// field.
type Result struct {
	Code     Code
	Side     Side // for refusals: the account that caused it
	Replayed bool
	// HasEffect says that the entry has an Effect although its kind usually has none. A repeated
	// answer does not say that.
	HasEffect bool
	// AtIsLate says that At is from a caller's fast clock, and only the entry has the right time.
	AtIsLate bool
	// Dropped is for CodeDropsTerms.
	Dropped DroppedTerms
	// TopUpOpen says that the account which pays for a refused charge has an open top-up. It is not
	// remembered with the refusal.
	TopUpOpen bool
	Attempt   uint32
	// Sequence number of the operation's entry. CodeConflict: the entry for which the id was used,
	// or 0 if that operation was refused.
	Sequence uint64

	DebitPosted  int64
	CreditPosted int64
	Available    int64
	Restricted   int64
	Asked        int64
	Amount       int64
	Uncharged    int64
	Version      uint64 // CodeVersionMismatch: the current version
	// At is set only on a repeated answer: the log time of the first answer, in Unix nanoseconds.
	At int64
	// FailedMember is for CodeGroupRefused: the position in the group, from 0, of the operation
	// that was refused. It is named after the wire's field, and has nothing to do with servers.
	FailedMember uint32
	// Account identifies the account that a refusal concerns. That is the one that Side selects, or
	// the owner of the operation's hold or top-up. The value is the account's slot plus 1, so that
	// 0 can mean no account, or one that does not exist.
	Account uint32
	// Level is how many levels above Account the account is that refused. Cap is the
	// cap that refused with CodeVelocityExceeded, from cluster version 3 on. State.RefuserOf
	// explains both.
	Level uint8
	Cap   CapID
	// CapTerms has the terms of that cap, from cluster version 4 on. With CodeInsufficientFunds it
	// has only RoomAt: see NextAllowance.
	CapTerms CapTerms
}

// NextAllowance returns when an allowance next brings credit for what was refused for lack of
// funds, in Unix nanoseconds, or 0.
func (r *Result) NextAllowance() int64 {
	if r.Code != CodeInsufficientFunds {
		return 0
	}
	return r.CapTerms.RoomAt
}

// CapID says which of an account's caps refused. A calendar cap has the number of its Period, and
// the rolling caps follow PeriodYear. 0: none.
type CapID uint8

// FirstRollingCap is the id of an account's first rolling cap.
const FirstRollingCap = CapID(PeriodYear) + 1

// IsRolling reports whether the id is that of a rolling cap.
func (id CapID) IsRolling() bool { return id >= FirstRollingCap && id < FirstRollingCap+MaxCaps }

// CapTerms is a cap as it was when it refused. The zero value means that this is not known.
type CapTerms struct {
	Limit  int64
	Window int64  // of a rolling cap
	RoomAt int64  // log time, or math.MaxInt64 if the cap never has room
	Zone   uint32 // of a calendar cap: slot + 1, or 0 for UTC
	Code   uint32 // of the charge, if the cap is for certain codes
}

func (v *CapTerms) code(c *coder) {
	c.ints(&v.Limit, &v.Window, &v.RoomAt)
	codeUint(c, &v.Zone)
	codeUint(c, &v.Code)
}

// Append appends the terms in the form in which a refusal is remembered with them.
func (v *CapTerms) Append(dst []byte) []byte {
	c := coder{b: dst}
	v.code(&c)
	return c.b
}

// DecodeCapTerms reads what CapTerms.Append wrote. Zeros, or no bytes, give the zero value.
func DecodeCapTerms(b []byte) (v CapTerms) {
	v.code(&coder{b: b, reading: true})
	return v
}
