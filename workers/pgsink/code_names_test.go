package pgsink

import (
	"context"
	"fmt"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A cluster may have a ledger for each of many tenants, and the feed waits while the sink asks.
func TestANewLedgerDoesNotMakeTheSinkAskAllLedgers(t *testing.T) {
	const ledgers = 20
	b := newBook(1)
	for i := range ledgers - 1 {
		name := fmt.Sprint("tenant", i)
		e := b.grow(30).entry(ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED, "", "@"+name+"/credits", 0)
		e.Ledger, e.Asset = name, "USD"
	}
	connect := pgtest.Start(t).Database(t, "books")
	c, asked := configOf(connect, "ballast"), 0
	c.Codes = func(context.Context, string) (client.Codes, error) {
		asked++
		return client.Codes{{Code: 1, Name: "chat"}}, nil
	}
	if err := Create(t.Context(), &c); err != nil {
		t.Fatal(err)
	}
	if err := Run(t.Context(), b, c); err != nil {
		t.Fatal(err)
	}
	named := rows(t, connect, "SELECT ledger FROM ballast.codes")
	if len(named) != ledgers || asked > 3*ledgers { // a slow run also has the rounds of each minute
		t.Errorf("the sink asked %d times, and has the names of %d ledgers; want each of %d about once", asked, len(named), ledgers)
	}
}
