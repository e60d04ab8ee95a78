package pgsink

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"iter"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/postgres"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// The tests' own servers do not sync and have little memory, so their rates would mean nothing.
var (
	benchConnect  = flag.String("connect", "", "connection string of the database for BenchmarkBesideCopy")
	benchAccounts = flag.Uint64("accounts", 50_000, "number of accounts in BenchmarkBesideCopy")
	benchDebits   = flag.Uint64("debits", 1_000_000, "number of debits in BenchmarkBesideCopy")
)

// BenchmarkBesideCopy fills new tables. Then it copies the rows of entries into another logged
// table with the same indexes, and reports the sink's share of that rate.
func BenchmarkBesideCopy(b *testing.B) {
	if *benchConnect == "" {
		b.Skip("name a database with -connect")
	}
	ctx := b.Context()
	conn, err := postgres.Connect(ctx, *benchConnect)
	testcheck.Must(b, err)
	defer func() { _ = conn.Close(ctx) }()
	c := Config{Connect: *benchConnect, Schema: "ballast_benchmark", ClusterID: cluster, Once: true}.withDefaults()
	exec := func(statements string) {
		_, err := conn.Exec(ctx, statements)
		testcheck.Must(b, err)
	}
	var sinking, copying time.Duration
	var entries int64
	for b.Loop() {
		testcheck.Must(b, Create(ctx, &c))
		exec("CHECKPOINT")
		begun := time.Now()
		testcheck.Must(b, Run(ctx, usageFeed{*benchAccounts, *benchDebits}, c))
		sinking += time.Since(begun)

		var written bytes.Buffer
		_, err := conn.PgConn().CopyTo(ctx, &written, "COPY ballast_benchmark.entries TO STDOUT (FORMAT binary)")
		testcheck.Must(b, err)
		exec("CREATE TABLE ballast_benchmark.copied (LIKE ballast_benchmark.entries INCLUDING ALL); CHECKPOINT")
		begun = time.Now()
		tag, err := conn.PgConn().CopyFrom(ctx, &written, "COPY ballast_benchmark.copied FROM STDIN (FORMAT binary)")
		testcheck.Must(b, err)
		copying += time.Since(begun)
		entries += tag.RowsAffected()
		exec("DROP SCHEMA ballast_benchmark CASCADE")
	}
	b.ReportMetric(float64(entries)/sinking.Seconds(), "entries/s")
	b.ReportMetric(float64(entries)/copying.Seconds(), "copied/s")
	b.ReportMetric(copying.Seconds()/sinking.Seconds(), "of-COPY")
}

// usageFeed creates a ledger and accounts, and then debits them at random. One account has a fifth
// of the debits. Entries are made when they are sent, and their balances do not add up.
type usageFeed struct{ accounts, debits uint64 }

func (f usageFeed) Watch(_ context.Context, from client.Position) iter.Seq2[*ballastv1.WatchResponse, error] {
	const partEntries = 1000
	return func(yield func(*ballastv1.WatchResponse, error) bool) {
		newest := 1 + f.accounts + f.debits
		for at := from.Sequence; at < newest; {
			part := &ballastv1.WatchResponse{Sequence: min(at+partEntries, newest), NewestSequence: newest}
			for ; at < part.GetSequence(); at++ {
				part.Entries = append(part.Entries, f.entry(at+1))
			}
			if !yield(part, nil) {
				return
			}
		}
	}
}

func (f usageFeed) entry(sequence uint64) *ballastv1.Entry {
	e := &ballastv1.Entry{
		Sequence: sequence, LogTime: time.Now().UnixNano(), OperationId: fmt.Sprintf("evt_%020x", rand.Uint64()),
		Ledger: "usd", Scale: 2, Caller: "token:shop",
	}
	switch {
	case sequence == 1:
		e.Kind, e.CreditAccount, e.Asset = ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED, "@usd/credits", "USD"
	case sequence <= 1+f.accounts:
		e.Kind, e.CreditAccount = ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED, fmt.Sprint("cus_", sequence-2)
		e.Limits = &ballastv1.LimitsAfter{}
	default:
		customer := rand.Uint64N(f.accounts)
		if sequence%5 == 0 {
			customer = 0
		}
		e.Kind, e.DebitAccount, e.CreditAccount = ballastv1.EntryKind_ENTRY_KIND_DEBIT, fmt.Sprint("cus_", customer), "@usd/debits"
		e.Amount, e.DebitPosted, e.CreditPosted = 1+rand.Int64N(99), rand.Int64N(1e9), 50*bigint(sequence)
		e.Reference = "run-" + e.GetDebitAccount()
	}
	return e
}
