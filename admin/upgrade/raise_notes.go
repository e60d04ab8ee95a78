package upgrade

import (
	"fmt"

	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// RaiseNotes returns what a raise has found for the operator to look at, line by line.
func RaiseNotes(answer *ballastv1.RaiseClusterVersionResponse) (lines []string) {
	add := func(heading string, accounts *ballastv1.AccountNames) {
		if accounts.GetCount() == 0 {
			return
		}
		lines = append(lines, heading)
		for _, id := range accounts.GetIds() {
			lines = append(lines, "  "+id)
		}
		if more := accounts.GetCount() - uint64(len(accounts.GetIds())); more > 0 {
			lines = append(lines, fmt.Sprintf("  and %d more", more))
		}
	}
	add("These accounts have a debt limit of their own, which writes off the costs beyond it. Imports before 0.14.0 gave one to each "+
		"debtor. To remove a limit: ballast account set ACCOUNT --no-debt-limit", answer.GetOwnDebtLimits())
	add(fmt.Sprintf("The top-up policies of these accounts had no limit, and now allow %d top-ups in %.0f hours. To allow more: "+
		"ballast topup policy ACCOUNT --count N/TIME", limits.DefaultTopUpCount, limits.DefaultTopUpWindow.Hours()), answer.GetLimitedTopUps())
	return lines
}
