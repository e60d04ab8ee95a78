package client

import (
	"errors"
	"fmt"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/moneywire"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// maxSubmitBytes bounds the encoded operations of one request.
const maxSubmitBytes = 1 << 20

// InvalidError names a field that is outside its documented bounds. errors.Is matches ErrInvalid.
type InvalidError struct {
	// Field, such as "operations[2].credit.amount".
	Field string
	// Problem says what was found and what was expected.
	Problem string

	wording *wording // for InDecimals; may be nil
}

// Error names the field and the problem.
func (e *InvalidError) Error() string { return fmt.Sprintf("invalid: %s: %s", e.Field, e.Problem) }

// Is makes errors.Is find ErrInvalid.
func (e *InvalidError) Is(target error) bool { return target == ErrInvalid }

// invalidf needs amounts as minorUnits or priceUnits, with the verb %v.
func invalidf(field, format string, args ...any) error {
	return &InvalidError{Field: field, Problem: fmt.Sprintf(format, args...), wording: &wording{format: format, args: args}}
}

// prepare adds missing ids and times, and checks everything for which the server would refuse the
// whole request.
func (c *Client) prepare(ops []*ballastv1.Operation) error {
	if len(ops) == 0 || len(ops) > limits.Batch {
		return invalidf("operations", "%d, expected 1 to %d", len(ops), limits.Batch)
	}
	var ids idGenerator
	for i, op := range ops {
		if err := c.complete(op, &ids, len(ops)-i); err != nil {
			return atPosition(err, i, len(ops))
		}
		if err := validate(op); err != nil {
			return atPosition(err, i, len(ops))
		}
	}
	if len(ops) == 1 {
		if ops[0].GetLinked() {
			return invalidf("linked", "true on the last operation, expected the rest of its group in the same call")
		}
		return nil
	}
	if err := checkGroups(ops); err != nil {
		return err
	}
	return checkDistinct(ops)
}

func (c *Client) prepareOne(op *ballastv1.Operation) error {
	return c.prepare([]*ballastv1.Operation{op})
}

func atPosition(err error, i, n int) error {
	var invalid *InvalidError
	if n > 1 && errors.As(err, &invalid) {
		invalid.Field = fmt.Sprintf("operations[%d].%s", i, invalid.Field)
		if invalid.wording != nil {
			invalid.wording.position = i
		}
	}
	return err
}

// complete gives an operation its id and time if they are missing. wanted is how many operations
// may still need ids.
func (c *Client) complete(op *ballastv1.Operation, ids *idGenerator, wanted int) error {
	if op == nil {
		return invalidf("operation", "nil")
	}
	if !opinfo.DeriveID(op) && op.Id == "" {
		id, now := ids.take(c.clock, wanted)
		op.Id = id
		if milliseconds := now.UnixMilli(); op.IssuedAt == 0 && plausibleIDTime(milliseconds) {
			op.IssuedAt = milliseconds * int64(time.Millisecond) // as IssuedAt reads it
		}
	}
	if op.IssuedAt == 0 {
		if issuedAt, ok := IssuedAt(op.Id); ok {
			op.IssuedAt = issuedAt
		} else {
			op.IssuedAt = max(ids.time(c.clock).UnixNano(), 1)
		}
	}
	return nil
}

// checkGroups bounds atomic groups. A group must end within the call, because it would otherwise
// continue into another caller's operations.
func checkGroups(ops []*ballastv1.Operation) error {
	length := 1
	for i, op := range ops {
		if !op.GetLinked() {
			length = 1
			continue
		}
		length++
		if i == len(ops)-1 {
			return invalidf("linked", "true on the last operation, expected the rest of its group in the same call")
		}
		if length > limits.Group {
			return invalidf("linked", "a group of more than %d operations", limits.Group)
		}
	}
	return nil
}

// checkDistinct requires different ids within one call.
func checkDistinct(ops []*ballastv1.Operation) error {
	differ, ids := true, moneywire.NewIDSet(len(ops))
	for _, op := range ops {
		differ = ids.AddString(op.GetId()) && differ
	}
	if differ {
		return nil
	}
	seen := make(map[string]int, len(ops))
	for i, op := range ops {
		if first, ok := seen[op.GetId()]; ok {
			return invalidf("id", "%q in operations %d and %d, expected different ids within one call", op.GetId(), first, i)
		}
		seen[op.GetId()] = i
	}
	return nil
}

// validate checks the fields of one operation.
func validate(op *ballastv1.Operation) error {
	if n := len(op.GetId()); n > limits.ID {
		return invalidf("id", "%d bytes, expected at most %d: use a hash of it, such as SHA-256 with its 64 "+
			"hexadecimal digits", n, limits.ID)
	}
	if err := checkText("id", op.GetId(), limits.ID); err != nil {
		return err
	}
	if op.GetIssuedAt() <= 0 {
		return invalidf("issued_at", "%d, expected Unix nanoseconds above 0", op.GetIssuedAt())
	}
	if op.GetReference() != "" {
		if n := len(op.GetReference()); n > limits.Reference {
			return invalidf("reference", "%d bytes, expected at most %d: shorten it, and keep the whole text in your own records",
				n, limits.Reference)
		}
		if err := checkText("reference", op.GetReference(), limits.Reference); err != nil {
			return err
		}
	}
	if err := first(checkCodeName(op), checkLabelCondition(op)); err != nil {
		return err
	}
	if op.GetIfVersion() != 0 && (op.GetCreateLedger() != nil || op.GetCreateAccount() != nil) {
		return invalidf("if_version", "%d, expected none: a new account or ledger has no version yet", op.GetIfVersion())
	}
	switch kind := op.GetKind().(type) {
	case *ballastv1.Operation_Credit:
		if kind.Credit.GetAlreadyBooked() && kind.Credit.GetOpeningBalance() {
			return invalidf("credit.already_booked", "set together with opening_balance, expected only one of them")
		}
		return first(checkAccount("credit.account", kind.Credit.GetAccount()), checkAmount("credit.amount", kind.Credit.GetAmount()))
	case *ballastv1.Operation_Debit:
		return first(checkAccount("debit.account", kind.Debit.GetAccount()), checkAmount("debit.amount", kind.Debit.GetAmount()))
	case *ballastv1.Operation_Transfer:
		return validateTransfer(kind.Transfer)
	case *ballastv1.Operation_CreateLedger:
		return validateCreateLedger(kind.CreateLedger)
	case *ballastv1.Operation_SetLedgerLimits:
		return validateSetLedgerLimits(op)
	case *ballastv1.Operation_CreateAccount:
		if k := kind.CreateAccount; op.GetReference() == limits.StandbyReference && isStandbyAccount(k) {
			return checkLedger("create_account.ledger", k.GetLedger())
		}
		return first(validateCreateAccount(kind.CreateAccount), checkLabels("create_account.labels", kind.CreateAccount.GetLabels(), nil))
	case *ballastv1.Operation_SetLabels:
		return validateSetLabels(op)
	case *ballastv1.Operation_SetLimits:
		return validateSetLimits(kind.SetLimits)
	case *ballastv1.Operation_SetFrozen:
		if kind.SetFrozen.GetCreditsToo() && !kind.SetFrozen.GetFrozen() {
			return invalidf("set_frozen.credits_too", "true, but frozen is false: it applies only to a freeze")
		}
		if kind.SetFrozen.GetSuspended() {
			return checkSuspension(kind.SetFrozen)
		}
		if ledger := limits.StandbyLedger(kind.SetFrozen.GetAccount()); ledger != "" {
			return checkLedger("set_frozen.account", ledger)
		}
		if ledger := limits.CreditsLedger(kind.SetFrozen.GetAccount()); ledger != "" && op.GetReference() == limits.AppliedReference &&
			!kind.SetFrozen.GetFrozen() {
			return checkLedger("set_frozen.account", ledger)
		}
		return checkAccount("set_frozen.account", kind.SetFrozen.GetAccount())
	case *ballastv1.Operation_CloseAccount:
		return checkAccount("close_account.account", kind.CloseAccount.GetAccount())
	case *ballastv1.Operation_SetVelocity:
		return validateVelocity(kind.SetVelocity)
	case *ballastv1.Operation_AddExtra:
		return validateAddExtra(kind.AddExtra)
	case *ballastv1.Operation_SetLowBalance:
		return first(checkAccount("set_low_balance.account", kind.SetLowBalance.GetAccount()),
			checkThreshold("set_low_balance.threshold", kind.SetLowBalance.GetThreshold()))
	case *ballastv1.Operation_TransferUpTo:
		return validateUpTo(kind.TransferUpTo)
	case *ballastv1.Operation_BoundedChange:
		k := kind.BoundedChange
		return first(checkAccount("bounded_change.account", k.GetAccount()),
			checkAmount("bounded_change.amount", max(k.GetAmount(), -k.GetAmount())), checkCeiling("bounded_change.bound", k.GetBound()))
	case *ballastv1.Operation_Reverse:
		if kind.Reverse.GetSequence() == 0 {
			return invalidf("reverse.sequence", "0, expected the sequence number of an entry")
		}
		return checkPart("reverse.amount", kind.Reverse.Amount)
	case *ballastv1.Operation_Hold:
		return first(checkAccount("hold.account", kind.Hold.GetAccount()), checkAmount("hold.amount", kind.Hold.GetAmount()),
			checkTimeout("hold.timeout", kind.Hold.GetTimeout()))
	case *ballastv1.Operation_CaptureHold:
		return validateCapture(kind.CaptureHold)
	case *ballastv1.Operation_Charge:
		return validateCharge(kind.Charge)
	case *ballastv1.Operation_VoidHold:
		return checkText("void_hold.hold", kind.VoidHold.GetHold(), limits.ID)
	case *ballastv1.Operation_ExtendHold:
		return first(checkText("extend_hold.hold", kind.ExtendHold.GetHold(), limits.ID),
			checkTimeout("extend_hold.timeout", kind.ExtendHold.GetTimeout()))
	case *ballastv1.Operation_SetTopUpPolicy:
		return validateTopUpPolicy(kind.SetTopUpPolicy)
	case *ballastv1.Operation_LeaseTopUp:
		if n := len(op.GetReference()); n > limits.Holder {
			return invalidf("reference", "%d bytes, expected at most %d: it names the worker that takes the lease", n, limits.Holder)
		}
		return first(checkText("lease_top_up.top_up", kind.LeaseTopUp.GetTopUp(), limits.Holder),
			checkSpan("lease_top_up.timeout", kind.LeaseTopUp.GetTimeout(), limits.MinLease, limits.MaxLease))
	case *ballastv1.Operation_SettleTopUp:
		return validateSettlement(kind.SettleTopUp)
	case *ballastv1.Operation_CreateGrant:
		return validateCreateGrant(op.GetId(), kind.CreateGrant)
	case *ballastv1.Operation_ExtendGrant:
		return validateExtendGrant(kind.ExtendGrant)
	case *ballastv1.Operation_RevokeGrant:
		return validateRevokeGrant(kind.RevokeGrant)
	case *ballastv1.Operation_Refund:
		return validateRefund(kind.Refund)
	case *ballastv1.Operation_WriteOff:
		return validateAmountOrAll("write_off", kind.WriteOff)
	case *ballastv1.Operation_Payout:
		return validateAmountOrAll("payout", kind.Payout)
	case *ballastv1.Operation_Chargeback:
		return validateChargeback(kind.Chargeback)
	case *ballastv1.Operation_SetAllowance:
		return validateAllowance(kind.SetAllowance)
	}
	return first(rejection(op), invalidf("kind", "not set, expected an operation such as credit or debit"))
}

func validateTransfer(k *ballastv1.Transfer) error {
	if k.GetDebitAccount() == k.GetCreditAccount() {
		return invalidf("transfer.credit_account", "%q is the debit account too, expected a different account", k.GetCreditAccount())
	}
	return first(checkAccount("transfer.debit_account", k.GetDebitAccount()),
		checkAccount("transfer.credit_account", k.GetCreditAccount()), checkAmount("transfer.amount", k.GetAmount()))
}

func validateCreateLedger(k *ballastv1.CreateLedger) error {
	if k.GetScale() > limits.Scale {
		return invalidf("create_ledger.scale", "%d, expected 0 to %d", k.GetScale(), limits.Scale)
	}
	notASCII := func(r rune) bool { return r < ' ' || r > '~' }
	return first(checkLedger("create_ledger.name", k.GetName()), checkRunes("create_ledger.asset", k.GetAsset(), limits.Asset, notASCII),
		checkCeiling("create_ledger.debt_limit", k.GetDebtLimit()))
}

func validateSetLedgerLimits(op *ballastv1.Operation) error {
	k := op.GetSetLedgerLimits()
	switch {
	case op.GetIfVersion() != 0:
		return invalidf("if_version", "%d, expected none: a ledger has no version", op.GetIfVersion())
	case k.DebtLimit == nil && !k.GetNoDebtLimit():
		return invalidf("set_ledger_limits.debt_limit", "no limit given, expected a debt_limit or no_debt_limit")
	case k.DebtLimit != nil && k.GetNoDebtLimit():
		return invalidf("set_ledger_limits.no_debt_limit", "together with a debt_limit, expected one of them")
	}
	return first(checkLedger("set_ledger_limits.ledger", k.GetLedger()), checkCeiling("set_ledger_limits.debt_limit", k.GetDebtLimit()))
}

func validateSetLimits(k *ballastv1.SetLimits) error {
	if k.Floor == nil && k.Ceiling == nil && !k.GetNoCeiling() && k.DebtLimit == nil && !k.GetNoDebtLimit() {
		return invalidf("set_limits", "no limit given, expected a floor, a ceiling, no_ceiling, a debt_limit or no_debt_limit")
	}
	if k.GetNoDebtLimit() && k.DebtLimit != nil {
		return invalidf("set_limits.no_debt_limit", "together with a debt_limit, expected one of them")
	}
	if k.GetNoCeiling() && k.Ceiling != nil {
		return invalidf("set_limits.no_ceiling", "together with a ceiling, expected one of them")
	}
	return first(checkAccount("set_limits.account", k.GetAccount()), checkFloor("set_limits.floor", k.GetFloor()),
		checkCeiling("set_limits.ceiling", k.GetCeiling()), checkCeiling("set_limits.debt_limit", k.GetDebtLimit()))
}

func validateVelocity(k *ballastv1.SetVelocity) error {
	if n := len(k.GetCaps()); n > limits.Caps {
		return invalidf("set_velocity.caps", "%d, expected at most %d", n, limits.Caps)
	}
	seen := int64(0)
	for _, c := range k.GetCaps() {
		if w := c.GetWindow(); w < limits.MinCapWindow || w > limits.MaxCapWindow || w == seen {
			return invalidf("set_velocity.caps", "a window of %s, expected different windows between %s and %s",
				time.Duration(w), time.Duration(limits.MinCapWindow), time.Duration(limits.MaxCapWindow))
		}
		if c.GetLimit() < 0 {
			return invalidf("set_velocity.caps", "a limit of %v, expected at least 0", minorUnits(c.GetLimit()))
		}
		if c.GetAlreadyUsed() < 0 {
			return invalidf("set_velocity.already_used", "%v, expected at least 0", minorUnits(c.GetAlreadyUsed()))
		}
		seen = c.GetWindow()
	}
	return first(checkCalendarCaps(k), checkAccount("set_velocity.account", k.GetAccount()),
		inField("set_velocity.replace", opinfo.CheckReplace(k)))
}

func validateUpTo(k *ballastv1.TransferUpTo) error {
	if k.GetCreditAccount() != "" {
		if k.GetDebitAccount() == k.GetCreditAccount() {
			return invalidf("transfer_up_to.credit_account", "%q is the debit account too, expected a "+
				"different account", k.GetCreditAccount())
		}
		if err := checkAccount("transfer_up_to.credit_account", k.GetCreditAccount()); err != nil {
			return err
		}
	}
	return first(checkAccount("transfer_up_to.debit_account", k.GetDebitAccount()), checkAmount("transfer_up_to.amount", k.GetAmount()))
}

// checkThreshold checks a threshold, which 0 removes.
func checkThreshold(field string, units int64) error {
	if units < 0 {
		return invalidf(field, "%v, expected %v or more minor units, or 0 for none", minorUnits(units), minorUnits(1))
	}
	return nil
}

func checkPart(field string, amount *int64) error {
	if amount == nil {
		return nil
	}
	return checkAmount(field, *amount)
}

func validateCharge(k *ballastv1.Charge) error {
	switch err := checkAccount("charge.account", k.GetAccount()); {
	case err != nil:
		return err
	case k.GetAmount() < 0:
		return invalidf("charge.amount", "%v, expected at least 0", minorUnits(k.GetAmount()))
	case k.GetLeaveUncharged() < 0 || k.GetLeaveUncharged() > k.GetAmount():
		return invalidf("charge.leave_uncharged", "%v, expected 0 up to the amount", minorUnits(k.GetLeaveUncharged()))
	case k.GetHold() != "":
		return checkText("charge.hold", k.GetHold(), limits.ID)
	}
	return nil
}

func validateCapture(k *ballastv1.CaptureHold) error {
	if k != nil && k.Amount != nil && k.GetAmount() <= 0 {
		return invalidf("capture_hold.amount", "%v, expected %v or more minor units: to charge nothing, void the hold",
			minorUnits(k.GetAmount()), minorUnits(1))
	}
	if k.GetCreditAccount() != "" {
		if err := checkAccount("capture_hold.credit_account", k.GetCreditAccount()); err != nil {
			return err
		}
	}
	return checkText("capture_hold.hold", k.GetHold(), limits.ID)
}

func checkTimeout(field string, timeout int64) error {
	if timeout <= 0 || timeout > limits.MaxHoldTimeout {
		return invalidf(field, "%s, expected more than 0 and at most %s", time.Duration(timeout), time.Duration(limits.MaxHoldTimeout))
	}
	return nil
}

func checkAccount(field, id string) error {
	if len(id) > 0 && id[0] == '@' {
		return invalidf(field, "%q begins with '@', which is reserved for system accounts", id)
	}
	return checkText(field, id, limits.Account)
}

func checkLedger(field, name string) error {
	return checkRunes(field, name, limits.Ledger, func(r rune) bool {
		lower, digit := r >= 'a' && r <= 'z', r >= '0' && r <= '9'
		return !lower && !digit && r != '-' && r != '_' && r != '.'
	})
}

// checkText requires 1 to limit bytes of UTF-8 without control characters.
func checkText(field, text string, limit int) error {
	if len(text) > 0 && len(text) <= limit && isPrintable(text) {
		return nil
	}
	return checkRunes(field, text, limit, unicode.IsControl)
}

// isPrintable reports whether a text is printable ASCII only, as most are.
func isPrintable(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return false
		}
	}
	return true
}

// checkRunes requires 1 to limit bytes of UTF-8, without characters for which wrong returns true.
func checkRunes(field, text string, limit int, wrong func(rune) bool) error {
	if len(text) == 0 || len(text) > limit {
		return invalidf(field, "%d bytes, expected 1 to %d", len(text), limit)
	}
	if !utf8.ValidString(text) {
		return invalidf(field, "not valid UTF-8")
	}
	for _, r := range text {
		if wrong(r) {
			return invalidf(field, "%q contains %q, which is not allowed here", text, r)
		}
	}
	return nil
}

func checkAmount(field string, amount int64) error {
	if amount <= 0 {
		return invalidf(field, "%v, expected %v or more minor units", minorUnits(amount), minorUnits(1))
	}
	return nil
}

func checkFloor(field string, floor int64) error {
	if floor > 0 {
		return invalidf(field, "%v, expected at most 0", minorUnits(floor))
	}
	return nil
}

func checkCeiling(field string, ceiling int64) error {
	if ceiling < 0 {
		return invalidf(field, "%v, expected at least 0", minorUnits(ceiling))
	}
	return nil
}

func first(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

func checkSuspension(set *ballastv1.SetFrozen) error {
	switch {
	case !set.GetFrozen():
		return invalidf("set_frozen.suspended", "true, but frozen is false: to suspend an account, set both")
	case set.GetCreditsToo():
		return invalidf("set_frozen.suspended", "true together with credits_too: a suspended account accepts credits")
	}
	return checkAccount("set_frozen.account", set.GetAccount())
}
