package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/accountfilter"
	"github.com/ballastdb/ballast/views/report"
)

// exportRows are the rows of an export, on their way from a member.
type exportRows[T any] struct {
	head *ballastv1.BooksHead
	all  iter.Seq2[T, error]
	// keep selects the rows to write; nil selects all.
	keep  func(T) bool
	close func()
	// ledgersInDoubt are those of the written rows whose held or paid money may be in grants.
	ledgersInDoubt []string
	// notes are shown when the export is complete.
	notes []string
}

func rowsOf[T any](books *client.Books[T], err error) (*exportRows[T], error) {
	if err != nil {
		return nil, err
	}
	rows := &exportRows[T]{head: books.Head, all: books.Rows(), close: books.Close}
	if oldest := books.Head.GetOldestSequence(); oldest > 1 {
		rows.notes = []string{fmt.Sprintf("entries up to %d have expired: the oldest available is entry %d", oldest-1, oldest)}
	}
	return rows, nil
}

// noteDoubt keeps a row's ledger if no column shows how much of the row's money is in grants.
func (r *exportRows[T]) noteDoubt(row T) {
	var ledger string
	var inDoubt int64
	switch row := any(row).(type) {
	case *ballastv1.Account:
		ledger, inDoubt = row.GetLedger(), row.GetHeld()
	case *ballastv1.AccountBalance:
		ledger, inDoubt = row.GetLedger(), row.GetPosted()-row.GetFree()
	}
	if inDoubt != 0 && !slices.Contains(r.ledgersInDoubt, ledger) {
		r.ledgersInDoubt = append(r.ledgersInDoubt, ledger)
	}
}

// mayHaveGrants reports whether one of the ledgers has ever had a grant, or cannot be asked. A
// ledger's first grant opens its account for expired grants.
func (e *exportFlags) mayHaveGrants(ctx context.Context, c *client.Client, ledgers []string) bool {
	for _, ledger := range ledgers {
		if _, err := c.Account(ctx, "@"+ledger+"/expired", e.source.choice()...); !errors.Is(err, client.ErrUnknownAccount) {
			return true
		}
	}
	return false
}

// balances returns the balances at the end of the period.
func (e *exportFlags) balances(
	ctx context.Context, a *cli.App, c *client.Client, selected selection, system bool,
) (*exportRows[*ballastv1.AccountBalance], error) {
	balances, err := openBalances(ctx, a, c, e.source, e.period,
		&ballastv1.ExportBalancesRequest{Ledger: selected.ledger, Filter: selected.filter, IncludeSystem: system, LabelColumn: e.extras.Labels})
	if err != nil {
		return nil, err
	}
	accountfilter.LimitFinal(balances.Head, selected.filter)
	about := closingCaption("Balances", e.period, balances.Head.GetSequence())
	return &exportRows[*ballastv1.AccountBalance]{
		head: asBooksHead(balances.Head), all: balances.Rows(), close: balances.Close,
		notes: slices.Concat([]string{about}, selected.notesForThePast(), report.Warnings(balances.Head, 0)),
	}, nil
}

// entries returns the entries between two sequence numbers that count in the period. By event time,
// they can be anywhere in the journal.
func (e *exportFlags) entries(
	ctx context.Context, a *cli.App, c *client.Client, after, until uint64,
) (*exportRows[*ballastv1.Entry], error) {
	final := false
	var end *int64
	if e.period != nil {
		start, _, err := e.writtenBefore(ctx, c, e.period.GetFrom())
		if err == nil {
			_, final, err = e.writtenBefore(ctx, c, e.period.GetUntil())
		}
		if err != nil {
			return nil, err
		}
		if !report.IsByEventTime(e.period) && (until == 0 || start < until) {
			after, end = max(after, start), new(e.period.GetUntil())
		}
	}
	rows, err := rowsOf(openBooks(ctx, a, c, e.source, func(ctx context.Context, r booksRequest) (*client.Books[*ballastv1.Entry], error) {
		return c.ExportEntries(ctx, r.endpoint, &ballastv1.ExportEntriesRequest{
			LeastIndex: r.least, FromLeader: r.fromLeader, Ledger: e.ledger, AfterSequence: after, UntilSequence: until, Caller: e.caller,
			UntilTime: end,
		})
	}))
	if err != nil {
		return nil, err
	}
	if e.caller != "" {
		rows.notes = e.unnamedEntries(ctx, c, max(after+1, rows.head.GetOldestSequence()))
	}
	if e.period == nil {
		return rows, nil
	}
	rows.keep = func(entry *ballastv1.Entry) bool { return report.Contains(e.period, entry) }
	rows.notes = slices.Concat(
		[]string{caption("Entries", e.period, rows.head.GetSequence())},
		report.Warnings(&ballastv1.ReportHead{Period: e.period, Final: final, OldestSequence: rows.head.GetOldestSequence()}, 0), rows.notes,
	)
	return rows, nil
}

// unnamedEntries warns if the first entry that --caller searches has no caller. The export would
// otherwise look like all that the caller has ever done. A tenant may not be allowed to read that
// entry, and then gets no warning.
func (e *exportFlags) unnamedEntries(ctx context.Context, c *client.Client, first uint64) []string {
	entry, err := c.Entry(ctx, first, e.source.choice()...)
	if err != nil || entry.GetCaller() != "" {
		return nil
	}
	return []string{fmt.Sprintf("Entries from before cluster version 4, such as entry %d, name no caller, so they are left out.", first)}
}

// writtenBefore returns the last entry that was written before an instant, and whether log time has
// reached that instant. It waits for the entries that were due before it, and fails if entries
// after it have expired. It asks for a balance of the oldest ledger, which has the very first
// entry. The instant 0 is the missing bound of an open period.
func (e *exportFlags) writtenBefore(ctx context.Context, c *client.Client, instant int64) (sequence uint64, reached bool, err error) {
	if instant == 0 {
		return 0, false, nil
	}
	ledgers, err := c.Ledgers(ctx, e.source.choice()...)
	if err != nil || len(ledgers) == 0 {
		return 0, false, err
	}
	past, err := c.BalanceAt(ctx, "@"+ledgers[0].GetName()+"/credits", time.Unix(0, instant-1), e.source.choice()...)
	if errors.Is(err, client.ErrUnknownAccount) {
		return 0, true, nil
	}
	return past.GetSequence(), past.GetFinal(), err
}
