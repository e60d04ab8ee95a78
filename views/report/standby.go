package report

import (
	"context"
	"slices"
	"strings"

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
	return []string{StandbyWarning([]string{ledger})}, nil
}

// StandbyWarning says that some ledgers are on standby. It is empty if there are none.
func StandbyWarning(ledgers []string) string {
	const reason = " figures from there: plans renew here too, so these may show sales that never happened."
	switch names := strings.Join(ledgers, ", "); len(ledgers) {
	case 0:
		return ""
	case 1:
		return "Ledger " + names + " is on standby here, so another cluster or system has its money. Take its" + reason
	default:
		return "The ledgers " + names + " are on standby here, so another cluster or system has their money. Take their" + reason
	}
}
