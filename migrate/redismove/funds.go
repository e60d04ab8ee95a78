package redismove

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/migrate/redisbook"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A caller repeats a debit in Redis if Ballast's answer was lost. If Redis refuses it for lack of
// money, the caller delivers nothing, and Redis stores no id. So settling books a debit only if
// Redis could have paid it, both when the operator went back and now.

// settledFunds has, for each account, what the entries that were settled so far tell.
type settledFunds map[string]funds

type funds struct {
	// left is the balance with which Redis began to serve, less the debits since that entry.
	left int64
	// credited is what settling may have added in Redis.
	credited int64
}

// see takes the entries of the next operation, and returns its effects.
func (s settledFunds) see(entries []*ballastv1.Entry) map[string]effect {
	effects := effectsOf(entries)
	for account, e := range effects {
		f, known := s[account]
		if !known {
			f.left = e.posted - e.added
		}
		s[account] = funds{f.left + min(e.added, 0), f.credited + max(e.added, 0)}
	}
	return effects
}

// ownBalances returns the balances in Redis without what settling has credited.
func (s settledFunds) ownBalances(balances map[string]redisbook.Balance) map[string]int64 {
	own := make(map[string]int64, len(balances))
	for account, b := range balances {
		own[account] = b.Units - s[account].credited
	}
	return own
}

// covers takes the entries of the next operation, and reports whether Redis could have paid it.
func (s settledFunds) covers(entries []*ballastv1.Entry, own map[string]int64) bool {
	for account, e := range s.see(entries) {
		if e.added < 0 && (s[account].left < 0 || own[account] < -e.added) {
			return false
		}
	}
	return true
}

// recallFunds reads the entries again that were settled before this session.
func (m *mover) recallFunds(ctx context.Context, state moveState) error {
	m.funds = settledFunds{}
	if state.LeftAt == state.Entry {
		return nil
	}
	return m.readEntries(ctx, &ballastv1.WatchFilter{Ledger: m.Ledger}, &state.LeftAt, func(entries []*ballastv1.Entry) error {
		entries = slices.DeleteFunc(entries, func(e *ballastv1.Entry) bool { return e.GetSequence() > state.Entry })
		for _, operation := range operationsIn(entries) {
			m.funds.see(operation)
		}
		return nil
	})
}
