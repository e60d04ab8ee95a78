package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/reconcile"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/report"
)

func TestWrongPeriodsSayWhatToWrite(t *testing.T) {
	_, s := booksSession(t)
	for line, says := range map[string]string{
		"statement alice --month 11/2026":                                             "write it like 2026-11",
		"statement alice --month 2026-11-01":                                          "is not a month",
		"statement alice --day 2026-02-30":                                            "is not a day",
		"statement alice --month 2026-11 --day 2026-11-02":                            "--month and --day cannot be used together",
		"statement alice --month 2026-11 --until 2026-11-09":                          "--month and --until cannot be used together",
		"statement alice --month 2026-11 --timezone Berlin":                           "write it like Europe/Berlin",
		"statement alice --month 2026-11 --by event":                                  "booking or event-time",
		"statement alice --by event-time":                                             "need a period",
		"balance alice --month=":                                                      "must not be empty",
		"balance alice --timezone UTC":                                                "need a period",
		"balance alice bob --month 2026-11":                                           "name one account",
		"balance alice --at 7 --by event-time":                                        "is a sequence number",
		"balance alice --at 2026-10-25T02:30:00 --timezone Europe/Berlin":             "happens twice",
		"export accounts - --at 7":                                                    "not a sequence number",
		"export accounts - --at 2026-11-01 --day 2026-11-01":                          "--day and --at cannot be used together",
		"reconcile --ledger usd --postgres a --query b --position c --day=2026-11-01": "--position cannot be used with",
		"report": "The period is missing",
		"report --from 2026-12-01 --until 2026-11-01":  "must be later",
		"report --month 2026-11 --per week":            "account, code or day",
		"report --month 2026-11 --per code -o json":    "Leave out --per",
		"report --month 2026-11 --ledger eur":          "one of these: usd",
		"report alice --month 2026-11 --ledger eur":    "alice is in the ledger usd",
		"usage alice --month 2026-11 --per day,parent": "day, code or child",
	} {
		if r := s.run(strings.Fields(line)...); r.code != cli.ExitUsage || !strings.Contains(r.err, says) || r.out != "" {
			t.Errorf("%s: exit %d, want %q in\n%s%s", line, r.code, says, r.out, r.err)
		}
	}
}

func TestStatementOfAMonthIsWhole(t *testing.T) {
	f, s := booksSession(t)
	for range 101 {
		s.must("credit", "bob", "1")
	}
	f.mu.Lock()
	f.accounts["bob"].LastSequence = 104
	f.mu.Unlock()
	r := s.run("statement", "bob", "--month", "2023-11", "--timezone", "Asia/Tokyo")
	if rows := strings.Count(r.out, "2023-11-15 07:13:20"); rows != 102 { // fakeTime in Tokyo
		t.Errorf("%d rows in\n%s", rows, r.out)
	}
	want := "by booking, as of entry 104.\nThe period runs from 2023-11-01T00:00:00+09:00 until 2023-12-01T00:00:00+09:00."
	if !strings.Contains(r.err, want) {
		t.Errorf("the note is %s", r.err)
	}
	if out := s.must("statement", "bob", "--from", "2023-11-01", "-o", "json"); strings.Contains(out, "period") {
		t.Errorf("without the flags of periods, JSON has changed:\n%.300s", out)
	}
}

// In UTC, the first entry of November in Berlin would seem to belong to October.
func TestReconciliationShowsTimesInThePeriodsZone(t *testing.T) {
	var view reconcile.View
	const differences = `{"differences": [{"account": "bob", "entries": [{"log_time": "2026-10-31T23:30:00Z"}]}]}`
	if err := json.Unmarshal([]byte(differences), &view); err != nil {
		t.Fatal(err)
	}
	for zone, want := range map[string]string{"": "2026-10-31 23:30:00", "Europe/Berlin": "2026-11-01 00:30:00"} {
		r := &reconcileFlags{when: periodFlags{month: "2026-11", timezone: zone}}
		if err := r.parseAt(); err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		a := &cli.App{Out: &out, Err: &out, Format: render.Table}
		_ = printComparison(a, &view, r) // the error is the exit code
		if !strings.Contains(out.String(), want) {
			t.Errorf("--timezone %q: no %s in\n%s", zone, want, &out)
		}
	}
}

// An export of all entries begins with the oldest that is kept. That of a month must not.
func TestMonthWithExpiredEntriesFails(t *testing.T) {
	f, s := booksSession(t)
	f.allExpired = true
	for _, line := range []string{
		"export entries -", "export entries - --by event-time", "balance alice", "statement alice", "statement alice --by event-time",
	} {
		r := s.run(append(strings.Fields(line), "--month", "2023-11")...)
		if r.code != cli.ExitFailed || r.out != "" || !strings.Contains(r.err, "the oldest available is entry 2") {
			t.Errorf("%s: exit %d\n%s%s", line, r.code, r.out, r.err)
		}
	}
	if r := s.run("statement", "alice", "--by", "event-time", "--month", "2023-12"); r.code != 0 || !strings.Contains(r.err, "have expired") {
		t.Errorf("a month that is kept: exit %d\n%s%s", r.code, r.out, r.err)
	}
}

func TestReportTableSaysWhatItDoesNotList(t *testing.T) {
	var out, notes bytes.Buffer
	a := &cli.App{Out: &out, Err: &notes, Format: render.Table}
	r := &report.Report{
		Head:   &ballastv1.ReportHead{Scale: 2},
		Totals: &ballastv1.ReportTotals{},
		Stream: func(yield func(*ballastv1.AccountSums, error) bool) {
			for i := 0; i < maxReportRows+2 && yield(&ballastv1.AccountSums{Account: fmt.Sprint("customer-", i)}, nil); {
				i++
			}
		},
	}
	if err := writeReportTables(a, r, ""); err != nil {
		t.Fatal(err)
	}
	if rows := strings.Count(out.String(), "customer-"); rows != maxReportRows || !strings.Contains(notes.String(), "2 more accounts") {
		t.Errorf("%d rows, and the note %q", rows, notes.String())
	}
}

// A new member is usually a non-voter that still fetches old entries, so an export fails there.
func TestAMemberWithAllEntriesIsPreferred(t *testing.T) {
	members := []*ballastv1.Member{{Name: "new", Role: ballastv1.Role_ROLE_NON_VOTER}, {Name: "old"}}
	answers := []client.MemberStatus{
		{Endpoint: "new", Status: &ballastv1.StatusResponse{
			Name: "new", Members: members, Journal: &ballastv1.JournalStatus{Holes: 1, Missing: []*ballastv1.EntryRange{{First: 1, Last: 1}}},
		}},
		{Endpoint: "old", Status: &ballastv1.StatusResponse{Name: "old", Members: members}},
	}
	for i, want := range []string{"new", "old"} {
		if _, got, err := cli.ChooseSource(answers[:i+1], "", func(*ballastv1.StatusResponse) error { return nil }); got != want {
			t.Errorf("of %d members: %q, %v; want %s", i+1, got, err, want)
		}
	}
}
