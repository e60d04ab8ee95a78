package refusal

import (
	"fmt"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// OfReference returns the refusal that has stopped the refund of a reference.
func OfReference(refund *ballastv1.ReferenceRefund, spell func(r *Refused, name string) string) *Refused {
	op := client.NewReverse(refund.GetRefusedEntry(), 0)
	op.Id = refund.GetOperation()
	return &Refused{Op: op, Result: refund.GetRefusal(), Scale: refund.GetScale(), Ledger: refund.GetLedger(), Spell: spell}
}

// ExplainReference says why the refund of a reference has stopped. rest says in whole sentences
// what is left, and what to do.
func (r *Refused) ExplainReference(refund *ballastv1.ReferenceRefund) (cause, rest string) {
	why := r.Explain()
	switch r.Result.GetCode() {
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY:
		if refund.GetRefusedEntry() == 0 {
			return fmt.Sprintf("account %q has no charge with the reference %q in the history that is kept",
				refund.GetAccount(), refund.GetReference()), "Nothing was refunded. Check the account and the reference."
		}
	case ballastv1.ResultCode_RESULT_CODE_CONFLICT:
		if refund.GetRefusedEntry() == 0 {
			return why.Cause, "Nothing was refunded. A repeat must be the same as the first call. For another refund, use a new id."
		}
	}
	rest = "Nothing was refunded"
	if refund.GetAmount() != 0 {
		rest = r.money(refund.GetAmount()) + " was refunded"
	}
	rest += fmt.Sprintf(", and %s of %s is left.", r.money(refund.GetLeft()), Charges(refund.GetLeftCharges()))
	if why.Once == "" {
		return why.Cause, rest + " Remove the cause, and repeat the refund with the same id."
	}
	return why.Cause, rest + " Once " + why.Once + ", repeat the refund with the same id."
}

// Charges returns a number of charges in words.
func Charges(n uint32) string {
	if n == 1 {
		return "1 charge"
	}
	return fmt.Sprint(n, " charges")
}
