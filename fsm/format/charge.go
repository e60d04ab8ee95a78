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

// asContent returns the charge of a hold in the form in which its content is compared. The
// processes that end a job may describe it differently, and must not be told that it is unpaid.
func (op *Operation) asContent() Operation {
	hold := []byte(opid.Canonical(string(op.Hold)))
	return Operation{Kind: KindCharge, Debit: op.Debit, Amount: op.Amount, Hold: hold, IfVersion: op.IfVersion}
}

// BeginsCharge reports whether the entry is the capture or debit with which a charge begins.
func (e *Entry) BeginsCharge() bool { return e.Fingerprint.Kind == KindCharge && e.HasDebit }

// ChargesHold reports whether the entry begins a charge that has named a hold.
func (e *Entry) ChargesHold() bool { return e.BeginsCharge() && (e.Hold != nil || e.More().ForHold) }

// HasJobAsReference reports whether an entry's reference is the id of its job's hold, which no
// caller gave as a reference. Before cluster version 14, the debit of a charge whose hold was not
// open got it by default, and so did the late steps of older libraries.
func (e *Entry) HasJobAsReference() bool {
	x, id, reference := e.More(), string(e.OperationID), string(e.Reference)
	switch {
	case e.Kind != EntryDebit || !x.Overrun || reference == "" || x.ChargedHold != "":
		return false
	case e.BeginsCharge():
		return x.ForHold && id == opid.OfHoldsCharge(reference, e.Amount+x.Uncharged)
	}
	_, step := opid.CutStep(id)
	return step != "" && id == opid.OfCharge(reference, step)
}
