package importer

import (
	"fmt"
	"strings"
	"testing"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// expectSummary fails unless a summary has each of the texts, and none of those that begin with
// "!".
func expectSummary(t *testing.T, s *Summary, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if wanted, absent := strings.CutPrefix(text, "!"); strings.Contains(s.Text(), wanted) == absent {
			t.Errorf("expected %q in:\n%s", text, s.Text())
		}
	}
}

func TestSummaryHasTheSumOfEachStatus(t *testing.T) {
	var many strings.Builder
	for i := range 30 {
		fmt.Fprintf(&many, "%d,a,1,step %d\n", i, i)
	}
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		says    []string
	}{
		"known values": {
			"id,account,amount,Status\n1,a,40,Paid\n2,a,-5,paid\n3,b,2,Succeeded\n4,b,1,\n", signed,
			[]string{`Status "Paid": 2 rows, in 40.00, out 5.00`, `Status "Succeeded": 1 row, in 2.00, out 0.00`, `Status "": 1 row`, "!warning"},
		},
		"an unknown value": {
			"id,account,amount,Status\n1,a,40,Paid\n2,a,7,Disputed\n", with(signed, accept(aboutStatus)),
			[]string{`Status "Disputed": 1 row, in 7.00`, `warning: column "Status" says "Disputed" on line 3, which is not known to mean paid`},
		},
		"a part was refunded": {
			"id,account,amount,Amount Refunded\n1,a,40,0.00\n2,a,7,2.50\n", with(signed, accept(aboutStatus)),
			[]string{`warning: column "Amount Refunded" says "2.50" on line 3`},
		},
		"a row that is skipped": {
			"id,account,amount,Status\n1,a,40,Paid\n1,a,7,Paid\n", with(signed, func(o *Options) { o.SkipBad = true }),
			[]string{`Status "Paid": 1 row, in 40.00`},
		},
		"a total": {
			"account,amount,Status\na,0.126,Billed\na,0.126,Billed\n", with(allDebits, func(o *Options) { o.Total = true }),
			[]string{`Status "Billed": 2 rows, in 0.00, out 0.25`},
		},
		"many values":       {"id,account,amount,Status\n" + many.String(), signed, []string{"Status, other values: 10 rows, in 10.00"}},
		"no status at all":  {"id,account,amount,Kind,Info\n1,a,4,Included,Thanks\n", signed, []string{"!Included", "!Thanks"}},
		"a column of blank": {"id,account,amount,Status\n1,a,4,\n", signed, []string{`!Status "`}},
	} {
		t.Run(name, func(t *testing.T) {
			_, report, err := balances(t, c.content, "EUR", 2, with(c.flags, inMajorUnits))
			if err != nil {
				t.Fatal(err)
			}
			expectSummary(t, report.Summary, c.says...)
		})
	}
}

func TestDryRunAddsUpWhatTheRunBooks(t *testing.T) {
	store := newFakeStore()
	store.ledgers = append(store.ledgers, &ballastv1.Ledger{Name: "main", Asset: "EUR", Scale: 2})
	run := func(content string, dry, create bool) *Summary {
		t.Helper()
		o := Options{
			File: writeFile(t, "id,account,amount\n"+content), Ledger: "main", Mapping: DefaultMapping(), CreateAccounts: create,
			SkipBad: true, DryRun: dry, StallTimeout: 10 * time.Second, Classify: classify,
		}
		o.Signed, o.MajorUnits = true, true
		report, err := Run(t.Context(), store, o)
		if err != nil {
			t.Fatal(err)
		}
		return report.Summary
	}
	const twice = "1,a,5\n2,a,5\n1,a,50\n3,a,x\n"
	for _, dry := range []bool{true, false} {
		expectSummary(t, run(twice, dry, true), "in 10.00, out 0.00, largest 5.00", "2 rows that cannot be imported", "!50.00")
	}
	const grown = "1,a,5\n4,nobody,9\n5,a,-3\n"
	expectSummary(t, run(grown, true, false), "in 5.00, out 3.00", "1 row that cannot be imported", "this run books: in 0.00, out 3.00")
	if run(grown, false, false); store.accounts["a"].GetPosted() != 700 {
		t.Errorf("the balance is %d", store.accounts["a"].GetPosted())
	}
}

// Libraries such as pandas write a column of whole numbers with decimals if one cell is empty.
func TestWholeNumbersWithDecimals(t *testing.T) {
	var summary *Summary
	grants := func(o *Options) {
		o.KindIs, o.Free, o.Priority, o.Code = "credit", "free", "priority", "code"
		o.OnSummary = func(s *Summary) { summary = s }
	}
	const header = "id,account,amount,free,priority,code\n"
	got, _, err := balances(t, header+"1,a,5.0,1.0,10.0,20.0\n2,a,7.5,0.0,\"0,00\",\n3,a,1,,,\n", "EUR", 2, grants)
	checkOutcome(t, got, err, "a 1350")
	expectSummary(t, summary, "5.00 EUR as a free grant of priority 10 ", "7.50 EUR as a paid grant of priority 0 ")
	for _, priority := range []string{"10.5", "1.000"} {
		got, _, err := balances(t, header+"1,a,5,,"+priority+",\n", "EUR", 2, grants)
		checkOutcome(t, got, err, "it must be a whole number")
	}
}
