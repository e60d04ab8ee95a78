package money

import (
	"fmt"

	"github.com/ballastdb/ballast/fsm/format"
)

// mostTopUpsInARow is how many top-ups a policy without a cap may need to reach its threshold
// before its answer has a warning.
const mostTopUpsInARow = 3

// policyWarning returns the warning for an entry that sets a policy, or "". It counts from an empty
// balance, or from available if that is less, because one large charge can spend any balance.
func policyWarning(p *format.TopUpTerms, available int64) string {
	if p == nil || p.Amount == 0 || p.CountCap.Window != 0 || p.SumCap.Window != 0 {
		return ""
	}
	missing := uint64(p.Threshold) - uint64(min(available, 0)) // both are below 2^63, so the sum fits
	topUps := (missing-1)/uint64(p.Amount) + 1
	if topUps <= mostTopUpsInARow {
		return ""
	}
	return fmt.Sprintf("This top-up policy can charge the card %d times in a row to reach its threshold. "+
		"Raise its amount, lower its threshold, or limit the count or the sum of its top-ups.", topUps)
}
