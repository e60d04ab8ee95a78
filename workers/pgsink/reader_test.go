package pgsink

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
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
			r.adapt(perSecond, time.Second, c.Timeout)
			sizes = append(sizes, (<-r.ready).entries)
		}
		if want := []int{smallBatch, 8000, c.Batch, smallBatch}; !slices.Equal(sizes, want) {
			t.Errorf("the transactions have %v entries, want %v", sizes, want)
		}
	})
}

// The sleep in the trigger keeps the server below smallBatch entries in a sixth of its timeout.
func TestTransactionsRespectTheStatementTimeoutOfTheServer(t *testing.T) {
	connect := pgtest.Start(t).Connect("postgres")
	pgtest.Do(t, connect, DDL("ballast"), "ALTER DATABASE postgres SET statement_timeout = '3s'",
		"CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(count(*) / 1e4) FROM added; RETURN NULL; END'",
		"CREATE TRIGGER slow AFTER INSERT ON ballast.entries REFERENCING NEW TABLE AS added EXECUTE FUNCTION slow()")
	c := Config{Connect: connect, Schema: "ballast", ClusterID: cluster, Once: true}
	var before, largest uint64
	c.Progress = func(at, _ uint64) { before, largest = at, max(largest, at-before) }
	testcheck.Must(t, Run(t.Context(), usageFeed{accounts: 10, debits: 4 * smallBatch}, c))
	if largest > smallBatch {
		t.Errorf("a transaction has %d entries, want at most %d", largest, smallBatch)
	}
}

// endlessFeed has entries with the longest ids, each about another account. The function completes
// them.
type endlessFeed func(e *ballastv1.Entry)

func (f endlessFeed) Watch(context.Context, client.Position) iter.Seq2[*ballastv1.WatchResponse, error] {
	return func(yield func(*ballastv1.WatchResponse, error) bool) {
		for at := uint64(0); ; {
			part := &ballastv1.WatchResponse{Sequence: at + 100, NewestSequence: 1 << 40}
			for ; at < part.GetSequence(); at++ {
				e := &ballastv1.Entry{Sequence: at + 1, OperationId: fmt.Sprintf("%255d", at), CreditAccount: fmt.Sprintf("%64d", at)}
				f(e)
				part.Entries = append(part.Entries, e)
			}
			if !yield(part, nil) {
				return
			}
		}
	}
}

func TestAPanicOfTheReaderEndsTheSink(t *testing.T) {
	connect := pgtest.Start(t).Connect("postgres")
	pgtest.Do(t, connect, DDL("ballast"))
	feed := endlessFeed(func(*ballastv1.Entry) { panic("bug") })
	if err := Run(t.Context(), feed, Config{Connect: connect, Schema: "ballast", ClusterID: cluster}); !panics.Is(err) {
		t.Errorf("the sink ended with %v", err)
	}
}

func liveBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// A sink has two deliveries at a time, and as much garbage.
func TestADeliveryTakesASmallPartOfTheMemory(t *testing.T) {
	for name, feed := range map[string]endlessFeed{
		"references": func(e *ballastv1.Entry) {
			e.Kind, e.CreditAccount, e.Reference = ballastv1.EntryKind_ENTRY_KIND_CREDIT, "ann", e.GetOperationId()
		},
		"accounts": func(e *ballastv1.Entry) {
			e.Kind, e.Limits = ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED, &ballastv1.LimitsAfter{}
		},
		"holds": func(e *ballastv1.Entry) {
			e.Kind, e.Hold = ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED, &ballastv1.HoldChange{Id: e.GetOperationId()}
		},
		"grants": func(e *ballastv1.Entry) {
			e.Kind = ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED
			e.Grant = &ballastv1.GrantChange{Id: e.GetOperationId(), FirstSequence: e.GetSequence(), Allowance: new("plan")}
		},
		"allowances": func(e *ballastv1.Entry) {
			e.Kind, e.Allowance = ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_SET, &ballastv1.SetAllowance{Every: "month"}
		},
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, feed.checkMemory) })
	}
}

func (f endlessFeed) checkMemory(t *testing.T) {
	c := Config{Memory: 128 << 20}.withDefaults()
	r, before := newReader(&c, f), liveBytes()
	r.limit.Store(DefaultBatch)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() { _ = r.run(ctx, client.Position{}) }() // it ends with ctx
	synctest.Wait()
	if taken := liveBytes() - before; taken > int64(c.Memory/6) {
		t.Errorf("%d entries take %d MB", (<-r.ready).entries, taken>>20)
	}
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
