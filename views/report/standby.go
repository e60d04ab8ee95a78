package report

import (
	"context"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// IsFenced reports whether a standby account stops its ledger's money. In the rehearsal of a move
// from Redis it is frozen too, but money moves.
func IsFenced(standby *ballastv1.Account) bool {
	return standby.GetFrozen() && standby.GetFrozenCredits()
}

// LedgersOnStandby reports which of the ledgers are on standby.
func LedgersOnStandby(ctx context.Context, c *client.Client, ledgers []string, options ...client.ReadOption) (map[string]bool, error) {
	const accountsPerRead = 1000
	var ids []string
	for _, name := range ledgers {
		ids = append(ids, limits.StandbyAccount(name))
	}
	onStandby := map[string]bool{}
	for some := range slices.Chunk(ids, accountsPerRead) {
		answer, err := c.Accounts(ctx, some, options...)
		if err != nil {
			return nil, err
		}
		for _, account := range answer.GetAccounts() {
			onStandby[account.GetLedger()] = IsFenced(account)
		}
	}
	return onStandby, nil
}

// StandbyWarnings keep the figures of a ledger that was left behind out of the books.
func StandbyWarnings(ctx context.Context, c *client.Client, ledger string, options ...client.ReadOption) ([]string, error) {
	onStandby, err := LedgersOnStandby(ctx, c, []string{ledger}, options...)
	if !onStandby[ledger] {
		return nil, err
	}
	return []string{fmt.Sprintf("Ledger %s is on standby here, so another cluster or system has its money. "+
		"Take its figures from there: plans renew here too, so these may show sales that never happened.", ledger)}, nil
}
