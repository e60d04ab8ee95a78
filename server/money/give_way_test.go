package money_test

import (
	"context"
	"maps"
	"testing"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/pace"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func slicesOfLongReads() uint64 { return maps.Collect(pace.SlicesBegun())["long_read"] }

// repeatingStore reads each statement again and again, until the read has been cut into slices.
type repeatingStore struct{ money.Store }

func (s repeatingStore) Statement(ctx context.Context, q fsm.StatementQuery) (st fsm.Statement, err error) {
	for want := slicesOfLongReads() + 3; err == nil && slicesOfLongReads() < want; {
		st, err = s.Store.Statement(ctx, q)
	}
	return st, err
}

// These tests are not parallel, because the slices of all tests count for the whole process.
func TestALongStatementGivesWay(t *testing.T) {
	m := servertest.New(t, func(cfg *money.Config) { cfg.Store = repeatingStore{cfg.Store} })
	m.Open(t, "ann")
	page, err := m.Money.GetStatement(fakes.Context(t), &ballastv1.GetStatementRequest{Account: "ann"})
	if err != nil || len(page.GetEntries()) != 1 {
		t.Errorf("%v, %v", page, err)
	}
}

func TestALongExportGivesWay(t *testing.T) {
	_, books := stocked(t, 3, func(cfg *money.BooksConfig) {
		cfg.Pace = func(context.Context, int) error { // each piece takes a whole slice
			work := pace.StartRead()
			defer work.Stop()
			for !work.Due() {
			}
			return nil
		}
	})
	before := slicesOfLongReads()
	if got := exportEntries(t, books, &ballastv1.ExportEntriesRequest{}); got.err != nil || slicesOfLongReads() == before {
		t.Errorf("the export had %d slices: %v", slicesOfLongReads()-before, got.err)
	}
}
