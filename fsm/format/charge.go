package format

import "github.com/ballastdb/ballast/internal/opid"

var (
	errCost      = &FieldError{"amount", "want 0 to 2^63-1 minor units"}
	errChargeID  = &FieldError{"id", "want the id that is derived from the hold"}
	errUncharged = &FieldError{"leave_uncharged", "want 0 minor units up to the amount"}
)

func validateCharge(op *Operation) *FieldError {
	switch uncharged := op.GetFacts().Uncharged; {
	case !isAccount(op.Debit):
		return errAccount
	case op.Amount < 0:
		return errCost
	case uncharged < 0 || uncharged > op.Amount:
		return errUncharged
	case len(op.Hold) == 0:
		return nil
	case string(op.ID) != opid.OfHoldsCharge(string(op.Hold), op.Amount):
		return errChargeID
	}
	return validateHoldID(op)
}

// Overruns reports whether the operation books work that was already delivered.
func (op *Operation) Overruns() bool { return op.Kind == KindCharge || op.GetTerms().Overrun }

// asContent returns a charge in the form in which its content is compared. The letter case of the
// hold's UUID does not count. Nor does the hold's id as the reference, because that is the default.
func (op *Operation) asContent() *Operation {
	hold, isDefault := opid.Canonical(string(op.Hold)), len(op.Hold) > 0 && SameOperationID(op.Reference, op.Hold)
	if hold == string(op.Hold) && !isDefault {
		return op
	}
	content := *op
	content.Hold = []byte(hold)
	if isDefault {
		content.Reference = nil
	}
	return &content
}

// BeginsCharge reports whether the entry is the capture or debit with which a charge begins.
func (e *Entry) BeginsCharge() bool { return e.Fingerprint.Kind == KindCharge && e.HasDebit }
