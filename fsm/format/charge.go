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

// appendHold appends the hold's id to the operation's content. Like its id, the content of a charge
// does not depend on the letter case of a UUID.
func (op *Operation) appendHold(dst []byte) []byte {
	if op.Kind == KindCharge {
		return append(dst, opid.Canonical(string(op.Hold))...)
	}
	return append(dst, op.Hold...)
}

// BeginsCharge reports whether the entry is the capture or debit with which a charge begins.
func (e *Entry) BeginsCharge() bool { return e.Fingerprint.Kind == KindCharge && e.HasDebit }
