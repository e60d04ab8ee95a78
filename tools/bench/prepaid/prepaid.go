// Package prepaid measures what grants, allowances and budgets cost beside plain accounts, holds
// with their charges, and the reports of a month.
package prepaid

import (
	"context"
	"fmt"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const (
	ledger = "usd"
	plenty = driver.Plenty
)

// cluster is a running cluster with one ledger.
type cluster struct{ *driver.Cluster }

func start(ctx context.Context, r *driver.Run, p driver.Program, shape driver.Shape) (*cluster, error) {
	c, err := r.StartCluster(ctx, p, shape)
	if err != nil {
		return nil, err
	}
	return &cluster{c}, c.Apply(ctx, client.NewCreateLedger(ledger, "USD", 2))
}

// names returns the ids of n accounts.
func names(prefix string, n int) []string {
	ids := make([]string, n)
	for i := range ids {
		ids[i] = fmt.Sprintf("%s-%d", prefix, i)
	}
	return ids
}
