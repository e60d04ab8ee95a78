package refusal

import (
	"fmt"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// OfReference returns the refusal that has stopped the refund of a reference.
func OfReference(refund *ballastv1.ReferenceRefund, spell func(r *Refused, name string) string) *Refused {
	op := client.NewReverseAll(refund.GetRefusedEntry())
	op.Id = refund.GetOperation()
	return &Refused{Op: op, Result: refund.GetRefusal(), Scale: refund.GetScale(), Ledger: refund.GetLedger(), Spell: spell}
}

// ExplainReference says why the refund of a reference has stopped. rest says in whole sentences
// what is left, and what to do.
func (r *Refused) ExplainReference(refund *ballastv1.ReferenceRefund) (cause, rest string) {
	why, advice := r.Explain(), ""
	if why.Once != "" {
		advice = " Once " + why.Once + ", repeat the refund with the same id."
	}
	switch r.Result.GetCode() {
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY:
		if refund.GetRefusedEntry() == 0 {
			return r.explainNoCharge(refund)
		}
	case ballastv1.ResultCode_RESULT_CODE_CONFLICT:
		if refund.GetRefusedEntry() == 0 {
			return why.Cause, "Nothing was refunded. A repeat must be the same as the first call. " + opinfo.RetryAfterRestore +
				". For another refund, use a new id."
		}
		why.Cause = fmt.Sprintf("another operation has used the id %q", opid.OfRefund(refund.GetOperation(), refund.GetRefusedEntry()))
		advice = " Refund the rest with a new id."
	case ballastv1.ResultCode_RESULT_CODE_TOO_MANY_GRANTS: // the account may have none at present
		why.Cause = "the refund would refill more grants than an account may have with money in them"
		advice = " Refund as many charges as fit one by one. Once the customer has spent that credit, repeat the refund with the same id."
	}
	rest = "Nothing was refunded"
	if refund.GetAmount() != 0 {
		rest = r.money(refund.GetAmount()) + " was refunded"
	}
	rest += fmt.Sprintf(", and %s of %s is left.", r.money(refund.GetLeft()), Charges(refund.GetLeftCharges()))
	return why.Cause, rest + advice
}

func (r *Refused) explainNoCharge(refund *ballastv1.ReferenceRefund) (cause, rest string) {
	cause = fmt.Sprintf("account %q has no charge with the reference %q in the history that is kept",
		refund.GetAccount(), refund.GetReference())
	if refund.GetOpenHolds() == 0 {
		return cause, "Nothing was refunded. Check the account and the reference."
	}
	return cause, "Nothing was refunded. " + r.money(refund.GetHeld()) + " is still held with this reference: wait until that work has ended."
}

// Charges returns a number of charges in words.
func Charges(n uint32) string {
	if n == 1 {
		return "1 charge"
	}
	return fmt.Sprint(n, " charges")
}
