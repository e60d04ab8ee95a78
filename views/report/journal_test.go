package report

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client/amount"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestJournalsOfDifferentThingsHaveDifferentIDs(t *testing.T) {
	february := time.Date(2027, 2, 1, 0, 0, 0, 0, time.UTC)
	id := func(days int, final bool, sequence uint64, accounts ...string) string {
		r := &Revenue{
			Head: &ballastv1.ReportHead{
				Ledger: "usd", Final: final, Sequence: sequence,
				Period: &ballastv1.Period{From: february.AddDate(0, 0, -days).UnixNano(), Until: february.UnixNano()},
			},
			Currencies: []*ballastv1.Revenue{{Currency: "USD", Scale: 2, Sold: 8000}},
		}
		var out strings.Builder
		if err := r.WriteJournal(&out, JournalOptions{Accounts: accounts}); err != nil {
			t.Fatal(err)
		}
		journal, _, _ := strings.Cut(strings.Split(out.String(), "\n")[1], ",")
		return journal
	}
	if got := id(31, true, 7); got != "usd-2027-01-31-USD" {
		t.Errorf("the month has the id %s", got)
	}
	seen := map[string]string{}
	for what, journal := range map[string]string{
		"the month":           id(31, true, 7),
		"its last day":        id(1, true, 7),
		"its last week":       id(7, true, 7),
		"the month so far":    id(31, false, 5),
		"the same a bit late": id(31, false, 6),
		"one account":         id(31, true, 7, "a"),
		"another account":     id(31, true, 7, "a b"),
		"two accounts":        id(31, true, 7, "a", "b"),
	} {
		if other, taken := seen[journal]; taken {
			t.Errorf("%s and %s have the id %s", what, other, journal)
		}
		seen[journal] = what
	}
	if first, again := id(1, true, 7, "a", "b"), id(1, true, 9, "b", "a", "b"); first != again {
		t.Errorf("one journal has the ids %s and %s", first, again)
	}
}

func TestRoundedJournalsBalanceOverTheMonths(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	ids := map[string]bool{}
	var closing, booked int64
	for month := range 60 {
		from := time.Date(2027, time.Month(1+month), 1, 0, 0, 0, 0, time.UTC)
		c := &ballastv1.Revenue{
			Currency: "USD", Scale: 6, Opening: closing, Sold: 9e6 + random.Int64N(1e6), Earned: random.Int64N(8e6),
			Breakage: random.Int64N(1e5) - 5e4,
		}
		closing += c.GetSold() - c.GetEarned() - c.GetBreakage()
		c.Closing = closing
		p := &ballastv1.Period{From: from.UnixNano(), Until: from.AddDate(0, 1, 0).UnixNano()}
		r := &Revenue{Head: &ballastv1.ReportHead{Ledger: "a-rather-long-name", Final: true, Period: p}, Currencies: []*ballastv1.Revenue{c}}
		for _, row := range r.journal(JournalOptions{Rounded: true}) {
			cents, err := amount.Parse(row[4]+row[5], 2)
			if err != nil || len(row[0]) > 21 {
				t.Fatalf("%q: %v", row, err)
			}
			ids[row[0]] = true
			if row[4] != "" {
				cents = -cents
			}
			if row[3] == deferredAccount {
				booked += cents
			}
		}
		if want := (closing + 5000) / 10_000; booked != want || len(ids) != month+1 {
			t.Fatalf("after month %d: %d ids, and %d cents are deferred, want %d", month+1, len(ids), booked, want)
		}
	}
}
