package client

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/captext"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Reasons why the cluster refuses an operation, for errors.Is. docs/reference/results.md says what
// to do about each.
var (
	// ErrRefused matches every refusal: the cluster answered, and the operation did nothing. See
	// *RefusedError.
	ErrRefused = errors.New("refused")

	// ErrInsufficientFunds: less money is available than requested. See RefusedError.NextAllowance.
	ErrInsufficientFunds = reason(ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS)
	// ErrCeilingExceeded: the balance would rise above the account's ceiling.
	ErrCeilingExceeded = reason(ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED)
	// ErrBoundExceeded: what is available would pass the bound of NewBoundedChange.
	ErrBoundExceeded = reason(ballastv1.ResultCode_RESULT_CODE_BOUND_EXCEEDED)
	// ErrVelocityExceeded: a cap allows less at present. See RefusedError.Cap and RoomAt.
	ErrVelocityExceeded = reason(ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED)
	// ErrOverflow: a balance would not fit 64 bits.
	ErrOverflow = reason(ballastv1.ResultCode_RESULT_CODE_OVERFLOW)

	// ErrUnknownAccount: no account has this id. Reads return it too.
	ErrUnknownAccount = reason(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ACCOUNT)
	// ErrAccountExists: an account with this id exists.
	ErrAccountExists = reason(ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS)
	// ErrAccountFrozen: the account is frozen, or it is suspended and this is new work.
	ErrAccountFrozen = reason(ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN)
	// ErrAccountClosed: the account is closed for good.
	ErrAccountClosed = reason(ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED)
	// ErrNotEmpty: the account still has a balance or money on hold, so it cannot be closed.
	ErrNotEmpty = reason(ballastv1.ResultCode_RESULT_CODE_NOT_EMPTY)
	// ErrVersionMismatch: the account changed after it was read. See WithIfVersion.
	ErrVersionMismatch = reason(ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH)
	// ErrLabelMismatch: the account lacks a label that WithIfLabel requires.
	ErrLabelMismatch = reason(ballastv1.ResultCode_RESULT_CODE_LABEL_MISMATCH)
	// ErrTooManyLabels: the account would have more than 16 labels.
	ErrTooManyLabels = reason(ballastv1.ResultCode_RESULT_CODE_TOO_MANY_LABELS)
	// ErrSameAccount: the account to credit is the one that is debited.
	ErrSameAccount = reason(ballastv1.ResultCode_RESULT_CODE_SAME_ACCOUNT)
	// ErrUnknownLedger: no ledger has this name.
	ErrUnknownLedger = reason(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_LEDGER)
	// ErrLedgerExists: a ledger with this name exists.
	ErrLedgerExists = reason(ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS)
	// ErrLedgerMismatch: the two accounts belong to different ledgers.
	ErrLedgerMismatch = reason(ballastv1.ResultCode_RESULT_CODE_LEDGER_MISMATCH)
	// ErrLimitReached: the store has the maximum number of ledgers, accounts or holds.
	ErrLimitReached = reason(ballastv1.ResultCode_RESULT_CODE_LIMIT_REACHED)

	// ErrUnknownHold: no hold with this id is remembered. Reads return it too.
	ErrUnknownHold = reason(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_HOLD)
	// ErrHoldExists: a hold with this id exists.
	ErrHoldExists = reason(ballastv1.ResultCode_RESULT_CODE_HOLD_EXISTS)
	// ErrHoldCaptured: the hold was captured before.
	ErrHoldCaptured = reason(ballastv1.ResultCode_RESULT_CODE_HOLD_CAPTURED)
	// ErrHoldVoided: the hold was voided.
	ErrHoldVoided = reason(ballastv1.ResultCode_RESULT_CODE_HOLD_VOIDED)
	// ErrHoldExpired: the hold expired, and its money is available again.
	ErrHoldExpired = reason(ballastv1.ResultCode_RESULT_CODE_HOLD_EXPIRED)
	// ErrExceedsHold: less money is on hold than requested.
	ErrExceedsHold = reason(ballastv1.ResultCode_RESULT_CODE_EXCEEDS_HOLD)

	// ErrUnknownGrant: no grant with this id is remembered. Reads return it too.
	ErrUnknownGrant = reason(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_GRANT)
	// ErrGrantExists: a grant with this id exists.
	ErrGrantExists = reason(ballastv1.ResultCode_RESULT_CODE_GRANT_EXISTS)
	// ErrGrantEnded: the grant has ended, or the end of a new one is not in the future.
	ErrGrantEnded = reason(ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED)
	// ErrTooManyGrants: the account has too many grants with money in them.
	ErrTooManyGrants = reason(ballastv1.ResultCode_RESULT_CODE_TOO_MANY_GRANTS)
	// ErrSpendsGrants: the capture would move grants to another account. See WithSpendGrants.
	ErrSpendsGrants = reason(ballastv1.ResultCode_RESULT_CODE_SPENDS_GRANTS)
	// ErrExceedsGrant: less is left of the grant than was to be revoked.
	ErrExceedsGrant = reason(ballastv1.ResultCode_RESULT_CODE_EXCEEDS_GRANT)
	// ErrExceedsDebt: the account owes less than was to be written off.
	ErrExceedsDebt = reason(ballastv1.ResultCode_RESULT_CODE_EXCEEDS_DEBT)
	// ErrPriceNeeded: the allowance has a price, so Allowance.Now and WithProrate need WithPrice.
	ErrPriceNeeded = reason(ballastv1.ResultCode_RESULT_CODE_PRICE_NEEDED)
	// ErrRestrictedCredit: the hold has drawn credit for certain codes, and the capture has another
	// code or goes to another account.
	ErrRestrictedCredit = reason(ballastv1.ResultCode_RESULT_CODE_RESTRICTED_CREDIT)
	// ErrTooManyAllowances: the account has 8 other allowances that are running.
	ErrTooManyAllowances = reason(ballastv1.ResultCode_RESULT_CODE_TOO_MANY_ALLOWANCES)
	// ErrUnknownCap: the account has no calendar cap for this period and exactly these codes.
	ErrUnknownCap = reason(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_CAP)
	// ErrTooManyCaps: the account would have more than 8 caps in all its lists.
	ErrTooManyCaps = reason(ballastv1.ResultCode_RESULT_CODE_TOO_MANY_CAPS)
	// ErrDailyLimitExceeded: a person in the console would give more today than the ledger allows.
	ErrDailyLimitExceeded = reason(ballastv1.ResultCode_RESULT_CODE_DAILY_LIMIT_EXCEEDED)
	// ErrRefundTooLate: the charge is older than the token may refund: see TokenTerms.RefundWithin.
	ErrRefundTooLate = reason(ballastv1.ResultCode_RESULT_CODE_REFUND_TOO_LATE)
	// ErrHoldReserved: a charger or a charge named a hold that a writer made with WithNoGrants.
	ErrHoldReserved = reason(ballastv1.ResultCode_RESULT_CODE_HOLD_RESERVED)
	// ErrHoldMismatch: a charge named a hold that another account has made.
	ErrHoldMismatch = reason(ballastv1.ResultCode_RESULT_CODE_HOLD_MISMATCH)
	// ErrHoldInParts: a charge named a hold that was made for several captures.
	ErrHoldInParts = reason(ballastv1.ResultCode_RESULT_CODE_HOLD_IN_PARTS)
	// ErrAllowanceExists: the account has or had the allowance that an opening balance brings.
	ErrAllowanceExists = reason(ballastv1.ResultCode_RESULT_CODE_ALLOWANCE_EXISTS)
	// ErrAllowanceOff: the allowance is off, and WithKeepOff or WithMerge has kept it so.
	ErrAllowanceOff = reason(ballastv1.ResultCode_RESULT_CODE_ALLOWANCE_OFF)
	// ErrTopUpPolicyOff: the top-up policy is off, and WithMerge has kept it so.
	ErrTopUpPolicyOff = reason(ballastv1.ResultCode_RESULT_CODE_TOP_UP_POLICY_OFF)
	// ErrDropsTerms: the call leaves out terms or caps, and has neither WithMerge nor WithReplace.
	ErrDropsTerms = reason(ballastv1.ResultCode_RESULT_CODE_DROPS_TERMS)
	// ErrIncompleteTerms: a merge lacks a required term, and the account has none to keep.
	ErrIncompleteTerms = reason(ballastv1.ResultCode_RESULT_CODE_INCOMPLETE_TERMS)
	// ErrConflictingTerms: the terms of a merge do not fit those that are kept.
	ErrConflictingTerms = reason(ballastv1.ResultCode_RESULT_CODE_CONFLICTING_TERMS)

	// ErrNotAPayment: what was to be charged back is no credit, paid grant or top-up.
	ErrNotAPayment = reason(ballastv1.ResultCode_RESULT_CODE_NOT_A_PAYMENT)
	// ErrExceedsPayment: less is left of the payment than was to be charged back.
	ErrExceedsPayment = reason(ballastv1.ResultCode_RESULT_CODE_EXCEEDS_PAYMENT)
	// ErrCurrencyMismatch: the chargeback is not in the payment's currency, or the ledger cannot
	// hold an amount in its own currency exactly, or a price needs a currency.
	ErrCurrencyMismatch = reason(ballastv1.ResultCode_RESULT_CODE_CURRENCY_MISMATCH)
	// ErrForfeitsCredit: the refund is less than the revoked credit is worth: see WithForfeit.
	ErrForfeitsCredit = reason(ballastv1.ResultCode_RESULT_CODE_FORFEITS_CREDIT)
	// ErrPartOfGroup: Refund named a group's id, and would leave the group's other charges.
	ErrPartOfGroup = reason(ballastv1.ResultCode_RESULT_CODE_PART_OF_GROUP)

	// ErrHasParent: the account has a parent, and so no money of its own. Use its root.
	ErrHasParent = reason(ballastv1.ResultCode_RESULT_CODE_HAS_PARENT)
	// ErrHasChildren: the account cannot be closed while one of its children is open.
	ErrHasChildren = reason(ballastv1.ResultCode_RESULT_CODE_HAS_CHILDREN)
	// ErrTooManyLevels: the parent is already on the fourth level.
	ErrTooManyLevels = reason(ballastv1.ResultCode_RESULT_CODE_TOO_MANY_LEVELS)

	// ErrUnknownEntry: no entry has this sequence number, or no payment this id.
	ErrUnknownEntry = reason(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY)
	// ErrEntryExpired: the entry is no longer kept.
	ErrEntryExpired = reason(ballastv1.ResultCode_RESULT_CODE_ENTRY_EXPIRED)
	// ErrNotReversible: the entry moved no money, or is a reversal itself.
	ErrNotReversible = reason(ballastv1.ResultCode_RESULT_CODE_NOT_REVERSIBLE)
	// ErrAlreadyReversed: the entry was reversed before.
	ErrAlreadyReversed = reason(ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED)
	// ErrExceedsEntry: the entry moved less than requested.
	ErrExceedsEntry = reason(ballastv1.ResultCode_RESULT_CODE_EXCEEDS_ENTRY)

	// ErrUnknownTopUp: no top-up with this id is remembered. Reads return it too.
	ErrUnknownTopUp = reason(ballastv1.ResultCode_RESULT_CODE_UNKNOWN_TOP_UP)
	// ErrTopUpEnded: the top-up was settled or cancelled.
	ErrTopUpEnded = reason(ballastv1.ResultCode_RESULT_CODE_TOP_UP_ENDED)
	// ErrTopUpLeased: another worker has leased the top-up.
	ErrTopUpLeased = reason(ballastv1.ResultCode_RESULT_CODE_TOP_UP_LEASED)
	// ErrTopUpOpen: the account cannot be closed while one of its top-ups is open.
	ErrTopUpOpen = reason(ballastv1.ResultCode_RESULT_CODE_TOP_UP_OPEN)
	// ErrFinalDecline: the policy to resume is not paused, and its card has had a final decline.
	ErrFinalDecline = reason(ballastv1.ResultCode_RESULT_CODE_FINAL_DECLINE)
	// ErrTopUpTooSmall: the policy needs more than three top-ups in a row, and states no limit.
	ErrTopUpTooSmall = reason(ballastv1.ResultCode_RESULT_CODE_TOP_UP_TOO_SMALL)

	// ErrConflict: the id was used before for another operation. After a restore, even an exact
	// retry can get it: take that as done, and use no new id.
	ErrConflict = reason(ballastv1.ResultCode_RESULT_CODE_CONFLICT)
	// ErrSuperseded: a later attempt of this operation is known.
	ErrSuperseded = reason(ballastv1.ResultCode_RESULT_CODE_SUPERSEDED)
	// ErrTooOld: the call may be a late copy of one whose refusal is forgotten, so it did nothing.
	// Before you use a new id, look this one up with Operation. If its history has expired, an
	// earlier call may have taken effect.
	ErrTooOld = reason(ballastv1.ResultCode_RESULT_CODE_TOO_OLD)
	// ErrTooEarly: the id was issued more than a minute ahead of the cluster's time. It comes with
	// ErrUnknownOutcome, not with ErrRefused, if the cluster had no room to remember the refusal.
	ErrTooEarly = reason(ballastv1.ResultCode_RESULT_CODE_TOO_EARLY)
	// ErrGroupRefused: another operation of the same group was refused, so none took effect.
	ErrGroupRefused = reason(ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED)
)

// reasonError is the error of a result code.
type reasonError ballastv1.ResultCode

func (e reasonError) Error() string {
	return strings.Replace(opinfo.CodeInWords(ballastv1.ResultCode(e)), "top up", "top-up", 1)
}

func reason(code ballastv1.ResultCode) error {
	if code == ballastv1.ResultCode_RESULT_CODE_INVALID {
		return ErrInvalid
	}
	return reasonError(code)
}

// RefusedError is a refusal. errors.Is matches ErrRefused and the reason's error, such as
// ErrInsufficientFunds.
type RefusedError struct {
	// ID and Attempt identify the operation.
	ID      string
	Attempt uint32
	// Code says why.
	Code ballastv1.ResultCode
	// Account is the account that caused the refusal, or empty if no account did. If an account
	// with a parent spends, it is the level that refused.
	Account string
	// Asked and Available are in minor units. They are set if the refusal compares amounts.
	Asked, Available int64
	// Result is the whole answer.
	Result *ballastv1.Result

	// chargeOption is the option that names the job of a refused charge, as Go source.
	chargeOption string
	// remedy says how to write a call that was refused as a likely mistake.
	remedy string
}

// Error says which account, what was asked and what was available. For a remembered refusal, it
// also says how to try again.
func (e *RefusedError) Error() string {
	if e.chargeOption != "" && e.Code == ballastv1.ResultCode_RESULT_CODE_TOO_OLD {
		return e.describe() + ": if the job was not settled in another way, and its history is kept, submit it alone as NewCharge with " +
			e.chargeOption + " and WithRetryRefused()"
	}
	if !e.Result.GetReplayed() || opinfo.OfCode(e.Code).OfID {
		return e.describe() + e.remedy
	}
	text := e.describe() + e.remedy + ": this is the earlier answer to this id; to try again, "
	if e.chargeOption != "" {
		return text + "submit the same charge as NewCharge with " + e.chargeOption + " and WithRetryRefused()"
	}
	return text + "use WithRetryRefused"
}

// DescribeRefusal says why an operation was refused, without the advice for a Go programmer. So a
// remembered refusal has the same text as the first answer.
func DescribeRefusal(r *ballastv1.Result) string { return newRefusedError(nil, r).describe() }

func (e *RefusedError) describe() string {
	var b strings.Builder
	b.WriteString("refused: ")
	b.WriteString(opinfo.CodeInWords(e.Code))
	if e.Account != "" {
		fmt.Fprintf(&b, ": account %q", e.Account)
	}
	if row := opinfo.OfCode(e.Code); row.ComparesAmounts() {
		fmt.Fprintf(&b, ": asked %d, %s %d (minor units)", e.Asked, row.Available, e.Available)
	}
	if at, ok := e.NextAllowance(); ok {
		fmt.Fprintf(&b, ": the next allowance comes at %s", at.Format(time.RFC3339))
	}
	if e.TopUpOpen() {
		b.WriteString(": a top-up is under way")
	}
	if limit := e.Cap(); limit != nil {
		fmt.Fprintf(&b, ": %s", captext.Refusal(limit, strconv.FormatInt(limit.GetLimit(), 10)))
	}
	switch e.Code {
	case ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH:
		fmt.Fprintf(&b, ": its version is %d", e.Result.GetVersion())
	case ballastv1.ResultCode_RESULT_CODE_DROPS_TERMS:
		fmt.Fprintf(&b, ": the call leaves out %s, and has neither merge nor replace", strings.Join(e.Result.GetDroppedTerms(), ", "))
	case ballastv1.ResultCode_RESULT_CODE_FORFEITS_CREDIT:
		b.WriteString(": the credit is worth more than the refund, and the call lacks forfeit")
	case ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED:
		fmt.Fprintf(&b, ": because of the operation at index %d of its group", e.Result.GetFailedMember())
	}
	return b.String()
}

// Cap returns the cap of Account that refused. It is nil if the reason is not ErrVelocityExceeded,
// or if that cap has been removed since.
func (e *RefusedError) Cap() *ballastv1.RefusingCap { return e.Result.GetCap() }

// RoomAt returns when the caps have room for the amount again, unless more is spent. It returns
// false if Cap is nil, or if waiting does not help: the cap is a total one, or the amount is above
// its limit.
func (e *RefusedError) RoomAt() (time.Time, bool) {
	if at := e.Cap().GetRoomAt(); at != 0 {
		return time.Unix(0, at).UTC(), true
	}
	return time.Time{}, false
}

// NextAllowance returns when an allowance next brings credit that could pay. It returns false if
// none will, or if the reason is not ErrInsufficientFunds.
func (e *RefusedError) NextAllowance() (time.Time, bool) {
	if at := e.Result.GetNextAllowanceAt(); at != 0 {
		return time.Unix(0, at).UTC(), true
	}
	return time.Time{}, false
}

// TopUpOpen reports whether the customer's card is about to be charged for a top-up, which this
// refusal may have opened. Ask the customer to wait instead of paying again. It returns false
// before cluster version 13.
func (e *RefusedError) TopUpOpen() bool { return e.Result.GetTopUpOpen() }

// Is makes errors.Is find ErrRefused and the error of the reason.
func (e *RefusedError) Is(target error) bool {
	return target == ErrRefused || target == reason(e.Code)
}

// AsRefusal turns a result of Submit into the error that the method for a single operation would
// return: nil if the operation took effect, otherwise a *RefusedError.
func AsRefusal(op *ballastv1.Operation, r *ballastv1.Result) error {
	if r.GetCode() == ballastv1.ResultCode_RESULT_CODE_APPLIED {
		return nil
	}
	return newRefusedError(op, r)
}

func newRefusedError(op *ballastv1.Operation, r *ballastv1.Result) *RefusedError {
	e := &RefusedError{
		ID: op.GetId(), Attempt: max(op.GetAttempt(), 1), Code: r.GetCode(), Account: r.GetAccount(),
		Asked: r.GetAsked(), Available: r.GetAvailable(), Result: r, remedy: remedyFor(op, r.GetCode()),
	}
	if charge := op.GetCharge(); charge.GetHold() != "" {
		e.chargeOption = fmt.Sprintf("WithHold(%q)", charge.GetHold())
	} else if charge != nil {
		e.chargeOption = fmt.Sprintf("ID(%q)", op.GetId())
	}
	return e
}
