package doctor

import (
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
)

// Shares of the range of a ledger's own accounts from which doctor warns. An allowance may take a
// sixteenth in 100 years, so many large ones can still use up the rest.
const (
	ledgerFillingWarning  = 0.1
	ledgerFillingCritical = 0.75
)

// checkLedgers reports the ledger whose own accounts are nearest to the limit of 64 bits. All
// members have the same books, so the first answer is enough.
func checkLedgers(c *diagnosis) {
	for _, m := range c.answering() {
		share := m.Examination.GetFullestLedgerShare()
		if share < ledgerFillingWarning {
			continue
		}
		c.add(conditions.LedgerFilling.New("ledger %s has used %.0f %% of the 64 bits of its own accounts; "+
			"at 100 %% it refuses credits or charges",
			m.Examination.GetFullestLedger(), 100*share).CriticalIf(share >= ledgerFillingCritical))
		return
	}
}

// largestLedgers returns the end of a finding about a member's memory, or "" if the member has
// named no ledgers. Only an examination names them, because tenants can read the status.
func largestLedgers(m *Member) string {
	var sizes []string
	for _, l := range m.Examination.GetLargestLedgers() {
		sizes = append(sizes, fmt.Sprintf("%s (%d)", l.GetLedger(), l.GetAccounts()))
	}
	if sizes == nil {
		return ""
	}
	return "; the ledgers with the most accounts are " + strings.Join(sizes, ", ")
}
