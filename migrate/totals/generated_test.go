package totals

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/migrate/table"
)

// These tests measure both sides of the search: what it costs tables without a total, and what it
// catches in tables with totals. The seeds are fixed.

type dice struct{ *rand.Rand }

func newDice(seed int) dice { return dice{rand.New(rand.NewPCG(uint64(seed), 1))} }

func (d dice) chance(share float64) bool { return d.Float64() < share }

func (d dice) maybe(share float64, text string) string {
	if d.chance(share) {
		return text
	}
	return ""
}

func (d dice) oneOf(texts ...string) string { return texts[d.IntN(len(texts))] }

func (d dice) day() string { return fmt.Sprintf("2026-%02d-%02d", 1+d.IntN(12), 1+d.IntN(28)) }

// balance is often 0 or a welcome credit, so many rows equal their neighbours.
func (d dice) balance() string {
	return d.oneOf("0.00", "5.00", money(int(math.Exp(7.5+1.3*d.NormFloat64()))))
}

func money(cents int) string { return fmt.Sprintf("%d.%02d", cents/100, cents%100) }

// layout is a header, whose last column has the amount, and the columns that are imported.
type layout struct{ header, id, account, time string }

func (l layout) find(t *testing.T, rows []string) []Finding {
	t.Helper()
	text := l.header + "\n" + strings.Join(rows, "\n")
	in, err := table.Open(t.Context(), "-", strings.NewReader(text), table.Options{Delimiter: ","})
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	names := strings.Split(l.header, ",")
	if err := in.FindHeader(t.Context(), names); err != nil {
		t.Fatal(err)
	}
	found, err := Find(t.Context(), in, Search{
		ID: slices.Index(names, l.id), Time: slices.Index(names, l.time), Kind: -1, Accounts: [2]int{slices.Index(names, l.account), -1},
		Amounts: [2]int{len(names) - 1, -1}, Places: 2, CentPlaces: 2,
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func stops(f Finding) bool { return f.Verdict == Wrong || f.Verdict == Doubtful }

type honestShape struct {
	layout
	row func(d dice, n int) string
}

func customers(header string, cells func(dice) string) honestShape {
	return honestShape{layout{header: "customer," + header + ",balance", id: "customer", account: "customer"}, func(d dice, n int) string {
		return fmt.Sprintf("c%d,%s,%s", n, cells(d), d.balance())
	}}
}

var honestShapes = []honestShape{
	customers("created,last_login", func(d dice) string { return d.day() + "," + d.maybe(0.8, d.day()) }),
	customers("email,phone", func(d dice) string { return "ann" + d.maybe(0.3, "7") + "@example.com," + d.maybe(0.6, "+15550101") }),
	customers("phone", func(d dice) string { return d.maybe(0.98, "+15550101") }),
	customers("vat_number", func(d dice) string { return d.maybe(0.1, "DE1234") }),
	customers("company", func(d dice) string { return "Alder" + d.maybe(0.02, d.oneOf(" Dim Sum", " Total")) }),
	{layout{"id,account,created,model,amount", "id", "account", "created"}, func(d dice, n int) string {
		return fmt.Sprintf("u%d,c%d,%s,%s,%d.00", n, d.IntN(3), d.day(), d.oneOf("chat-4", "chat-4", "chat-4-mini", "speech"), 1+d.IntN(10))
	}},
	{layout{header: "date,text,invoice,amount", time: "date"}, func(d dice, n int) string {
		return fmt.Sprintf("%s,top-up,%s,%s", d.day(), d.maybe(0.8, fmt.Sprint("INV-", n)), d.oneOf("5.00", "10.00", "20.00", "50.00"))
	}},
	{layout{header: "date,payee,amount", time: "date"}, func(d dice, _ int) string {
		return fmt.Sprintf("%s,%sShop,-%s", d.day(), d.maybe(0.05, "Total "), money(100+d.IntN(9000)))
	}},
}

func TestHonestTablesAreRarelyDoubted(t *testing.T) {
	var tables, stopped, warned int
	for _, shape := range honestShapes {
		for _, size := range slices.Concat(slices.Repeat([]int{10, 100}, 40), []int{1000, 5000}) {
			tables++
			d, rows := newDice(tables), make([]string, size)
			for n := range rows {
				rows[n] = shape.row(d, n)
			}
			found := shape.find(t, rows)
			switch {
			case slices.ContainsFunc(found, func(f Finding) bool { return f.Verdict == Total }):
				t.Errorf("table %d loses a row: %+v", tables, found)
			case slices.ContainsFunc(found, stops):
				stopped++
			case len(found) > 0:
				warned++
			}
		}
	}
	t.Logf("of %d tables, %d stop and %d warn", tables, stopped, warned)
	if 200*stopped > tables || 50*warned > tables {
		t.Error("at most 1 table in 200 may stop, and 1 in 50 warn")
	}
}

// totalsShape has the forms of a row and of a total.
type totalsShape struct {
	layout
	row, total   string
	mayLackADate bool
}

var totalsShapes = []totalsShape{
	{layout{header: "account,amount", id: "account", account: "account"}, "c{n}", "{label}", false},
	{layout{header: "account,since,amount", id: "account", account: "account"}, "c{n},{day}", "{label},", true},
	{layout{header: "date,text,amount", time: "date"}, "{day},rent", "{day},{label}", false},
	{layout{header: "date,text,amount"}, "{day},rent", "{day},{label}", true},
	{layout{"id,account,date,text,amount", "id", "account", "date"}, "t{n},ann,{day},rent", ",{account},{day},{label}", false},
}

// generate returns up to three groups with their subtotals, and the lines of all totals. A row may
// stand above the groups, and a grand total below them.
func (s totalsShape) generate(d dice, label, grandLabel string) (rows []string, totalLines []int) {
	isDated, isAbove, hasGaps := d.chance(0.35), d.chance(0.25), s.mayLackADate && d.chance(0.2)
	all := 0
	addRow := func(cents int) {
		day := d.day()
		if hasGaps {
			day = d.maybe(0.7, day)
		}
		rows = append(rows, strings.NewReplacer("{n}", fmt.Sprint(len(rows)), "{day}", day).Replace(s.row)+","+money(cents))
		all += cents
	}
	addTotal := func(text string, cents int) {
		cells := strings.NewReplacer("{label}", text, "{day}", "", "{account}", "")
		if isDated {
			cells = strings.NewReplacer("{label}", text, "{day}", "2026-12-31", "{account}", "ann")
		}
		rows = append(rows, cells.Replace(s.total)+","+money(cents))
		totalLines = append(totalLines, len(rows)+1)
	}
	if d.chance(0.15) {
		addRow(100 + d.IntN(99_900))
	}
	regions := []string{"Europe", "Asia", "Africa"}[:1+d.IntN(3)]
	for _, region := range regions {
		amounts, sum := make([]int, 1+d.IntN(4)), 0
		for i := range amounts {
			amounts[i] = 100 + d.IntN(99_900)
			sum += amounts[i]
		}
		text := strings.ReplaceAll(label, "{}", region)
		if isAbove {
			addTotal(text, sum)
		}
		for _, cents := range amounts {
			addRow(cents)
		}
		if !isAbove {
			addTotal(text, sum)
		}
	}
	if len(regions) > 1 && d.chance(0.4) {
		addTotal(grandLabel, all)
	}
	return rows, totalLines
}

// A table is missed if the search names none of its totals.
func TestTotalsAreRarelyMissed(t *testing.T) {
	const tables = 100
	for _, c := range []struct {
		label, grandLabel string
		maxMissed         int
	}{
		{"Subtotal", "Grand Total", 0},
		{"Total", "Grand Total", 1},
		{"{} Total", "Grand Total", 2},
		{"Total for {}", "Grand Total", 3},
		{"Celkem {}", "Celkem", 44}, // an unknown word shows only by an empty account or a missing key
	} {
		missed := 0
		for seed := range tables {
			shape := totalsShapes[seed%len(totalsShapes)]
			rows, totalLines := shape.generate(newDice(seed), c.label, c.grandLabel)
			isNamed := false
			for _, f := range shape.find(t, rows) {
				isTotal := slices.Contains(totalLines, f.Line)
				isNamed = isNamed || isTotal
				if f.Verdict == Total && !isTotal {
					t.Errorf("%s is dropped from\n%s", f.Text, strings.Join(rows, "\n"))
				}
			}
			if !isNamed {
				missed++
			}
		}
		if missed > c.maxMissed {
			t.Errorf("%q: %d of %d tables are missed, want at most %d", c.label, missed, tables, c.maxMissed)
		}
	}
}
