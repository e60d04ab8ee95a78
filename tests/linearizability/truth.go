package linearizability

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/linearizability/history"
)

// askTruth reads the store's final state after a round: the accounts of its ledgers, their entries,
// and the ids whose outcome the calls do not show. No call may be in flight.
func askTruth(ctx context.Context, c *client.Client, ledger string, recorder *history.Recorder) (*history.Truth, error) {
	truth := &history.Truth{Time: recorder.Now(), Ledger: ledger, Operations: map[string]*ballastv1.GetOperationResponse{}}
	if err := askAccounts(ctx, c, truth); err != nil {
		return nil, fmt.Errorf("read the accounts of %s: %w", ledger, err)
	}
	if err := askEntries(ctx, c, truth); err != nil {
		return nil, err
	}
	return truth, askOperations(ctx, c, truth, history.NeedsOperation(recorder.Calls()))
}

// askAccounts reads all accounts at one index, because holds and grants go on expiring.
func askAccounts(ctx context.Context, c *client.Client, truth *history.Truth) error {
	ledgers, err := c.Ledgers(ctx)
	if err != nil {
		return err
	}
	var ids []string
	for _, l := range ledgers {
		if name, _, _ := strings.Cut(l.GetName(), "."); name != truth.Ledger { // see cell.ledgerName
			continue
		}
		for account, err := range c.ListAccounts(ctx, client.Filter{Ledger: l.GetName(), System: true}) {
			if err != nil {
				return err
			}
			ids = append(ids, account.GetId())
		}
	}
	answer, err := c.Accounts(ctx, ids)
	truth.Accounts, truth.LogTime = answer.GetAccounts(), answer.GetState().GetLogTime()
	truth.Ahead = time.Until(time.Unix(0, truth.LogTime))
	return err
}

func askEntries(ctx context.Context, c *client.Client, truth *history.Truth) error {
	bySequence := map[uint64]*ballastv1.Entry{}
	for _, account := range truth.Accounts {
		for entry, err := range c.Statement(ctx, account.GetId(), account.GetLastSequence()+1) {
			if err != nil {
				return fmt.Errorf("statement of %s: %w", account.GetId(), err)
			}
			bySequence[entry.GetSequence()] = entry // a transfer is in two statements
		}
	}
	for _, entry := range bySequence {
		truth.Entries = append(truth.Entries, entry)
	}
	slices.SortFunc(truth.Entries, func(a, b *ballastv1.Entry) int { return cmp.Compare(a.GetSequence(), b.GetSequence()) })
	return nil
}

func askOperations(ctx context.Context, c *client.Client, truth *history.Truth, ids []string) error {
	const atOnce = 16
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	for _, id := range ids {
		group.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
			defer cancel()
			answer, err := c.Operation(ctx, id)
			if err != nil {
				return fmt.Errorf("what became of %s: %w", id, err)
			}
			mu.Lock()
			defer mu.Unlock()
			truth.Operations[id] = answer
			return nil
		})
	}
	return group.Wait()
}
