package report

import (
	"bytes"
	"encoding/json"
	"errors"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// sample returns a report whose accounts have ids that a spreadsheet would like to interpret. If
// failure is not nil, it follows the accounts.
func sample(failure error) *Report {
	all := &ballastv1.Sums{Opening: 100, PaidIn: 2000, Granted: 500, Used: 750, Closing: 1850}
	free := &ballastv1.Sums{Granted: 500, Used: 500}
	return &Report{
		Head: &ballastv1.ReportHead{
			Ledger: "usd", Asset: "USD", Scale: 2, Sequence: 41, Final: true,
			Period: &ballastv1.Period{From: 1793487600e9, Until: 1796079600e9, Timezone: "Europe/Berlin"},
		},
		Stream: func(yield func(*ballastv1.AccountSums, error) bool) {
			_ = yield(&ballastv1.AccountSums{Account: `=HYPERLINK("a","b")`, Sums: all, Free: free}, nil) &&
				yield(&ballastv1.AccountSums{Account: "007", Sums: &ballastv1.Sums{Opening: 1<<63 - 1}}, nil) &&
				failure != nil && yield(nil, failure)
		},
		Totals: &ballastv1.ReportTotals{
			Sums: all, Free: free, Accounts: 2, UnknownCodes: 3,
			Codes: []*ballastv1.CodeSums{{Code: 101, CodeName: "gpt-4", Sums: all, Free: free}},
		},
	}
}

const readWorkbook = `
import io, sys, openpyxl
for sheet in openpyxl.load_workbook(io.BytesIO(sys.stdin.buffer.read())):
    for row in sheet.iter_rows(max_col=4):
        print(sheet.title, *(f"{cell.data_type}:{cell.value}" for cell in row if cell.value is not None), sep="|")
`

// openpyxl shares no code with our writer. It marks texts with s, numbers with n and formulas with
// f.
func TestAnotherProgramReadsTheWorkbook(t *testing.T) {
	long.Test(t)
	interpreters := []string{"python3", "/usr/bin/python3"} // only the system's has the system's packages
	found := slices.IndexFunc(interpreters, func(name string) bool {
		return exec.CommandContext(t.Context(), name, "-c", "import openpyxl").Run() == nil
	})
	if found < 0 {
		t.Skip("install python3-openpyxl to run this test")
	}
	var book bytes.Buffer
	r := sample(nil)
	r.Totals.ChildrenLeftOut, r.Totals.SpentLeftOut = new(uint64(2)), new(int64(3725))
	if err := r.WriteWorkbook(&book); err != nil {
		t.Fatal(err)
	}
	python := exec.CommandContext(t.Context(), interpreters[found], "-W", "error::UserWarning", "-c", readWorkbook)
	python.Stdin = &book
	out, err := python.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, want := range []string{
		"summary|s:- used|n:7.5|n:2.5|n:5",
		"summary|s:left out: spent by keys|n:37.25",
		"summary|s:from|s:2026-11-01T00:00:00+01:00",
		"summary|s:as of entry|s:41",
		"summary|s:note|s:3 captures or refunds count under code 0",
		`accounts|s:=HYPERLINK("a","b")|n:1|n:20|n:5`,
		"accounts|s:007|s:92233720368547758.07|n:0", // as a number, it would lose digits
		"codes|n:101|s:gpt-4|n:20|n:5",
		"days|s:date|s:opening",
	} {
		if !strings.Contains(string(out), want) {
			t.Errorf("%q is not in\n%s", want, out)
		}
	}
}

func TestAReportThatBreaksOffDoesNotLookWhole(t *testing.T) {
	stopped := errors.New("the member stops")
	var out bytes.Buffer
	if err := sample(stopped).WriteWorkbook(&out); !errors.Is(err, stopped) || out.Len() > 0 {
		t.Errorf("a workbook of %d bytes, %v", out.Len(), err)
	}
	if err := sample(stopped).WriteJSON(&out); !errors.Is(err, stopped) || json.Valid(out.Bytes()) {
		t.Errorf("JSON %s, %v", &out, err)
	}
	for _, table := range []Layout{Accounts, Codes, Days} {
		if err := sample(stopped).WriteCSV(&out, table, false); !errors.Is(err, stopped) || !strings.Contains(err.Error(), "after 2 accounts") {
			t.Errorf("CSV of %s: %v", table.Name, err)
		}
	}
}

func TestJSONKeepsTextsAndDigits(t *testing.T) {
	var out bytes.Buffer
	var got struct {
		Accounts []map[string]string
		Codes    []struct{ Code uint32 }
		Totals   map[string]string
		Warnings []string
	}
	if err := errors.Join(sample(nil).WriteJSON(&out), json.Unmarshal(out.Bytes(), &got)); err != nil {
		t.Fatalf("%v in %s", err, &out)
	}
	accounts := got.Accounts[0]["account"] == `=HYPERLINK("a","b")` && got.Accounts[1]["opening_paid"] == "92233720368547758.07"
	if !accounts || got.Codes[0].Code != 101 || got.Totals["used_paid"] != "2.50" || len(got.Warnings) != 1 {
		t.Errorf("%+v", got)
	}
}

func TestWarnings(t *testing.T) {
	byEventTime := &ballastv1.Period{By: ballastv1.TimeBasis_TIME_BASIS_EVENT_TIME}
	for _, c := range []struct {
		head *ballastv1.ReportHead
		want string
	}{
		{&ballastv1.ReportHead{Final: true, OldestSequence: 9}, ""},
		{&ballastv1.ReportHead{}, "These are the figures so far."},
		{&ballastv1.ReportHead{Period: byEventTime, OldestSequence: 1}, "A later entry"},
		{&ballastv1.ReportHead{Period: byEventTime, OldestSequence: 9}, "Entries up to 8 have expired."},
	} {
		if got := strings.Join(Warnings(c.head, 0), " "); !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%v: %q, want %q", c.head, got, c.want)
		}
	}
}
