package redismove

import (
	"context"
	"slices"

	"github.com/ballastdb/ballast/migrate/redisbook"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A caller repeats a debit in Redis if Ballast's answer was lost. If Redis refuses it for lack of
// money, the caller delivers nothing, and Redis stores no id. Redis keeps no lowest balance either,
// and a balance that was spent and refilled can end anywhere. So settling books a debit only if
// Redis could have paid it when the operator went back, and if the balance is still the same. That
// misses a refusal if a refill has restored exactly that balance.

// settledFunds has, for each account, what the entries that were settled so far tell.
type settledFunds map[string]funds

type funds struct {
	// start is the balance with which Redis began to serve.
	start int64
	// debited and credited are what settling may have taken and added in Redis.
	debited, credited int64
}

// ownBalance is the range of a balance in Redis without what settling has booked.
type ownBalance struct{ least, most int64 }

// see takes the entries of the next operation, and returns its effects.
func (s settledFunds) see(entries []*ballastv1.Entry) map[string]effect {
	effects := effectsOf(entries)
	for account, e := range effects {
		f, known := s[account]
		if !known {
			f.start = e.posted - e.added
		}
		s[account] = funds{f.start, f.debited - min(e.added, 0), f.credited + max(e.added, 0)}
	}
	return effects
}

// ownBalances returns the balances in Redis without what settling has booked.
func (s settledFunds) ownBalances(balances map[string]redisbook.Balance) map[string]ownBalance {
	own := make(map[string]ownBalance, len(balances))
	for account, b := range balances {
		own[account] = ownBalance{b.Units - s[account].credited, b.Units - s[account].credited + s[account].debited}
	}
	return own
}

// doubt takes the entries of the next operation, and says why Redis may have refused a repeat of
// it. It returns "" if Redis could have paid it all the time.
func (s settledFunds) doubt(entries []*ballastv1.Entry, own map[string]ownBalance) (reason string) {
	for account, e := range s.see(entries) {
		switch f, now := s[account], own[account]; {
		case e.added >= 0:
		case f.start < f.debited, now.least < -e.added:
			return reasonFunds
		case now.most != f.start:
			reason = reasonChanged
		}
	}
	return reason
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
