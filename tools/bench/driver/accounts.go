package driver

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Plenty is an amount that no benchmark uses up.
const Plenty = 1 << 40

// Accounts are the accounts of a load.
type Accounts struct {
	Count int
	// Stripe gives them random ids, such as cus_NffrFeUfNV2Hib, which compress badly. Otherwise
	// their ids count up.
	Stripe bool
}

// Flags lets the user choose the accounts. Count is the default.
func (a *Accounts) Flags(cmd *cobra.Command) {
	cmd.Flags().IntVar(&a.Count, "accounts", a.Count, "accounts in the state")
	cmd.Flags().BoolVar(&a.Stripe, "stripe-ids", false, "use random ids like Stripe's, which compress badly")
}

// Check returns an error if there are too few or too many.
func (a Accounts) Check() error {
	if a.Count < 100 || a.Count > 10_000_000 {
		return fmt.Errorf("--accounts is %d: want 100 to 10000000", a.Count)
	}
	return nil
}

// String describes them for the title of a table.
func (a Accounts) String() string {
	if a.Stripe {
		return Number(float64(a.Count)) + " accounts, ids like Stripe's"
	}
	return Number(float64(a.Count)) + " accounts"
}

// ID returns the id of an account by its number.
func (a Accounts) ID(i int) string {
	if a.Stripe {
		return StripeID("cus_", 14, i)
	}
	return workload.AccountID(i)
}

// StripeID returns a prefix with random letters and digits, the same ones for the same i.
func StripeID(prefix string, length, i int) string {
	const alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	random := rand.NewPCG(uint64(length), uint64(i))
	id := []byte(prefix)
	for range length {
		id = append(id, alphabet[random.Uint64()%uint64(len(alphabet))])
	}
	return string(id)
}

// Credits returns a target that gives the credits of a workload these accounts' ids.
func (a Accounts) Credits(target workload.Target) workload.Target {
	if !a.Stripe {
		return target
	}
	return TargetFunc(func(ctx context.Context, ops []*ballastv1.Operation) (int, error) {
		for _, op := range ops {
			i, err := strconv.Atoi(op.GetCredit().Account[1:])
			if err != nil {
				return 0, err
			}
			op.GetCredit().Account = a.ID(i)
		}
		return target.Submit(ctx, ops)
	})
}

// Open makes the ledger of workloads and the accounts, with a floor that no debit reaches.
func (c *Cluster) Open(ctx context.Context, a Accounts) error {
	if err := workload.Prepare(ctx, c.Client, 0); err != nil {
		return err
	}
	limits := client.Limits{Floor: new(int64(-Plenty))}
	return c.Bulk(ctx, a.Count, func(i int) []*ballastv1.Operation {
		return []*ballastv1.Operation{client.NewCreateAccount(a.ID(i), workload.Ledger, limits)}
	})
}

// Bulk applies the operations of n steps as fast as it can. Those of one step stay in order. It
// calls step from the caller's goroutine.
func (c *Cluster) Bulk(ctx context.Context, n int, step func(i int) []*ballastv1.Operation) error {
	const inCall, calls = 4000, 4
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(calls)
	for i := 0; i < n && running.Err() == nil; {
		var ops []*ballastv1.Operation
		for ; i < n && len(ops) < inCall; i++ {
			ops = append(ops, step(i)...)
		}
		group.Go(func() error {
			ctx, cancel := context.WithTimeout(running, Patience)
			defer cancel()
			return c.Apply(ctx, ops...)
		})
	}
	return cmp.Or(group.Wait(), ctx.Err())
}

// Apply submits operations in one call, and fails if one of them is refused.
func (c *Cluster) Apply(ctx context.Context, ops ...*ballastv1.Operation) error {
	results, err := c.Client.Submit(ctx, ops...)
	for i := 0; err == nil && i < len(results); i++ {
		err = client.AsRefusal(ops[i], results[i])
	}
	return err
}

// Target returns the cluster as the target of a load.
func (c *Cluster) Target() workload.Target { return workload.NewClientTarget(c.Client) }
