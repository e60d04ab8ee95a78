package catchup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const witness = "witness"

// start starts a cluster with the accounts of a load and of the witness.
func start(ctx context.Context, t *driver.Turn, p driver.Program, shape driver.Shape, accounts int) (*driver.Cluster, error) {
	c, err := t.StartCluster(ctx, p, shape)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(c.Set(ctx, driver.FewIDs()), c.Open(ctx, driver.Accounts{Count: accounts})); err != nil {
		return nil, err
	}
	return c, c.Apply(ctx, client.NewCreateAccount(witness, workload.Ledger, client.Limits{}))
}

// witnessed credits an account again and again during work. It fails if a credit is lost or
// applied twice.
func witnessed(ctx context.Context, c *driver.Cluster, work func() error) error {
	var told int64
	end := driver.Repeat(ctx, 5*time.Millisecond, func(context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, driver.Patience)
		defer cancel()
		told++
		return c.Apply(ctx, client.NewCredit(witness, 1))
	})
	if err := errors.Join(work(), end()); err != nil {
		return err
	}
	account, err := c.Client.Account(ctx, witness)
	if err == nil && account.GetPosted() != told {
		err = fmt.Errorf("a caller was told of %d credits, and %d are in the books", told, account.GetPosted())
	}
	return err
}
