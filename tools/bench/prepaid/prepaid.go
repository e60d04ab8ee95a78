// Package prepaid measures grants, allowances and budgets on three real members: what they cost
// beside plain accounts, and what callers notice when very many allowances renew at once. It also
// measures reports and usage.
package prepaid

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	ledger  = "usd"
	callers = 256
	// plenty is an amount that no measurement uses up.
	plenty = 1 << 40
)

// Cluster is a running cluster with one ledger.
type Cluster struct {
	members *testcluster.Cluster
	client  *client.Client
	out     io.Writer
}

// Start starts a cluster below dir. Measurements print to out. The caller must close it.
func Start(ctx context.Context, dir string, options testcluster.Options, out io.Writer) (_ *Cluster, err error) {
	c := &Cluster{out: out}
	options.Dir, options.Config = filepath.Join(dir, "cluster"), map[string]string{"log_level": "info"}
	options.Env = childproc.Share(options.Members)
	c.members, err = testcluster.New(ctx, options)
	if err != nil {
		return nil, err
	}
	if err = c.members.StartAll(); err == nil {
		err = c.members.Form(ctx)
	}
	if err == nil {
		c.client, err = client.New(c.members.Endpoints(), client.WithTimeout(10*time.Minute)) // a busy machine is no failure
	}
	if err == nil {
		_, err = c.client.CreateLedger(ctx, ledger, "USD", 2)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Close stops the cluster.
func (c *Cluster) Close() (err error) {
	if c.client != nil {
		err = c.client.Close()
	}
	return errors.Join(err, c.members.Close())
}

func (c *Cluster) printf(format string, args ...any) { fmt.Fprintf(c.out, format+"\n", args...) }

// load submits the operations of n accounts in bulk, and fails if one of them is refused.
func (c *Cluster) load(ctx context.Context, n int, operations func(i int) []*ballastv1.Operation) error {
	const accountsInCall, calls = 500, 8
	var next atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for range calls {
		group.Go(func() error {
			for from := 0; from < n; {
				var ops []*ballastv1.Operation
				from = int(next.Add(accountsInCall)) - accountsInCall
				for i := from; i < min(n, from+accountsInCall); i++ {
					ops = append(ops, operations(i)...)
				}
				if err := c.submit(ctx, ops); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

func (c *Cluster) submit(ctx context.Context, ops []*ballastv1.Operation) error {
	if len(ops) == 0 {
		return nil
	}
	results, err := c.client.Submit(ctx, ops...)
	for i, r := range results {
		if r.GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED {
			return fmt.Errorf("%v was refused: %v", ops[i], r)
		}
	}
	return err
}

// names returns the ids of n accounts.
func names(prefix string, n int) []string {
	ids := make([]string, n)
	for i := range ids {
		ids[i] = fmt.Sprintf("%s-%d", prefix, i)
	}
	return ids
}
