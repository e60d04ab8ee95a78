package workload

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Target is what a workload runs against. Many goroutines use it.
type Target interface {
	// Submit does the operations of one call. All are answered when it returns. refused is how many
	// were refused.
	Submit(ctx context.Context, ops []*ballastv1.Operation) (refused int, err error)
}

// Reader is a Target that can also read. Many goroutines use it.
type Reader interface {
	// Read reads existing accounts in one call.
	Read(ctx context.Context, accounts []string, stale bool) error
}

// clientTarget is a cluster.
type clientTarget struct{ c *client.Client }

// NewClientTarget measures a cluster through the client library, as its callers see it.
func NewClientTarget(c *client.Client) Target { return clientTarget{c} }

// Submit counts results other than APPLIED as refused.
func (t clientTarget) Submit(ctx context.Context, ops []*ballastv1.Operation) (refused int, err error) {
	results, err := t.c.Submit(ctx, ops...)
	for _, r := range results {
		if !opinfo.Applied(r) {
			refused++
		}
	}
	return refused, err
}

// Read reads all accounts at one log index.
func (t clientTarget) Read(ctx context.Context, accounts []string, stale bool) error {
	var options []client.ReadOption
	if stale {
		options = append(options, client.Stale())
	}
	answer, err := t.c.Accounts(ctx, accounts, options...)
	if err != nil {
		return err
	}
	return allFound(answer, len(accounts))
}

func allFound(answer *ballastv1.GetAccountsResponse, want int) error {
	if found := len(answer.GetAccounts()); found != want {
		return fmt.Errorf("only %d of %d accounts were found: were the workload's accounts created first?", found, want)
	}
	return nil
}

// Ledger is the ledger of the accounts of workloads.
const Ledger = "bench"

const (
	// prepareBatch is the most operations that one call may have. prepareCalls is how many calls
	// run at a time. Together they keep a cluster busy with full proposals.
	prepareBatch = 4000
	prepareCalls = 4
	// prepareTimeout limits each call. It is long enough for an election or two, because
	// preparation is not measured.
	prepareTimeout = time.Minute
	// overdraft is the overdraft of every account, so that debits are not refused. So accounts need
	// no first credit, whose operation id would take space in the state.
	overdraft = int64(1) << 40
)

// Prepare makes the ledger and the accounts of a workload if they do not exist. It may be repeated,
// even with another number of accounts.
func Prepare(ctx context.Context, c *client.Client, accounts int) error {
	ledger := client.NewCreateLedger(Ledger, "USD", 6)
	results, err := c.Submit(ctx, ledger)
	if err != nil {
		return fmt.Errorf("cannot create the ledger of the workload: %w", err)
	}
	if code := results[0].GetCode(); code != ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS {
		if err := client.AsRefusal(ledger, results[0]); err != nil {
			return fmt.Errorf("cannot create the ledger of the workload: %w", err)
		}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var wg sync.WaitGroup
	for range prepareCalls {
		wg.Go(func() {
			for ctx.Err() == nil {
				first := int(next.Add(1)-1) * prepareBatch
				if first >= accounts {
					return
				}
				if err := prepareAccounts(ctx, c, first, min(first+prepareBatch, accounts)); err != nil {
					cancel(fmt.Errorf("cannot create the accounts of the workload: %w", err))
				}
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

// prepareAccounts opens the accounts from first to end-1. Existing ones stay as they are.
func prepareAccounts(ctx context.Context, c *client.Client, first, end int) error {
	floor := -overdraft
	var ops []*ballastv1.Operation
	for i := first; i < end; i++ {
		ops = append(ops, client.NewCreateAccount(AccountID(i), Ledger, client.Limits{Floor: &floor}))
	}
	ctx, cancel := context.WithTimeout(ctx, prepareTimeout)
	defer cancel()
	results, err := c.Submit(ctx, ops...)
	if err != nil {
		return err
	}
	for i, r := range results {
		if r.GetCode() == ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS {
			continue
		}
		if err := client.AsRefusal(ops[i], r); err != nil {
			return err
		}
	}
	return nil
}

// isFatal reports whether every other call would get the same error.
func isFatal(err error) bool {
	return errors.Is(err, client.ErrInvalid) || errors.Is(err, client.ErrClosed)
}
