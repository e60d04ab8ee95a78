package importer

import (
	"context"
	"fmt"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// previewBatch has the rows that a dry run previews in one call.
type previewBatch struct {
	rows     []row
	accounts []storedAccount // of each row
	// results has the answer that each row would get by itself. It and err are set before answered
	// is closed.
	results  []*ballastv1.Result
	err      error
	answered chan struct{}
}

// storedAccount is what a dry run has read of an account.
type storedAccount struct {
	exists bool
	posted int64
}

// eachPreviewBatch calls do with the rows that a real run would send, and counts the duplicates.
func (r *run) eachPreviewBatch(ctx context.Context, do func(*previewBatch) error) error {
	stored := map[string]storedAccount{}
	rows := make([]row, 0, batchRows)
	flush := func() error {
		accounts, err := r.storedAccountsOf(ctx, rows, stored)
		if err != nil {
			return err
		}
		batch := &previewBatch{rows: rows, accounts: accounts, answered: make(chan struct{})}
		rows = make([]row, 0, batchRows)
		return do(batch)
	}
	err := r.eachRow(func(next *row) error {
		if r.plan.duplicates.has(next.line) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.report.AlreadyApplied++
			return nil
		}
		rows = append(rows, *next)
		if len(rows) < batchRows {
			return nil
		}
		return flush()
	})
	if err != nil || len(rows) == 0 {
		return err
	}
	return flush()
}

// storedAccountsOf returns the account of each row. It reads only the accounts that stored lacks,
// and adds those that exist.
func (r *run) storedAccountsOf(ctx context.Context, rows []row, stored map[string]storedAccount) ([]storedAccount, error) {
	var unread []row
	for i := range rows {
		if !stored[rows[i].account].exists {
			unread = append(unread, rows[i])
		}
	}
	if len(unread) > 0 {
		found, err := r.accountsOf(ctx, unread)
		if err != nil {
			return nil, err
		}
		for id, a := range found {
			stored[id] = storedAccount{exists: true, posted: a.GetPosted()}
		}
	}
	accounts := make([]storedAccount, len(rows))
	for i := range rows {
		accounts[i] = stored[rows[i].account]
	}
	return accounts, nil
}

// answer gives a batch its results, or an error.
func (r *run) answer(ctx context.Context, batch *previewBatch) {
	defer close(batch.answered)
	ops := make([]*ballastv1.Operation, len(batch.rows))
	for i := range batch.rows {
		ops[i] = r.operation(&batch.rows[i], r.OpeningBalances)
	}
	batch.results, batch.err = r.preview(ctx, batch.rows, ops, func(i int) bool { return batch.accounts[i].exists })
	if batch.err == nil {
		batch.err = r.recogniseRepeats(ctx, batch.rows, batch.results)
	}
}

// preview returns the answer that the operation of each row would get. If the account of a row does
// not exist yet, the operation is previewed in a group that opens the account.
func (r *run) preview(ctx context.Context, rows []row, ops []*ballastv1.Operation, exists func(i int) bool) ([]*ballastv1.Result, error) {
	var all []*ballastv1.Operation
	places := make([]int, len(ops))
	for i, op := range ops {
		if !exists(i) {
			open := r.opening(rows[i].account)
			open.Id, open.Linked = "import-preview:"+client.NewID(), true
			all = append(all, open)
		}
		places[i] = len(all)
		all = append(all, op)
	}
	previews, err := r.previewAll(ctx, all)
	if err != nil {
		return nil, err
	}
	results := make([]*ballastv1.Result, len(ops))
	for i, place := range places {
		results[i] = previews[place]
	}
	return results, nil
}

// previewAll returns the result that each operation or group would get by itself.
func (r *run) previewAll(ctx context.Context, ops []*ballastv1.Operation) ([]*ballastv1.Result, error) {
	var answer *ballastv1.PreviewResponse
	err := r.retry(ctx, func(ctx context.Context) (err error) {
		answer, err = r.store.Preview(ctx, ops...)
		return err
	})
	if err != nil {
		return nil, err
	}
	if n := len(answer.GetResults()); n != len(ops) {
		return nil, fmt.Errorf("the cluster returned %d results for %d operations", n, len(ops))
	}
	return answer.GetResults(), nil
}
