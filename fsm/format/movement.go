package format

import (
	"bytes"
	"cmp"
)

// validateAmountOf checks an operation that names one account and an amount.
func validateAmountOf(account []byte, op *Operation) *FieldError {
	switch {
	case !isAccount(account):
		return errAccount
	case op.Amount <= 0:
		return errAmount
	}
	return nil
}

func validateCredit(op *Operation) *FieldError {
	if t := op.GetTerms(); t.AlreadyBooked && t.OpeningBalance {
		return errAlreadyBooked
	}
	return validateAmountOf(op.Credit, op)
}

func validateDebit(op *Operation) *FieldError { return validateAmountOf(op.Debit, op) }

// validateTransfer checks a transfer, or an up-to transfer, which may leave out the credited
// account.
func validateTransfer(op *Operation) *FieldError {
	needsCredit := op.Kind == KindTransfer || len(op.Credit) > 0
	switch {
	case !isAccount(op.Debit):
		return errDebit
	case needsCredit && !isAccount(op.Credit):
		return errCredit
	case bytes.Equal(op.Debit, op.Credit):
		return errSame
	case op.Amount <= 0:
		return errAmount
	}
	return nil
}

var errBound = &FieldError{"bound", "want at least 0 minor units"}

func validateBounded(op *Operation) *FieldError {
	account := op.Credit
	if op.Kind == KindBoundedDebit {
		account = op.Debit
	}
	if e := validateAmountOf(account, op); e != nil {
		return e
	}
	if !op.HasCeiling || op.Ceiling < 0 {
		return errBound
	}
	return nil
}

func validateHold(op *Operation) *FieldError {
	return cmp.Or(validateAmountOf(op.Debit, op), validateTimeout(op))
}

func validateExtend(op *Operation) *FieldError {
	return cmp.Or(validateHoldID(op), validateTimeout(op))
}

func validateHoldID(op *Operation) *FieldError {
	if len(op.Hold) == 0 || len(op.Hold) > MaxIDLen || !isText(op.Hold) {
		return errHold
	}
	return nil
}

func validateTimeout(op *Operation) *FieldError {
	if op.Timeout <= 0 || op.Timeout > MaxHoldTimeout {
		return errTimeout
	}
	return nil
}

func validateCapture(op *Operation) *FieldError {
	switch e := validateHoldID(op); {
	case e != nil:
		return e
	case len(op.Credit) > 0 && !isAccount(op.Credit):
		return errCredit
	}
	return validateAllOrPart(op)
}

// validateAllOrPart checks an amount for which 0 means all of it.
func validateAllOrPart(op *Operation) *FieldError {
	if op.Amount < 0 {
		return errCapture
	}
	return nil
}

func validatePayout(op *Operation) *FieldError {
	if !isAccount(op.Debit) {
		return errAccount
	}
	return validateAllOrPart(op)
}

func validateWriteOff(op *Operation) *FieldError {
	if !isAccount(op.Credit) {
		return errAccount
	}
	return validateAllOrPart(op)
}
