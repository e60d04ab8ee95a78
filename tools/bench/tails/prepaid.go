package tails

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// openPrepaid makes the accounts of a workload as keys. Each belongs to a customer of its own,
// whose only money is a grant.
func openPrepaid(ctx context.Context, c *driver.Cluster, keys driver.Accounts) error {
	if err := c.Open(ctx, driver.Accounts{}); err != nil {
		return err
	}
	terms := client.GrantTerms{Expires: client.Expiry{In: 30 * 24 * time.Hour}}
	return c.Bulk(ctx, keys.Count, func(i int) []*ballastv1.Operation {
		customer := "c" + keys.ID(i)
		return []*ballastv1.Operation{
			client.NewCreateAccount(customer, workload.Ledger, client.Limits{}),
			client.NewCreateGrant(customer, driver.Plenty, terms), client.NewCreateChildAccount(keys.ID(i), customer),
		}
	})
}

// prepaidTarget replaces the credits of a call. One half holds money through their accounts, and
// the other half captures holds of earlier calls.
type prepaidTarget struct {
	workload.Target

	mu   sync.Mutex
	open []string // ids of holds, the oldest first
}

// Submit sends as many operations as there are credits.
func (t *prepaidTarget) Submit(ctx context.Context, credits []*ballastv1.Operation) (refused int, err error) {
	ops := make([]*ballastv1.Operation, 0, len(credits))
	for _, hold := range t.take(len(credits) / 2) {
		ops = append(ops, client.NewCaptureHold(hold, client.Capture{Amount: 7}))
	}
	var holds []string
	for _, credit := range credits[len(ops):] {
		id := client.NewID()
		holds = append(holds, id)
		ops = append(ops, client.NewHold(credit.GetCredit().GetAccount(), 10, client.HoldTerms{Timeout: time.Hour}, client.WithID(id)))
	}
	if refused, err = t.Target.Submit(ctx, ops); err != nil {
		return refused, fmt.Errorf("hold and capture: %w", err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open = append(t.open, holds...)
	return refused, nil
}

// take removes up to n open holds.
func (t *prepaidTarget) take(n int) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	taken := slices.Clone(t.open[:min(n, len(t.open))])
	t.open = t.open[len(taken):]
	return taken
}
