package pgsink

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/client"
)

func TestTransactionsGrowAsFarAsTheDatabaseIsFastEnough(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Config{Batch: 20_000, Timeout: 6 * time.Second}
		r := newReader(&c, usageFeed{accounts: 10, debits: 1_000_000})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = r.run(ctx, client.Position{}) }() // it ends with ctx

		var sizes []int
		for _, perSecond := range []int{8000, 1_000_000, 100, 100} {
			synctest.Wait()
			r.adapt(perSecond, time.Second)
			sizes = append(sizes, (<-r.ready).entries)
		}
		if want := []int{smallBatch, 8000, c.Batch, smallBatch}; !slices.Equal(sizes, want) {
			t.Errorf("the transactions have %v entries, want %v", sizes, want)
		}
	})
}

// After a restore, the tables may have the only copy of the last entries.
func TestEntriesAreDeliveredAlthoughTheFeedFailsAfterThem(t *testing.T) {
	b := newBook(1).grow(500)
	b.breaks = 2 // after one part
	r := newReader(new(Config{}.withDefaults()), b)
	if _, refused := errors.AsType[feedError](r.run(t.Context(), client.Position{})); !refused {
		t.Error("the feed's error was not returned")
	}
	if v := <-r.ready; v == nil || v.entries == 0 || uint64(v.entries) != v.batch.to.Sequence {
		t.Errorf("the delivery is %+v, want all entries before the error", v)
	}
}
