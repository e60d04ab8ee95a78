package importer

import (
	"errors"
	"strings"
	"testing"
)

const (
	datedRows  = "date,text,amount\n2026-10-01,x,50\n2026-10-02,y,-5\n"
	listedRows = "account,amount\na,10\nb,20\n"
)

func asList(o *Options) { o.ID, o.Signed = "account", true }

// Each file is tried with the right total in place of the question mark, and with a wrong total.
func TestTotalIsCheckedAndNeverBooked(t *testing.T) {
	twoColumns := func(o *Options) { o.Credit, o.Debit = "in", "out" }
	for name, c := range map[string]struct {
		content   string
		flags     func(*Options)
		sum, want string
	}{
		"with a date":          {datedRows + "2026-10-31,Total balance,?\n", statement, "45", "a 4500"},
		"of a month":           {datedRows + "2026-10-31,Total for October 2026,?\n", statement, "45", "a 4500"},
		"below an empty line":  {datedRows + "\n2026-10-31,Total,?\n", statement, "45", "a 4500"},
		"without a date":       {datedRows + ",Total,?\n", statement, "45", "a 4500"},
		"in place of the date": {datedRows + "Total,,?\n", statement, "45", "a 4500"},
		"of each direction":    {datedRows + ",Total credits,50\n,Total debits,5\n,Total,?\n", statement, "45", "a 4500"},
		"before filters":       {datedRows + ",Total,?\n", with(statement, leavingOut("text", "y")), "45", "a 5000"},
		"hit by a filter":      {datedRows + ",Total,?\n", with(statement, leavingOut("date", "")), "45", "a 4500"},
		"with --total":         {datedRows + "2026-10-31,Summe,?\n", totalled, "45", "a 4500"},
		"in cents":             {listedRows + "Total,?\n", with(asList, inMinorUnits), "30", "a 10, b 20"},
		"as an account":        {listedRows + "Total,?\n", asList, "30", "a 1000, b 2000"},
		"above the rows":       {"account,amount\nTotal,?\na,10\nb,20\n", asList, "30", "a 1000, b 2000"},
		"in a short row":       {"account,amount,note\na,10,x\nb,20,y\nTotal,?\n", asList, "30", "a 1000, b 2000"},
		"as an id":             {"id,account,kind,amount\n1,a,credit,50\n2,a,debit,5\nTOTAL,a,credit,?\n", with(), "55", "a 4500"},
		"as a kind":            {"id,account,kind,amount\n1,a,credit,50\n2,a,credit,5\n,,Total,?\n", with(), "55", "a 5500"},
		"with a row number":    {"id,account,amount\n1,a,5\n2,a,6\n3,Total,?\n", signed, "11", "a 1100"},
		"of two columns":       {"id,account,in,out\n1,a,50,\n2,a,,5\nTotal,,50,?\n", twoColumns, "5", "a 4500"},
		"a subtotal":           {listedRows + "Subtotal EU,30\nc,5\nSubtotal US,?\nTotal,35\n", asList, "5", "a 1000, b 2000, c 500"},
		"Excel's subtotals":    {listedRows + "EU Total,30\nc,5\nUS Total,5\nGrand Total,?\n", asList, "35", "a 1000, b 2000, c 500"},
		"Excel's first group":  {listedRows + "EU Total,?\nc,5\nUS Total,5\nGrand Total,35\n", asList, "30", "a 1000, b 2000, c 500"},
		"no grand total":       {listedRows + "EU Total,30\nc,5\nUS Total,?\n", asList, "5", "a 1000, b 2000, c 500"},
		"beside the accounts": {
			"region,account,amount\nEU,a,10\nEU,b,20\nEU Total,,?\nUS,c,5\n,Subtotal US,5\n", asList, "30", "a 1000, b 2000, c 500",
		},
		"nested subtotals": {
			listedRows + "Total,30\nc,5\nSubtotal,5\nd,1\nSubtotal,1\nTotal,6\nGrand total,?\n", asList, "36", "a 1000, b 2000, c 500, d 100",
		},
		"dated subtotals": {
			datedRows + "2026-10-31,Subtotal,45\n2026-11-01,z,7\n2026-11-30,Subtotal,?\n2026-12-01,z,1\n", statement, "7", "a 5300",
		},
	} {
		t.Run(name, func(t *testing.T) {
			imports := func(total string, accept ...string) {
				t.Helper()
				flags := with(c.flags, func(o *Options) { o.Accept = accept })
				if got, _, err := balances(t, strings.Replace(c.content, "?", total, 1), "EUR", 2, flags); err != nil || got != c.want {
					t.Errorf("total %s, accepting %q: %q, %v, want %q", total, accept, got, err, c.want)
				}
			}
			imports(c.sum)
			imports(c.sum, aboutBalance)
			imports("99", aboutBalance)
			got, _, err := balances(t, strings.Replace(c.content, "?", "99", 1), "EUR", 2, with(c.flags, func(o *Options) { o.SkipBad = true }))
			if _, stopped := errors.AsType[*UsageError](err); !stopped {
				t.Fatalf("a wrong total: %q, %v", got, err)
			}
			checkOutcome(t, got, err, "has a total of 99")
			checkOutcome(t, got, err, "the rows add up to "+c.sum)
		})
	}
}

func TestTotalsAndTheirLookalikes(t *testing.T) {
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		want    string
	}{
		"a shop in the last row": {datedRows + "2026-10-03,Total,-20\n", statement, "a 2500"},
		"a shop takes the rest":  {datedRows + "2026-10-03,Total,-45\n", statement, "a 0"},
		"a shop has the sum":     {datedRows + "2026-10-03,Total,45\n2026-10-04,z,1\n", statement, "a 9100"},
		"a shop and a total":     {datedRows + "2026-10-03,TOTAL 4711,-20\n,Total,25\n", statement, "a 2500"},
		"a shop, double spaced":  {strings.ReplaceAll(datedRows, "\n", "\n\n") + "2026-10-03,Total,-20\n", statement, "a 2500"},
		"always the same shop":   {"date,text,amount\n" + strings.Repeat("2026-10-03,Total,-20\n", 4), statement, "a -8000"},
		"a customer has the sum": {listedRows + "Total Fitness,30\nTotal,60\n", asList, "Total Fitness 3000, a 1000, b 2000"},
		"monthly charges": {
			"account,text,amount\na,Monthly total,5\nb,Monthly total,5\nc,Monthly total,10\n", asList, "a 500, b 500, c 1000",
		},
		"a plain total":        {datedRows + "2026-10-31,Total,45\n", statement, "a 4500"},
		"the newest row":       {"date,text,amount\n2026-10-31,Total balance,45\n2026-10-02,y,-5\n2026-10-01,x,50\n", statement, "a 4500"},
		"a total of floats":    {listedRows + "Total,30.000000000000004\n", asList, "a 1000, b 2000"},
		"a total is left out":  {listedRows + "Total,99\n", with(asList, leavingOut("account", "total")), "a 1000, b 2000"},
		"a bad row is skipped": {listedRows + "c,five\nTotal,35\n", with(asList, func(o *Options) { o.SkipBad = true }), "add up to 30.00"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balances(t, c.content, "EUR", 2, c.flags)
			checkOutcome(t, got, err, c.want)
		})
	}
}

func TestRowThatMayBeATotalOrAMovement(t *testing.T) {
	const (
		invoices = "id,account,text,amount\n1,a,x,5\n2,a,y,6\n"
		damaged  = datedRows + "2026-10-03,z,five\n2026-10-31,Total,50\n"
	)
	accepting := func(o *Options) { o.Accept = []string{aboutBalance} }
	skipping := func(o *Options) { o.SkipBad = true }
	_, report, err := balances(t, invoices+"3,a,Total for October,11\n", "EUR", 2, signed)
	if err != nil || !strings.Contains(strings.Join(report.Summary.Warnings, "\n"), "line 4 is read as a total") {
		t.Errorf("a row with an id was omitted without a warning: %+v, %v", report, err)
	}
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		want    string
	}{
		"an invoice":            {invoices + "3,a,Total for October,20\n", signed, "a 3100"},
		"an invoice, accepted":  {invoices + "3,a,Total for October,20\n", with(signed, accepting), "a 3100"},
		"the sum":               {invoices + "3,a,Total for October,11\n", signed, "a 1100"},
		"a numbered total":      {invoices + "3,a,Grand total,20\n", signed, "add up to 11.00"},
		"a numbered balance":    {invoices + "3,a,Total balance,20\n", signed, "add up to 11.00"},
		"the sum, accepted":     {invoices + "3,a,Total for October,11\n", with(signed, accepting), "a 1100"},
		"no account":            {invoices + "3,,Total for October,20\n", signed, "add up to 11.00"},
		"no id":                 {datedRows + "2026-10-31,Total for October,20\n", statement, "That line is not imported"},
		"below a bad row":       {damaged, with(statement, skipping), "--leave-out 'text=Total'"},
		"left out as suggested": {damaged, with(statement, skipping, leavingOut("text", "Total")), "a 4500"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balances(t, c.content, "EUR", 2, c.flags)
			checkOutcome(t, got, err, c.want)
		})
	}
}

func TestWrongSubtotalOrCustomer(t *testing.T) {
	const rounded = listedRows + "EU Total,30.01\nc,5\nUS Total,5\nGrand Total,35.01\n"
	accepting := with(asList, func(o *Options) { o.Accept = []string{aboutBalance} })
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		want    string
	}{
		"a cent off":            {rounded, asList, `"EU Total", has a total of 30.01`},
		"a cent off, accepted":  {rounded, accepting, "a 1000, b 2000, c 500"},
		"customers":             {listedRows + "A Total,7\nB Total,8\n", asList, "A Total 700, B Total 800, a 1000, b 2000"},
		"above a correct total": {listedRows + "A Total,30.01\nTotal,60.01\n", asList, "A Total 3001, a 1000, b 2000"},
		"above a wrong total":   {listedRows + "A Total,7\nTotal,99\n", accepting, "A Total 700, a 1000, b 2000"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balances(t, c.content, "EUR", 2, c.flags)
			checkOutcome(t, got, err, c.want)
		})
	}
}
