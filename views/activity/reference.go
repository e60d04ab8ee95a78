package activity

import (
	"cmp"
	"context"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// MaxTotals is for how many customers a search adds up a reference. Each total may read all of its
// customer's history.
const MaxTotals = 10

// Total is what a reference has cost one customer, with the accounts below it.
type Total struct {
	Account string
	Head    *ballastv1.ReportHead
	*ballastv1.ReferenceTotal
}

// PayersOf returns the customers for which a search should add up a reference: those with several
// steps among the entries that were found. A hold and its charge are one step, but a hold in parts
// may have any number. more means that the search has further entries, so one step is enough.
func PayersOf(reference string, found []*ballastv1.Entry, more bool) (payers []string) {
	seen := map[string]bool{} // by payer
	holds := map[string]bool{}
	for i, e := range found {
		isHold := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED
		isCharge := opinfo.OfEntry(e.GetKind()).Charge && IsSystem(e.GetCreditAccount())
		isExcess := i > 0 && found[i-1].GetExcess() != 0
		if counts := isHold || isCharge; !counts || isExcess || e.GetReference() != reference || holds[HoldOf(e)] {
			continue
		}
		if isHold {
			holds[HoldOf(e)] = true
		}
		payer := cmp.Or(e.GetPayer(), AccountOf(e))
		if several := seen[payer] || more || isHold && e.GetHold().GetInParts(); several && !slices.Contains(payers, payer) {
			payers = append(payers, payer)
		}
		seen[payer] = true
	}
	return payers
}

// Totals reads a reference's totals over all history that is kept, for the first MaxTotals payers.
// It leaves out payers that were not charged. With an error, it returns the totals that it has
// read.
func Totals(ctx context.Context, c *client.Client, reference string, payers []string, options ...client.ReadOption) ([]Total, error) {
	var totals []Total
	for _, payer := range payers[:min(len(payers), MaxTotals)] {
		answer, err := c.ReferenceTotal(ctx, payer, reference, nil, options...)
		if err != nil {
			return totals, err
		}
		if answer.GetTotal().GetCharges() > 0 {
			totals = append(totals, Total{payer, answer.GetHead(), answer.GetTotal()})
		}
	}
	return totals, nil
}
