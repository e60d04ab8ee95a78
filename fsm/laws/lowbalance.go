package laws

import "github.com/ballastdb/ballast/fsm/format"

// This file has law 8 for low-balance thresholds: an account's last entry about crossing its
// threshold is low_balance exactly when the account is below it.

func (j *Judge) followLow(c *change) {
	switch c.entry.Kind {
	case format.EntryLowBalance:
		c.toldLow = true
	case format.EntryBalanceRecovered:
		if !c.toldLow {
			j.report(8, c.account, "a balance recovers that was not low", "has %d available", c.entry.Available)
		}
		c.toldLow = false
	}
}

func (j *Judge) judgeLow(a *account, r *Reading) {
	if a.toldLow != r.Low {
		j.report(8, a, "the entries do not say whether the balance is low", "has %d available, with a threshold of %d", r.Available, r.LowBalance)
	}
}
