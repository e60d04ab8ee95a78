package importer

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/migrate/cells"
)

func inMinorUnits(o *Options) { o.MinorUnits = true }
func inMajorUnits(o *Options) { o.MajorUnits = true }
func rounded(o *Options)      { o.Round = true }

func inUnit(unit cells.Unit) func(*Options) { return func(o *Options) { o.Unit = unit } }

func TestUnitsOfAFile(t *testing.T) {
	cents := func(o *Options) { o.Amount = "amount_cents" }
	accepted := accept(aboutUnit)
	expecting := func(o *Options) { o.Expect = "after" }
	for name, c := range map[string]struct {
		content       string
		scale         uint32
		flags         func(*Options)
		want, warning string
	}{
		"no flag":           {"amount\n1250\n99\n", 2, with(), "1250 is read as 1250.00. If it means 12.50, give --unit 0.01", ""},
		"floats":            {"amount\n1250.0\n99.0\n", 2, with(), "If it means 12.50, give --unit 0.01", ""},
		"a wide decimal":    {"amount\n1250.000000000000000000000000000000\n", 2, with(), "give --unit 0.01", ""},
		"floats as advised": {"amount\n1250.0\n99.0\n", 2, inUnit("0.01"), "a 1349", ""},
		"zero cents":        {"amount\n1250.00\n", 6, with(), "a 1250000000", ""},
		"one has decimals":  {"amount\n1250\n0.99\n", 2, with(), "a 125099", ""},
		"a ledger without":  {"amount\n1250\n", 0, with(), "a 1250", ""},
		"major":             {"amount\n1250\n", 2, inMajorUnits, "a 125000", ""},
		"minor":             {"amount,after\n1250,1250\n-99,1151\n", 2, with(inMinorUnits, expecting), "a 1151", ""},
		"both":              {"amount\n1\n", 2, with(inMinorUnits, inMajorUnits), "not both", ""},
		"a fraction":        {"amount\n12.50\n", 2, inMinorUnits, "not a whole number of minor units", ""},
		"minor, rounded":    {"amount\n12.50\n", 2, with(inMinorUnits, rounded, accepted), "a 13", "reads 100.00 as 1.00"},
		"major, rounded":    {"amount\n1.0050\n0.0049\n-0.0250\n", 2, rounded, "a 98", ""},
		"rounded once":      {"amount\n100.4\n0.4\n", 2, with(inMinorUnits, totalled, accepted), "a 101", "has decimals"},
		"named cents":       {"amount_cents\n1250\n", 2, cents, "Give --unit 0.01", ""},
		"cents as advised":  {"amount_cents\n1250\n", 2, with(cents, inMinorUnits), "a 1250", ""},
		"a finer ledger":    {"amount_cents\n1250\n", 6, with(cents, inMinorUnits), "100 is read as 0.000100 EUR", ""},
		"a named unit":      {"amount,after\n1250,1250\n-99,1151\n", 6, with(inUnit("0.01"), expecting), "a 11510000", ""},
		"a part of a cent":  {"amount\n12.5\n", 6, with(inUnit("0.01"), accepted), "a 125000", "but --unit 0.01 reads it as 0.125"},
		"a finer unit":      {"amount\n12500000\n", 2, inUnit("0.000001"), "a 1250", ""},
		"too fine":          {"amount\n12505000\n", 2, inUnit("0.000001"), "--round rounds it", ""},
		"finer, rounded":    {"amount\n12505000\n", 2, with(inUnit("0.000001"), rounded), "a 1251", ""},
		"finer, added up":   {"amount\n4000\n4000\n", 2, with(inUnit("0.000001"), totalled), "a 1", ""},
		"cents, added up":   {"amount\n1250\n99\n", 6, with(inUnit("0.01"), totalled), "a 13490000", ""},
		"a unit of 1":       {"amount\n1250\n", 2, inUnit("1"), "a 125000", ""},
		"unit and minor":    {"amount\n1\n", 2, with(inUnit("0.01"), inMinorUnits), "--unit or --minor-units, not both", ""},
		"cents by name":     {"amount_cents\n1250\n", 6, with(cents, inUnit("0.01")), "a 12500000", ""},
		"not cents":         {"amount_cents\n1250\n", 6, with(cents, inUnit("0.001")), "100 is read as 0.100 EUR. Give --unit 0.01", ""},
		"minor is no cent":  {"amount\n1250\n", 6, inMinorUnits, "reads 1250 as 0.001250. If it means 12.50, give --unit 0.01", ""},
		"whole, scale 6":    {"amount\n1250\n", 6, with(), "If it means 12.50, give --unit 0.01", ""},
		"uncharged":         {"amount,uncharged\n1.00,0.50\n", 2, with(), "a 100", `"uncharged" are not imported`},
	} {
		t.Run(name, func(t *testing.T) {
			got, report, err := balancesAsGiven(t, c.content, "EUR", c.scale, with(untimed, c.flags))
			checkOutcome(t, got, err, c.want)
			if err != nil {
				return
			}
			said := strings.Join(report.Summary.Warnings, "\n")
			if !report.Clean() || !strings.Contains(said, c.warning) || c.warning == "" && said != "" {
				t.Errorf("warnings %q, want %q: %+v", said, c.warning, report)
			}
		})
	}
}

func TestAnotherUnitBooksNothingTwice(t *testing.T) {
	const file = "id,account,date,amount\n1,a,2026-10-01,1250\n2,a,2026-10-02,99\n"
	for name, flags := range map[string]func(*Options){"ids": signed, "content": statement, "untimed": untimed, "total": totalled} {
		t.Run(name, func(t *testing.T) {
			runSteps(t, newFakeStore(), flags, []step{
				{content: file, flags: inMinorUnits, want: 1349},
				{content: file, want: 1349, says: "conflict"},
				{content: file, flags: inMinorUnits, want: 1349},
			})
		})
	}
}

// The store has never seen the ids of skipped duplicates, so the store cannot refuse them.
func TestAnotherUnitBooksNoSkippedDuplicate(t *testing.T) {
	const (
		file    = "date,text,amount\n2026-10-01,x,1250\n"
		renamed = "date,note,amount\n2026-10-01,x,1250\n"
		edited  = "date,text,amount\n2026-10-01,y,1250\n"
	)
	skipping := duplicates(skipDuplicates)
	for name, c := range map[string]struct {
		again string
		flags func(*Options)
	}{
		"other columns":           {renamed, statement},
		"other columns, no time":  {renamed, with(untimed, skipping)},
		"a changed cell":          {edited, with(statement, skipping)},
		"a changed cell, no time": {edited, with(untimed, skipping)},
	} {
		t.Run(name, func(t *testing.T) {
			runSteps(t, newFakeStore(), c.flags, []step{
				{content: file, flags: inMinorUnits, want: 1250},
				{content: c.again, flags: inMinorUnits, want: 1250},
				{content: c.again, want: 1250, says: "another unit"},
				{content: c.again + "2026-10-02,z,0.01\n", want: 126251}, // cannot be cents
			})
			runSteps(t, newFakeStore(), c.flags, []step{
				{content: file, want: 125000},
				{content: c.again, flags: inMinorUnits, want: 125000, says: "another unit"},
				{content: c.again, flags: with(inMinorUnits, duplicates(importDuplicates)), want: 126250},
			})
		})
	}
}

func TestNamedUnitBooksNoSkippedDuplicate(t *testing.T) {
	runSteps(t, newFakeStore(), statement, []step{
		{content: "date,text,amount\n2026-10-01,x,1250\n", want: 125000},
		{content: "date,note,amount\n2026-10-01,x,1250\n", flags: inUnit("0.1"), want: 125000, says: "another unit"},
	})
}

func TestHundredfoldAmountIsNotAnotherUnit(t *testing.T) {
	runSteps(t, newFakeStore(), untimed, []step{
		{content: "date,text,amount\n2026-10-01,x,5\n", want: 500},
		{content: "date,note,amount\n2026-10-01,x,500\n", want: 500, says: "another unit"},
		{content: "date,note,amount\n2026-11-01,y,500\n2026-11-02,z,30\n", want: 53500},
	})
}
