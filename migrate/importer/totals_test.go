package importer

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

const (
	datedRows  = "date,text,amount\n2026-10-01,x,50\n2026-10-02,y,-5\n"
	listedRows = "account,amount\na,10\nb,20\n"
)

func asList(o *Options) { o.ID, o.Signed = "account", true }

func accepting(o *Options) { o.Accept = []string{aboutBalance} }
func skipping(o *Options)  { o.SkipBad = true }

// checkDoubt checks that the import stops at these lines, and gives the balances if they are
// totals.
func checkDoubt(t *testing.T, content string, flags func(*Options), lines []int, want string) {
	t.Helper()
	got, _, err := balances(t, content, "EUR", 2, with(flags, skipping))
	advice := fmt.Sprintf("give --movement-line %s. For a total, give --total-line %[1]s", joinLines(lines, ","))
	if usage, stopped := errors.AsType[*UsageError](err); !stopped || got != "" || !strings.HasSuffix(usage.Problem, advice) {
		t.Errorf("%q, %v, want a stop at lines %v", got, err, lines)
	}
	got, report, err := balances(t, content, "EUR", 2, with(flags, func(o *Options) { o.TotalLines = lines }))
	if err != nil || got != want || !slices.Contains(report.Summary.TotalLines, lines[0]) {
		t.Errorf("as totals: %q, %v, want %q", got, err, want)
	}
}

// Each file is tried with the right total in place of the question mark, and with a wrong total.
func TestTotalIsCheckedAndNeverBooked(t *testing.T) {
	twoColumns := func(o *Options) { o.Credit, o.Debit = "in", "out" }
	doubtful := map[string][]int{ // these totals could be movements too
		"with a date": {4}, "of a month": {4}, "below an empty line": {5}, "as an id": {4}, "no grand total": {4, 6}, "dated subtotals": {4, 6},
		"with --total": {4},
	}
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
		"after filters":        {datedRows + ",Total,?\n", with(statement, leavingOut("text", "y")), "50", "a 5000"},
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
			if lines := doubtful[name]; lines == nil {
				imports(c.sum)
			} else {
				checkDoubt(t, strings.Replace(c.content, "?", c.sum, 1), c.flags, lines, c.want)
			}
			imports(c.sum, aboutBalance)
			imports("99", aboutBalance)
			got, _, err := balances(t, strings.Replace(c.content, "?", "99", 1), "EUR", 2, with(c.flags, func(o *Options) { o.SkipBad = true }))
			if _, stopped := errors.AsType[*UsageError](err); !stopped {
				t.Fatalf("a wrong total: %q, %v", got, err)
			}
			checkOutcome(t, got, err, "has a total of 99")
			checkOutcome(t, got, err, " to "+c.sum)
		})
	}
}

const (
	invoices = "id,account,text,amount\n1,a,x,5\n2,a,y,6\n"
	wallet   = "id,account,kind,date,memo,amount\nt1,a,credit,2026-10-03,Sale,120.40\nt2,a,credit,2026-10-11,Sale,30.10\n"
	plans    = "account,plan,amount\na,Basic,10\nb,Basic,20\n"
)

func dated(o *Options) { o.Time = "date" }

// These files need no flag. The import names every line that it skips.
func TestTotalsAndTheirLookalikes(t *testing.T) {
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		want    string
		skipped []int
	}{
		"a shop in the last row": {datedRows + "2026-10-03,Total,-20\n", statement, "a 2500", nil},
		"a shop takes the rest":  {datedRows + "2026-10-03,Total,-45\n", statement, "a 0", nil},
		"a shop and a total":     {datedRows + "2026-10-03,TOTAL 4711,-20\n,Total,25\n", statement, "a 2500", []int{5}},
		"a shop, double spaced":  {strings.ReplaceAll(datedRows, "\n", "\n\n") + "2026-10-03,Total,-20\n", statement, "a 2500", nil},
		"always the same shop": {
			"date,text,amount\n2026-10-02,Total,-7\n" + strings.Repeat("2026-10-03,Total,-20\n", 6), statement, "a -12700", nil,
		},
		"a wallet is emptied":   {wallet + "t3,a,debit,2026-10-20,Fee,7.50\nt4,a,debit,2026-11-02,Total balance,143.00\n", dated, "a 0", nil},
		"emptied at once":       {wallet + "t3,a,debit,2026-11-02,Total balance,150.50\n", dated, "a 0", nil},
		"emptied, without time": {wallet + "t3,a,debit,2026-11-02,Total balance,150.50\n", with(), "a 0", nil},
		"a plan":                {plans + "c,Total Monthly,7\n", asList, "a 1000, b 2000, c 700", nil},
		"a region":              {plans + "c,Somme,7\n", asList, "a 1000, b 2000, c 700", nil},
		"a mark":                {wallet + "t3,a,credit,2026-11-02,Totale,1.00\n", dated, "a 15150", nil},
		"an invoice":            {invoices + "3,a,Total for October,20\n", signed, "a 3100", nil},
		"invoices below a subtotal": {
			invoices + ",,Subtotal,11\n3,a,Total for October,20\n4,a,Total for November,30\n", with(signed, accepting), "a 6100", []int{4},
		},
		"a total of floats":    {listedRows + "Total,30.000000000000004\n", asList, "a 1000, b 2000", []int{4}},
		"subtotals":            {listedRows + "Subtotal,30\nc,5\nSubtotal,5\nTotal,35\n", asList, "a 1000, b 2000, c 500", []int{4, 6, 7}},
		"a name ends in Sum":   {listedRows + "Subtotal Dim Sum,30\nc,5\n", asList, "a 1000, b 2000, c 500", []int{4}},
		"subtotals come first": {"account,amount\nSubtotal A,30\na,10\nb,20\nSubtotal B,5\nc,5\n", asList, "a 1000, b 2000, c 500", []int{2, 5}},
		"no account, no label": {plans + ",Celkem,30\n", asList, "a 1000, b 2000", []int{4}},
		"an optional column": {
			"account,phone,amount\na,0151,10\nb,,10\nc,0152,10\nd,,10\n", asList, "a 1000, b 1000, c 1000, d 1000", nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, report, err := balances(t, c.content, "EUR", 2, c.flags)
			if err != nil || got != c.want {
				t.Fatalf("%q, %v, want %q", got, err, c.want)
			}
			isNamed := c.skipped == nil || strings.Contains(report.Summary.Text(), "not imported: "+lineList(c.skipped))
			if !slices.Equal(report.Summary.TotalLines, c.skipped) || !isNamed {
				t.Errorf("want lines %v skipped:\n%s", c.skipped, report.Summary.Text())
			}
		})
	}
}

// The import stops at such a row. Either flag settles the doubt, and --accept balance may.
func TestRowThatMayBeATotalOrAMovement(t *testing.T) {
	const (
		stops     = "may be a total or a movement"
		customers = "account,name,amount\nc1,Alder,20\nc2,Birch,29\nc3,Total Fitness,49\nc4,Cedar,7\n"
		groups    = "ref,text,amount\nr1,x,1\nr2,y,2\n,合計,3\nr3,x,4\nr4,y,5\n,合計,9\n"
	)
	for name, c := range map[string]struct {
		content                       string
		flags                         func(*Options)
		lines                         []int
		totals, movements, ifAccepted string
	}{
		"a dated total": {datedRows + "2026-10-31,Total,45\n", statement, []int{4}, "a 4500", "a 9000", "a 4500"},
		"a total twice": {
			datedRows + "2026-10-31,Total,45\n2026-10-31,Total,45\n", statement, []int{4, 5}, "a 4500", "a 13500", "a 4500",
		},
		"below a shop": {
			datedRows + "2026-10-03,Total,-20\n2026-10-31,Total,25\n", statement, []int{5}, "a 2500", "a 5000", "a 5000",
		},
		"monthly charges": {
			"account,text,amount\na,Monthly total,4\nb,Monthly total,6\nc,Monthly total,10\n", asList,
			[]int{4},
			"a 400, b 600", "a 400, b 600, c 1000", "a 400, b 600, c 1000",
		},
		"a shop, by chance": {
			datedRows + "2026-10-03,Total,7\n2026-10-04,x,2\n2026-10-05,y,3\n2026-10-06,Total,5\n2026-10-07,z,1\n", statement,
			[]int{7},
			"a 5800", "a 6300", "a 6300",
		},
		"groups of one row": {
			"ref,text,amount\nr1,x,1\n,合計,1\nr2,y,5\n,合計,5\n", untimed, []int{3, 5}, "a 600", "a 1200", "a 1200",
		},
		"an unread date": {datedRows + "2026-10-03,Total,45\n", untimed, []int{4}, "a 4500", "a 9000", "a 4500"},
		"a shop":         {datedRows + "2026-10-03,Total,45\n2026-10-04,z,1\n", statement, []int{4}, "a 4600", "a 9100", "a 9100"},
		"an invoice":     {invoices + "3,a,Total for October,11\n", signed, []int{4}, "a 1100", "a 2200", "a 1100"},
		"a numbered row": {invoices + "3,a,Total,11\n", signed, []int{4}, "a 1100", "a 2200", "a 2200"},
		"a plan":         {plans + "c,Total Monthly,30\n", asList, []int{4}, "a 1000, b 2000", "a 1000, b 2000, c 3000", stops},
		"a column's sum": {
			"id,account,kind,text,amount\n1,a,credit,x,50\n2,a,debit,y,5\n3,a,credit,Total,55\n", with(), []int{4}, "a 4500", "a 10000", "a 10000",
		},
		"some rows above": {
			invoices + "3,b,x,7\n4,b,y,8\n5,b,Subtotal,15\n", signed, []int{6}, "a 1100, b 1500", "a 1100, b 3000", "a 1100, b 1500",
		},
		"the newest row": {
			"date,text,amount\n2026-10-31,Total balance,45\n2026-10-02,y,-5\n2026-10-01,x,50\n", statement, []int{2}, "a 4500", "a 9000", "a 4500",
		},
		"customers": {
			customers, asList, []int{4}, "c1 2000, c2 2900, c4 700", "c1 2000, c2 2900, c3 4900, c4 700", "c1 2000, c2 2900, c3 4900, c4 700",
		},
		"no label, no time":  {datedRows + ",Zůstatek,45\n", statement, []int{4}, "a 4500", "a 9000", "a 9000"},
		"no label, no date":  {datedRows + ",Celkem,45\n", untimed, []int{4}, "a 4500", "a 9000", "a 9000"},
		"in place of a date": {datedRows + "Celkem 2026,,45\n", untimed, []int{4}, "a 4500", "a 9000", "a 9000"},
		"no label, first": {
			"date,text,amount\n,Celkem,45\n2026-10-01,x,50\n2026-10-02,y,-5\n", untimed, []int{2}, "a 4500", "a 9000", "a 9000",
		},
		"no label, between": {
			"date,text,amount\n2026-10-01,x,50\n,Celkem,45\n2026-10-02,y,-5\n", untimed, []int{3}, "a 4500", "a 9000", "a 9000",
		},
		"groups above": {groups, untimed, []int{4, 7}, "a 1200", "a 2400", "a 2400"},
		"groups below": {
			"ref,text,amount\n,合計,3\nr1,x,1\nr2,y,2\n,合計,9\nr3,x,4\nr4,y,5\n", untimed, []int{2, 5}, "a 1200", "a 2400", "a 2400",
		},
		"a foreign account": {
			"account,since,amount\na,\"May 1, 2026\",10\nb,\"June 2, 2026\",20\nYhteensä,,30\n", asList,
			[]int{4},
			"a 1000, b 2000", "Yhteensä 3000, a 1000, b 2000", "Yhteensä 3000, a 1000, b 2000",
		},
	} {
		t.Run(name, func(t *testing.T) {
			checkDoubt(t, c.content, c.flags, c.lines, c.totals)
			got, _, err := balances(t, c.content, "EUR", 2, with(c.flags, func(o *Options) { o.MovementLines = c.lines }))
			checkOutcome(t, got, err, c.movements)
			got, report, err := balances(t, c.content, "EUR", 2, with(c.flags, accepting))
			checkOutcome(t, got, err, c.ifAccepted)
			if err == nil && !strings.Contains(strings.Join(report.Summary.Warnings, "\n"), fmt.Sprint("line ", c.lines[0])) {
				t.Errorf("the accepted row is not named: %q", report.Summary.Warnings)
			}
		})
	}
}

func TestTotalsAndTheUsersInstructions(t *testing.T) {
	const (
		damaged    = datedRows + "2026-10-03,z,five\n2026-10-31,Total,50\n"
		currencies = "account,currency,amount\na,EUR,10\nb,USD,20\nc,EUR,5\nTotal,EUR,15\nTotal,USD,20\n"
		bill       = "account,type,text,amount\n,PayerLineItem,Compute,42.50\n1001,LinkedLineItem,Compute,30.00\n" +
			"1002,LinkedLineItem,Compute,12.50\n1001,AccountTotal,Total for account 1001,30.00\n" +
			"1002,AccountTotal,Total for account 1002,12.50\n,StatementTotal,Total amount for the period,42.50\n"
		rounding = ",Rounding,Rounding of the line items that make up the total,0.01\n"
	)
	ofBill := func(types ...string) func(*Options) {
		return with(allDebits, leavingOut("type", types...), func(o *Options) { o.Total = true })
	}
	declaring := func(totals, movements []int) func(*Options) {
		return func(o *Options) { o.TotalLines, o.MovementLines = totals, movements }
	}
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		want    string
	}{
		"left out by its label":   {listedRows + "Total,99\n", with(asList, leavingOut("account", "total")), "a 1000, b 2000"},
		"left out by a date":      {datedRows + ",Total,99\n", with(statement, leavingOut("date", "")), "a 4500"},
		"left out, and short":     {"account,amount,note\na,10,x\nTotal,99\n", with(asList, leavingOut("account", "Total")), "a 1000"},
		"a total of a currency":   {currencies, with(asList, leavingOut("currency", "USD")), "a 1000, c 500"},
		"a cloud bill":            {bill, ofBill("PayerLineItem", "AccountTotal", "StatementTotal"), "1001 -3000, 1002 -1250"},
		"the bill's total stays":  {bill, ofBill("PayerLineItem", "AccountTotal"), "1001 -3000, 1002 -1250"},
		"a note is no total":      {bill + rounding, ofBill("PayerLineItem", "AccountTotal"), "line 8: it has no account"},
		"a fee is no total":       {plans + ",Fee,7\n", asList, "line 4: it has no account"},
		"a bad row is skipped":    {listedRows + "c,five\nTotal,35\n", with(asList, skipping), "add up to 30.00"},
		"below a bad row":         {damaged, with(statement, skipping), "may be a total that includes the bad rows"},
		"below a bad row, gone":   {damaged, with(statement, skipping, leavingOut("text", "Total")), "a 4500"},
		"a numbered total":        {invoices + "3,a,Grand total,20\n", signed, "add up to 11.00"},
		"a numbered balance":      {invoices + "3,a,Total balance,20\n", signed, "add up to 11.00"},
		"no account":              {invoices + "3,,Total for October,20\n", signed, "add up to 11.00"},
		"no id":                   {datedRows + "2026-10-31,Total for October,20\n", statement, "give --movement-line 4"},
		"no id, declared":         {datedRows + "2026-10-31,Total for October,20\n", with(statement, declaring(nil, []int{4})), "a 6500"},
		"emptied, accepted":       {datedRows + "2026-10-31,Total balance,-45\n", with(statement, accepting), "give --movement-line 4"},
		"a customer named Total":  {listedRows + "Total,30\n", with(asList, declaring(nil, []int{4})), "Total 3000, a 1000, b 2000"},
		"any line can be a total": {listedRows + "Celkem,30\n", with(asList, declaring([]int{4}, nil)), "a 1000, b 2000"},
		"which is checked":        {listedRows + "Celkem,31\n", with(asList, declaring([]int{4}, nil)), "line 4 has a total of 31.00"},
		"unless it is accepted":   {listedRows + "Celkem,31\n", with(asList, accepting, declaring([]int{4}, nil)), "a 1000, b 2000"},
		"the header is declared":  {listedRows, with(asList, declaring([]int{1}, nil)), "names line 1, but no row starts there"},
		"both are declared":       {listedRows, with(asList, declaring([]int{3}, []int{3})), "line 3 is in both"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balances(t, c.content, "EUR", 2, c.flags)
			checkOutcome(t, got, err, c.want)
		})
	}
}

func TestMovementsThatResembleTotalsCauseAWarning(t *testing.T) {
	for rows, want := range map[string]string{
		"1,a,x,5\n2,a,y,6\n3,a,Celkem,11\n":                 "line 4 has the sum of all other rows",
		"1,a,x,5\n2,b,y,6\n3,b,Total,6\n":                   `line 4, which says "Total", is labelled as a total`,
		"1,a,x,5\n2,a,Subtotal,6\n3,a,y,7\n":                `line 3, which says "Subtotal", is labelled as a total`,
		"1,a,2026-10-01,5\n2,a,Celkem,5\n3,a,z,1\n":         "",
		"1,a,x,5\n2,a,y,6\n3,a,Total balance,-11\n":         "takes out exactly what the rows above have added",
		"1,a,x,5\n2,a,y,5\n":                                "",
		"1,a,x,5\n2,a,y,6\n3,a,Payout,-11\n":                "",
		"1,a,Order 1,5\n2,a,Order 2,6\n3,a,z,11\n4,a,z,1\n": "",
		"1,all,x,11\n2,a,y,5\n3,b,z,6\n":                    "line 2 has the sum of all other rows",
		"1,a,x,5\n2,a,y,0\n3,a,z,5\n":                       "",
		"1,a,x,5\n2,a,y,6\n3,Total,,11\n":                   "", // it is a total
	} {
		_, report, err := balances(t, "id,account,text,amount\n"+rows, "EUR", 2, with(signed, inMajorUnits))
		if err != nil {
			t.Fatalf("%q: %v", rows, err)
		}
		if got := strings.Join(report.Summary.Warnings, "\n"); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%q: %q, want %q", rows, got, want)
		}
	}
}

func TestWrongSubtotalOrCustomer(t *testing.T) {
	const wrong = listedRows + "EU Total,30.04\nc,5\nUS Total,5\nGrand Total,35.04\n"
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
		want    string
	}{
		"four cents off":        {wrong, asList, `"EU Total", has a total of 30.04`},
		"that is accepted":      {wrong, with(asList, accepting), "a 1000, b 2000, c 500"},
		"customers":             {listedRows + "A Total,7\nB Total,8\n", asList, "A Total 700, B Total 800, a 1000, b 2000"},
		"above a correct total": {listedRows + "A Total,30.01\nTotal,60.01\n", asList, "A Total 3001, a 1000, b 2000"},
		"above a wrong total":   {listedRows + "A Total,7\nTotal,99\n", with(asList, accepting), "A Total 700, a 1000, b 2000"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balances(t, c.content, "EUR", 2, c.flags)
			checkOutcome(t, got, err, c.want)
		})
	}
}

// A labelled total may be off by three units of its last decimal. It then counts as exact.
func TestTotalThatIsOffByRounding(t *testing.T) {
	const wrong, doubtful = "but the rows add up to", "may be a total or a movement"
	inCents := func(o *Options) { o.Unit = "0.01" }
	for name, c := range map[string]struct {
		content          string
		scale            uint32
		flags            func(*Options)
		want, difference string
	}{
		"three cents more":   {listedRows + "Total,30.03\n", 2, asList, "a 1000, b 2000", "0.03"},
		"three cents less":   {listedRows + "Total,29.97\n", 2, asList, "a 1000, b 2000", "0.03"},
		"four cents":         {listedRows + "Total,30.04\n", 2, asList, wrong, ""},
		"no decimals":        {listedRows + "Total,31\n", 2, asList, wrong, ""},
		"one decimal":        {listedRows + "Total,30.1\n", 2, asList, wrong, ""},
		"a ledger of yen":    {listedRows + "Total,33\n", 0, asList, "a 10, b 20", "3"},
		"four yen":           {listedRows + "Total,34\n", 0, asList, wrong, ""},
		"finer rows":         {"account,amount\na,1.0012\nb,2.0031\nTotal,3.00\n", 6, asList, "a 1001200, b 2003100", "0.0043"},
		"a finer total":      {listedRows + "Total,30.000400\n", 6, asList, wrong, ""},
		"a file in cents":    {listedRows + "Total,32\n", 6, with(asList, inCents), "a 100000, b 200000", "2.00"},
		"without a sign":     {"account,amount\na,-10\nb,-20\nTotal,30.01\n", 2, asList, "a -1000, b -2000", "0.01"},
		"above its rows":     {"account,amount\nTotal,30.01\na,10\nb,20\n", 2, asList, "a 1000, b 2000", "0.01"},
		"of the latest rows": {listedRows + "c,5\nSubtotal,25.02\n", 2, asList, "a 1000, b 2000, c 500", "0.02"},
		"Excel's subtotals":  {listedRows + "EU Total,30.01\nc,5\nUS Total,5\nGrand Total,35.01\n", 2, asList, "a 1000, b 2000, c 500", "0.01"},
		"near a run":         {"account,amount\na,9\nb,8\nc,6\nd,7\ne,9\nTotal,24\n", 0, asList, wrong, ""},
		"near tiny rows":     {"account,amount\na,0.09\nb,0.08\nc,0.06\nd,0.07\nTotal,0.15\n", 2, asList, wrong, ""},
		"without a label":    {plans + ",Fee,30.01\n", 2, asList, "it has no account", ""},
		"a dated total":      {datedRows + "2026-10-31,Total,45.01\n", 2, statement, doubtful, ""},
		"an invoice": {
			"date,text,amount\n2026-10-01,x,10\n2026-10-02,y,9.99\n2026-10-31,Total for October,20\n", 2, statement, doubtful, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, report, err := balances(t, c.content, "EUR", c.scale, c.flags)
			checkOutcome(t, got, err, c.want)
			if c.difference == "" || err != nil {
				return
			}
			if warnings := strings.Join(report.Summary.Warnings, "\n"); !strings.Contains(warnings, "a difference of "+c.difference) {
				t.Errorf("the difference of %s is not named: %q", c.difference, warnings)
			}
		})
	}
}

// In each file, a row equals its neighbours by chance.
func TestHonestFilesCauseNoDoubt(t *testing.T) {
	for name, c := range map[string]struct {
		content string
		flags   func(*Options)
	}{
		"customers who never logged in": {
			"account,last_login,amount\na,2026-11-02,5\nb,2026-12-20,5\nc,,10\nd,2026-10-08,23.10\ne,,7.15\nf,2026-12-01,19.85\n", asList,
		},
		"one customer without a phone": {"account,phone,amount\na,0150,7\nb,0151,5\nc,0152,5\nd,,10\ne,0153,1\n", asList},
		"digits in email addresses": {
			"account,email,amount\na,a1@example.com,5\nb,b2@example.com,5\nc,c@example.com,10\nd,d4@example.com,1\n", asList,
		},
		"rows of 0": {"account,phone,amount\na,0151,5\nb,0152,0\nc,,5\nd,0153,1\n", asList},
		"firms": {
			"account,name,amount\na,Alder,49\nb,Total Fitness,49\nc,Birch,49\nd,Golden Dim Sum,49\ne,Cedar,49\n", asList,
		},
		"a firm and a run": {"account,name,amount\na,Alder,7\nb,Birch,5\nc,Cedar,5\nd,Total Fitness,10\ne,Elm,1\n", asList},
		"a firm with several rows": {
			"id,account,name,amount\n1,a,Alder,3\n2,b,Total Fitness,5\n3,b,Total Fitness,5\n4,b,Total Fitness,10\n5,c,Elm,1\n", signed,
		},
		"an id, an account and a time": {
			"id,account,date,model,amount\n1,a,2026-10-01,chat-4,1\n2,a,2026-10-02,chat-4,2\n3,a,2026-10-03,speech,3\n4,a,2026-10-04,chat-4,9\n",
			with(signed, dated),
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, report, err := balances(t, c.content, "EUR", 2, with(c.flags, inMajorUnits))
			if err != nil {
				t.Fatal(err)
			}
			if s := report.Summary; len(s.Warnings)+len(s.TotalLines) > 0 {
				t.Error(s.Text())
			}
		})
	}
}

// A chart of accounts gives its subtotals an account too. Neither of these covers a whole group.
func TestLabelledSubtotalsWithAnAccount(t *testing.T) {
	const rows = "account,name,amount\nz,Cash,3\na,Rent,10\nb,Fuel,4\neu,%s,14\nc,Rent,20\nus,%[1]s,20\nd,Tax,1\n"
	for _, label := range []string{"Total", "Subtotal"} {
		checkDoubt(t, fmt.Sprintf(rows, label), asList, []int{5, 7}, "a 1000, b 400, c 2000, d 100, z 300")
	}
}

func TestBoxWithoutItsLowerEdge(t *testing.T) {
	const edge = "+---------+--------+\n"
	const cut = edge + "| account | amount |\n" + edge + "| a       |   1.50 |\n"
	for content, isCut := range map[string]bool{cut: true, cut + edge: false} {
		_, report, err := balances(t, content, "EUR", 2, asList)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(report.Summary.Warnings, "\n"); strings.Contains(got, "no lower edge") != isCut {
			t.Errorf("%s: %q", content, got)
		}
	}
}
