package importer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// watchedStore counts reads, and lets a test delay or fail previews.
type watchedStore struct {
	*fakeStore
	beforePreview        func(ctx context.Context, first *ballastv1.Operation) error
	unreadable           string // an account that cannot be read alone
	statements, accounts atomic.Int64
}

func (s *watchedStore) Preview(ctx context.Context, ops ...*ballastv1.Operation) (*ballastv1.PreviewResponse, error) {
	if s.beforePreview != nil {
		if err := s.beforePreview(ctx, ops[0]); err != nil {
			return nil, err
		}
	}
	return s.fakeStore.Preview(ctx, ops...)
}

func (s *watchedStore) Statement(ctx context.Context, account string, before uint64) ([]*ballastv1.Entry, uint64, error) {
	s.statements.Add(1)
	return s.fakeStore.Statement(ctx, account, before)
}

func (s *watchedStore) Accounts(ctx context.Context, ids []string) ([]*ballastv1.Account, int64, error) {
	s.accounts.Add(int64(len(ids)))
	if len(ids) == 1 && ids[0] == s.unreadable {
		return nil, 0, errors.ErrUnsupported
	}
	return s.fakeStore.Accounts(ctx, ids)
}

// creditsOfOne returns a file without times. Each row adds 1.00 to an account and expects the sum.
func creditsOfOne(rows int) string {
	var file strings.Builder
	file.WriteString(header)
	for n := 1; n <= rows; n++ {
		fmt.Fprintf(&file, "r%d,ann,,credit,1.00,%[1]d.00\n", n)
	}
	return file.String()
}

// dryRunAfterImport imports the first two rows of creditsOfOne, and makes a dry run of all rows.
func dryRunAfterImport(t *testing.T, store *watchedStore, rows int) (summary *Summary) {
	t.Helper()
	store.fakeStore = newFakeStore()
	if _, err := Run(t.Context(), store.fakeStore, optionsFor(writeFile(t, creditsOfOne(2)))); err != nil {
		t.Fatal(err)
	}
	options := optionsFor(writeFile(t, creditsOfOne(rows)))
	options.DryRun, options.OnSummary = true, func(s *Summary) { summary = s }
	if _, err := Run(t.Context(), store, options); err != nil {
		t.Fatal(err)
	}
	return summary
}

func TestADryRunAddsUpBatchesInTheOrderOfTheirRows(t *testing.T) {
	const rows = 3*batchRows + 1
	lastAsked := make(chan struct{})
	store := &watchedStore{beforePreview: func(ctx context.Context, first *ballastv1.Operation) error {
		switch first.GetId() {
		case fmt.Sprint("r", rows):
			close(lastAsked)
		case "r1":
			select {
			case <-lastAsked:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return nil
	}}
	if f := dryRunAfterImport(t, store, rows).Forecast; f.Applied != rows-2 || f.AlreadyApplied != 2 || f.Differing != 0 {
		t.Errorf("%d applied, %d already applied, %d differing", f.Applied, f.AlreadyApplied, f.Differing)
	}
}

func TestADryRunWithoutTimesReadsNoStatementAndEachAccountTwice(t *testing.T) {
	store := &watchedStore{}
	summary := dryRunAfterImport(t, store, 4*batchRows)
	if summary.AppliedBefore != 2 || store.statements.Load() != 0 || store.accounts.Load() != 2 {
		t.Errorf("%d applied before; read %d statements and %d accounts", summary.AppliedBefore, store.statements.Load(), store.accounts.Load())
	}
}

func TestADryRunWithoutPreviewsFindsEarlierRowsInStatements(t *testing.T) {
	store := &watchedStore{beforePreview: func(context.Context, *ballastv1.Operation) error { return errors.ErrUnsupported }}
	if summary := dryRunAfterImport(t, store, 2*previewsAhead*batchRows); summary.Forecast != nil || summary.AppliedBefore != 2 {
		t.Errorf("forecast %v, %d applied before", summary.Forecast, summary.AppliedBefore)
	}
}

// The summary must not depend on which answer arrives first.
func TestADryRunRecordsTheBatchesBeforeOneThatFails(t *testing.T) {
	t.Run("its preview", func(t *testing.T) { failSecondBatch(t, "") })
	t.Run("its accounts", func(t *testing.T) { failSecondBatch(t, "bob") })
}

func failSecondBatch(t *testing.T, unreadable string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		store := &watchedStore{fakeStore: newFakeStore(), unreadable: unreadable}
		store.beforePreview = func(ctx context.Context, first *ballastv1.Operation) error {
			if first.GetId() == fmt.Sprint("r", batchRows) {
				return errors.ErrUnsupported
			}
			return wait.For(ctx, time.Millisecond)
		}
		if _, err := Run(t.Context(), store.fakeStore, optionsFor(writeFile(t, header+"r0,ann,,credit,0.01,\n"))); err != nil {
			t.Fatal(err)
		}
		conflicting := header + "r0,ann,,credit,0.02,\n"
		options := optionsFor(writeFile(t, conflicting+strings.TrimPrefix(creditsOfOne(batchRows), header)+"last,bob,,credit,0.01,\n"))
		var summary *Summary
		options.DryRun, options.OnSummary = true, func(s *Summary) { summary = s }
		if _, err := Run(t.Context(), store, options); err != nil {
			t.Fatal(err)
		}
		if summary.Forecast != nil || summary.New == nil {
			t.Errorf("forecast %v, new %v; want no forecast, and sums without the refused row", summary.Forecast, summary.New)
		}
	})
}
