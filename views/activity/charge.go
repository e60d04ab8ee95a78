package activity

import (
	"cmp"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// BeginsCharge reports whether an entry is the first of a charge operation: its capture, or its
// only debit.
func BeginsCharge(e *ballastv1.Entry) bool { return e != nil && e.Uncharged != nil }

// CostOf returns the cost of the charge that an entry begins, in minor units.
func CostOf(e *ballastv1.Entry) int64 { return e.GetAmount() + e.GetExcess() + e.GetUncharged() }

// HoldOf returns the id of an entry's hold, or "". Before cluster version 14, a charge's debit
// names its hold only in its operation id, where a hash stands for a very long id.
func HoldOf(e *ballastv1.Entry) string {
	if e.GetHold() != nil || e.GetChargedHold() != "" || !e.GetOverrun() {
		return cmp.Or(e.GetHold().GetId(), e.GetChargedHold())
	}
	id := e.GetOperationId()
	job, _ := opid.CutStep(id)
	for _, hold := range []string{e.GetReference(), job} {
		if opid.OfHoldsCharge(hold, CostOf(e)) == id {
			return hold
		}
	}
	return ""
}

// AskedInWords names the operation that was refused. A job in steps is charged with a debit,
// which only its id tells from other debits.
func AskedInWords(r *ballastv1.Refusal) string {
	_, step := opid.CutStep(r.GetOperationId())
	if r.GetCharge() || step == "/charge" && r.GetKind() == ballastv1.EntryKind_ENTRY_KIND_DEBIT {
		return "charge"
	}
	if r.GetResult().GetCode() == ballastv1.ResultCode_RESULT_CODE_EXCEEDS_DEBT { // its kind is that of a credit
		return "write-off"
	}
	return opinfo.OfEntry(r.GetKind()).Asked
}

// Shortfall is what a charge could not book, in JSON.
type Shortfall struct {
	Uncharged      string `json:"uncharged,omitempty"`
	UnchargedUnits string `json:"uncharged_units,omitempty"`
}

// ShortfallOf returns the zero value unless the entry begins a charge.
func ShortfallOf(e *ballastv1.Entry) Shortfall {
	if !BeginsCharge(e) {
		return Shortfall{}
	}
	return Shortfall{amount.Format(e.GetUncharged(), e.GetScale()), digits(e.GetUncharged())}
}

// IfAny returns the uncharged amount, or "" if nothing stayed uncharged.
func (s Shortfall) IfAny() string {
	if s.UnchargedUnits == "0" {
		return ""
	}
	return s.Uncharged
}
