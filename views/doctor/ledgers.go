package doctor

import "github.com/ballastdb/ballast/internal/conditions"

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
