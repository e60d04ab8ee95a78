package client

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/captext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Reasons why the cluster refuses an operation, for errors.Is. docs/reference/results.md says what
// to do about each.
var (
	// ErrRefused matches every refusal: the cluster answered, and the operation did nothing. See
	// *RefusedError.
	ErrRefused = errors.New("refused")

	// ErrInsufficientFunds: less money is available than requested. See RefusedError.NextAllowance.
	ErrInsufficientFunds = errors.New("insufficient funds")
	// ErrCeilingExceeded: the balance would rise above the account's ceiling.
	ErrCeilingExceeded = errors.New("ceiling exceeded")
	// ErrBoundExceeded: what is available would pass the bound of NewBoundedChange.
	ErrBoundExceeded = errors.New("bound exceeded")
	// ErrVelocityExceeded: a cap allows less at present. See RefusedError.Cap and RoomAt.
	ErrVelocityExceeded = errors.New("velocity exceeded")
	// ErrOverflow: a balance would not fit 64 bits.
	ErrOverflow = errors.New("overflow")

	// ErrUnknownAccount: no account has this id. Reads return it too.
	ErrUnknownAccount = errors.New("unknown account")
	// ErrAccountExists: an account with this id exists.
	ErrAccountExists = errors.New("account exists")
	// ErrAccountFrozen: the account is frozen.
	ErrAccountFrozen = errors.New("account frozen")
	// ErrAccountClosed: the account is closed for good.
	ErrAccountClosed = errors.New("account closed")
	// ErrNotEmpty: the account still has a balance or money on hold, so it cannot be closed.
	ErrNotEmpty = errors.New("not empty")
	// ErrVersionMismatch: the account changed after it was read. See WithIfVersion.
	ErrVersionMismatch = errors.New("version mismatch")
	// ErrSameAccount: the account to credit is the one that is debited.
	ErrSameAccount = errors.New("same account")
	// ErrUnknownLedger: no ledger has this name.
	ErrUnknownLedger = errors.New("unknown ledger")
	// ErrLedgerExists: a ledger with this name exists.
	ErrLedgerExists = errors.New("ledger exists")
	// ErrLedgerMismatch: the two accounts belong to different ledgers.
	ErrLedgerMismatch = errors.New("ledger mismatch")
	// ErrLimitReached: the store has the maximum number of ledgers, accounts or holds.
	ErrLimitReached = errors.New("limit reached")

	// ErrUnknownHold: no hold with this id is remembered. Reads return it too.
	ErrUnknownHold = errors.New("unknown hold")
	// ErrHoldExists: a hold with this id exists.
	ErrHoldExists = errors.New("hold exists")
	// ErrHoldCaptured: the hold was captured before.
	ErrHoldCaptured = errors.New("hold captured")
	// ErrHoldVoided: the hold was voided.
	ErrHoldVoided = errors.New("hold voided")
	// ErrHoldExpired: the hold expired, and its money is available again.
	ErrHoldExpired = errors.New("hold expired")
	// ErrExceedsHold: less money is on hold than requested.
	ErrExceedsHold = errors.New("exceeds hold")

	// ErrUnknownGrant: no grant with this id is remembered. Reads return it too.
	ErrUnknownGrant = errors.New("unknown grant")
	// ErrGrantExists: a grant with this id exists.
	ErrGrantExists = errors.New("grant exists")
	// ErrGrantEnded: the grant has ended, or the end of a new one is not in the future.
	ErrGrantEnded = errors.New("grant ended")
	// ErrTooManyGrants: the account has too many grants with money in them.
	ErrTooManyGrants = errors.New("too many grants")
	// ErrSpendsGrants: the capture would move grants to another account. See WithSpendGrants.
	ErrSpendsGrants = errors.New("spends grants")
	// ErrExceedsGrant: less is left of the grant than was to be revoked.
	ErrExceedsGrant = errors.New("exceeds grant")
	// ErrPriceNeeded: the allowance has a price, so Allowance.Now and WithProrate need WithPrice.
	ErrPriceNeeded = errors.New("price needed")
	// ErrRestrictedCredit: the hold has drawn credit for certain codes, and the capture has another
	// code or goes to another account.
	ErrRestrictedCredit = errors.New("restricted credit")
	// ErrTooManyAllowances: the account has 8 other allowances that are running.
	ErrTooManyAllowances = errors.New("too many allowances")
	// ErrUnknownCap: the account has no calendar cap for this period and exactly these codes.
	ErrUnknownCap = errors.New("unknown cap")
	// ErrTooManyCaps: the account would have more than 8 caps in all its lists.
	ErrTooManyCaps = errors.New("too many caps")

	// ErrNotAPayment: what was to be charged back is no credit, paid grant or top-up.
	ErrNotAPayment = errors.New("not a payment")
	// ErrExceedsPayment: less is left of the payment than was to be charged back.
	ErrExceedsPayment = errors.New("exceeds payment")
	// ErrCurrencyMismatch: the chargeback is not in the payment's currency, or the ledger cannot
	// hold an amount in its own currency exactly.
	ErrCurrencyMismatch = errors.New("currency mismatch")

	// ErrHasParent: the account has a parent, and so no money of its own. Use its root.
	ErrHasParent = errors.New("has parent")
	// ErrHasChildren: the account cannot be closed while one of its children is open.
	ErrHasChildren = errors.New("has children")
	// ErrTooManyLevels: the parent is already on the fourth level.
	ErrTooManyLevels = errors.New("too many levels")

	// ErrUnknownEntry: no entry has this sequence number, or no payment this id.
	ErrUnknownEntry = errors.New("unknown entry")
	// ErrEntryExpired: the entry is no longer kept.
	ErrEntryExpired = errors.New("entry expired")
	// ErrNotReversible: the entry moved no money, or is a reversal itself.
	ErrNotReversible = errors.New("not reversible")
	// ErrAlreadyReversed: the entry was reversed before.
	ErrAlreadyReversed = errors.New("already reversed")
	// ErrExceedsEntry: the entry moved less than requested.
	ErrExceedsEntry = errors.New("exceeds entry")

	// ErrUnknownTopUp: no top-up with this id is remembered. Reads return it too.
	ErrUnknownTopUp = errors.New("unknown top-up")
	// ErrTopUpEnded: the top-up was settled or cancelled.
	ErrTopUpEnded = errors.New("top-up ended")
	// ErrTopUpLeased: another worker has leased the top-up.
	ErrTopUpLeased = errors.New("top-up leased")
	// ErrTopUpOpen: the account cannot be closed while one of its top-ups is open.
	ErrTopUpOpen = errors.New("top-up open")

	// ErrConflict: the id was used before for another operation.
	ErrConflict = errors.New("conflict")
	// ErrSuperseded: a later attempt of this operation is known.
	ErrSuperseded = errors.New("superseded")
	// ErrTooOld: the call may be a late copy of one whose refusal is forgotten, so it did nothing.
	// Before you use a new id, look this one up with Operation. If its history has expired, an
	// earlier call may have taken effect.
	ErrTooOld = errors.New("too old")
	// ErrTooEarly: the id was issued more than a minute ahead of the cluster's time. It comes with
	// ErrUnknownOutcome, not with ErrRefused, if the cluster had no room to remember the refusal.
	ErrTooEarly = errors.New("too early")
	// ErrGroupRefused: another operation of the same group was refused, so none took effect.
	ErrGroupRefused = errors.New("group refused")
)

// refusals maps each result code except APPLIED to its error.
var refusals = map[ballastv1.ResultCode]error{
	ballastv1.ResultCode_RESULT_CODE_INVALID:             ErrInvalid,
	ballastv1.ResultCode_RESULT_CODE_CONFLICT:            ErrConflict,
	ballastv1.ResultCode_RESULT_CODE_SUPERSEDED:          ErrSuperseded,
	ballastv1.ResultCode_RESULT_CODE_TOO_OLD:             ErrTooOld,
	ballastv1.ResultCode_RESULT_CODE_TOO_EARLY:           ErrTooEarly,
	ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED:       ErrGroupRefused,
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_LEDGER:      ErrUnknownLedger,
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ACCOUNT:     ErrUnknownAccount,
	ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS:       ErrLedgerExists,
	ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS:      ErrAccountExists,
	ballastv1.ResultCode_RESULT_CODE_LEDGER_MISMATCH:     ErrLedgerMismatch,
	ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED:      ErrAccountClosed,
	ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN:      ErrAccountFrozen,
	ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS:  ErrInsufficientFunds,
	ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED:    ErrCeilingExceeded,
	ballastv1.ResultCode_RESULT_CODE_OVERFLOW:            ErrOverflow,
	ballastv1.ResultCode_RESULT_CODE_NOT_EMPTY:           ErrNotEmpty,
	ballastv1.ResultCode_RESULT_CODE_LIMIT_REACHED:       ErrLimitReached,
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_HOLD:        ErrUnknownHold,
	ballastv1.ResultCode_RESULT_CODE_HOLD_EXISTS:         ErrHoldExists,
	ballastv1.ResultCode_RESULT_CODE_HOLD_CAPTURED:       ErrHoldCaptured,
	ballastv1.ResultCode_RESULT_CODE_HOLD_VOIDED:         ErrHoldVoided,
	ballastv1.ResultCode_RESULT_CODE_HOLD_EXPIRED:        ErrHoldExpired,
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_HOLD:        ErrExceedsHold,
	ballastv1.ResultCode_RESULT_CODE_SAME_ACCOUNT:        ErrSameAccount,
	ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH:    ErrVersionMismatch,
	ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED:   ErrVelocityExceeded,
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY:       ErrUnknownEntry,
	ballastv1.ResultCode_RESULT_CODE_NOT_REVERSIBLE:      ErrNotReversible,
	ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED:    ErrAlreadyReversed,
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_ENTRY:       ErrExceedsEntry,
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_TOP_UP:      ErrUnknownTopUp,
	ballastv1.ResultCode_RESULT_CODE_TOP_UP_ENDED:        ErrTopUpEnded,
	ballastv1.ResultCode_RESULT_CODE_TOP_UP_LEASED:       ErrTopUpLeased,
	ballastv1.ResultCode_RESULT_CODE_TOP_UP_OPEN:         ErrTopUpOpen,
	ballastv1.ResultCode_RESULT_CODE_ENTRY_EXPIRED:       ErrEntryExpired,
	ballastv1.ResultCode_RESULT_CODE_BOUND_EXCEEDED:      ErrBoundExceeded,
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_GRANT:       ErrUnknownGrant,
	ballastv1.ResultCode_RESULT_CODE_GRANT_EXISTS:        ErrGrantExists,
	ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED:         ErrGrantEnded,
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_GRANTS:     ErrTooManyGrants,
	ballastv1.ResultCode_RESULT_CODE_SPENDS_GRANTS:       ErrSpendsGrants,
	ballastv1.ResultCode_RESULT_CODE_HAS_PARENT:          ErrHasParent,
	ballastv1.ResultCode_RESULT_CODE_HAS_CHILDREN:        ErrHasChildren,
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_LEVELS:     ErrTooManyLevels,
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_GRANT:       ErrExceedsGrant,
	ballastv1.ResultCode_RESULT_CODE_NOT_A_PAYMENT:       ErrNotAPayment,
	ballastv1.ResultCode_RESULT_CODE_EXCEEDS_PAYMENT:     ErrExceedsPayment,
	ballastv1.ResultCode_RESULT_CODE_CURRENCY_MISMATCH:   ErrCurrencyMismatch,
	ballastv1.ResultCode_RESULT_CODE_PRICE_NEEDED:        ErrPriceNeeded,
	ballastv1.ResultCode_RESULT_CODE_RESTRICTED_CREDIT:   ErrRestrictedCredit,
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_ALLOWANCES: ErrTooManyAllowances,
	ballastv1.ResultCode_RESULT_CODE_UNKNOWN_CAP:         ErrUnknownCap,
	ballastv1.ResultCode_RESULT_CODE_TOO_MANY_CAPS:       ErrTooManyCaps,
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
}

// Error says which account, what was asked and what was available.
func (e *RefusedError) Error() string {
	var b strings.Builder
	b.WriteString("refused: ")
	b.WriteString(reason(e.Code))
	if e.Account != "" {
		fmt.Fprintf(&b, ": account %q", e.Account)
	}
	switch e.Code {
	case ballastv1.ResultCode_RESULT_CODE_BOUND_EXCEEDED:
		fmt.Fprintf(&b, ": asked %d, its bound allows %d (minor units)", e.Asked, e.Available)
	case ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS:
		fmt.Fprintf(&b, ": asked %d, available %d (minor units)", e.Asked, e.Available)
		if at, ok := e.NextAllowance(); ok {
			fmt.Fprintf(&b, ": the next allowance comes at %s", at.Format(time.RFC3339))
		}
	case ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED:
		fmt.Fprintf(&b, ": asked %d, the ceiling allows %d (minor units)", e.Asked, e.Available)
	case ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED:
		fmt.Fprintf(&b, ": asked %d, the caps allow %d (minor units)", e.Asked, e.Available)
		if limit := e.Cap(); limit != nil {
			fmt.Fprintf(&b, ": %s", captext.Refusal(limit, strconv.FormatInt(limit.GetLimit(), 10)))
		}
	case ballastv1.ResultCode_RESULT_CODE_EXCEEDS_ENTRY:
		fmt.Fprintf(&b, ": asked %d, moved %d (minor units)", e.Asked, e.Available)
	case ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH:
		fmt.Fprintf(&b, ": its version is %d", e.Result.GetVersion())
	case ballastv1.ResultCode_RESULT_CODE_EXCEEDS_HOLD:
		fmt.Fprintf(&b, ": asked %d, held %d (minor units)", e.Asked, e.Available)
	case ballastv1.ResultCode_RESULT_CODE_EXCEEDS_GRANT:
		fmt.Fprintf(&b, ": asked %d, left %d (minor units)", e.Asked, e.Available)
	case ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED:
		fmt.Fprintf(&b, ": because of the operation at index %d of its group", e.Result.GetFailedMember())
	}
	return b.String()
}

// Cap returns the cap of Account that refused. It is nil if the reason is not ErrVelocityExceeded,
// if that cap has been removed since, and before cluster version 3.
func (e *RefusedError) Cap() *ballastv1.RefusingCap { return e.Result.GetCap() }

// RoomAt returns when the caps have room for the amount again, unless more is spent. It returns
// false if Cap is nil, or if the amount is above the cap's limit, so that waiting does not help.
func (e *RefusedError) RoomAt() (time.Time, bool) {
	if at := e.Cap().GetRoomAt(); at != 0 {
		return time.Unix(0, at).UTC(), true
	}
	return time.Time{}, false
}

// NextAllowance returns when an allowance next brings credit that could pay. It returns false if
// none will, if the reason is not ErrInsufficientFunds, and before cluster version 4.
func (e *RefusedError) NextAllowance() (time.Time, bool) {
	if at := e.Result.GetNextAllowanceAt(); at != 0 {
		return time.Unix(0, at).UTC(), true
	}
	return time.Time{}, false
}

// Is makes errors.Is find ErrRefused and the error of the reason.
func (e *RefusedError) Is(target error) bool {
	return target == ErrRefused || target == refusals[e.Code]
}

// AsRefusal turns a result of Submit into the error that the method for a single operation would
// return: nil if the operation took effect, otherwise a *RefusedError.
func AsRefusal(op *ballastv1.Operation, r *ballastv1.Result) error {
	if r.GetCode() == ballastv1.ResultCode_RESULT_CODE_APPLIED {
		return nil
	}
	return &RefusedError{
		ID: op.GetId(), Attempt: max(op.GetAttempt(), 1), Code: r.GetCode(), Account: r.GetAccount(),
		Asked: r.GetAsked(), Available: r.GetAvailable(), Result: r,
	}
}

// reason returns a code's name in plain words, such as "insufficient funds".
func reason(code ballastv1.ResultCode) string {
	name := strings.TrimPrefix(code.String(), "RESULT_CODE_")
	return strings.ToLower(strings.ReplaceAll(name, "_", " "))
}
