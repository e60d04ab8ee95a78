package dropped

import (
	"context"
	"maps"
	"slices"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/internal/limits"
)

// The money of a ledger on standby is in another system. After a split, that cluster makes the same
// ids for top-ups, so the processor's answers would be about its payments.

// readStandby notes which ledgers are on standby. The entries that follow keep that up to date.
func (l *live) readStandby(ctx context.Context) error {
	const accountsPerRead = 1000
	ledgers, err := l.client.Ledgers(ctx)
	if err != nil {
		return err
	}
	for some := range slices.Chunk(ledgers, accountsPerRead) {
		var ids []string
		for _, ledger := range some {
			ids = append(ids, limits.StandbyAccount(ledger.GetName()))
		}
		found, err := l.client.Accounts(ctx, ids)
		if err != nil {
			return err
		}
		for _, account := range found.GetAccounts() {
			l.standby[account.GetLedger()] = account.GetFrozen()
		}
	}
	return nil
}

// Cards returns the accounts whose top-ups Apply looks up.
func (l *Loss) Cards() []oldhistory.Card {
	return slices.DeleteFunc(slices.Clone(l.Old.Cards), func(card oldhistory.Card) bool { return l.live.standby[card.Ledger] })
}

// OnStandby returns the ledgers on standby that have dropped entries or top-up policies.
func (l *Loss) OnStandby() []string {
	concerned := map[string]bool{}
	for _, card := range l.Old.Cards {
		concerned[card.Ledger] = true
	}
	for _, item := range l.Items {
		concerned[item.Entry.GetLedger()] = true
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(concerned)), func(ledger string) bool { return !l.live.standby[ledger] })
}

// leaveStandby keeps an operator from being asked to book an item of a ledger on standby.
func (l *Loss) leaveStandby(item *Item) {
	if l.live.standby[item.Entry.GetLedger()] && (item.Status.NeedsOperator() || item.Status == Missing) {
		item.set(Standby, "")
	}
}
