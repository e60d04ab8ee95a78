package importer

import (
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/xlsx"
)

func TestCellsOfWorkbooks(t *testing.T) {
	const (
		header       = "id|account|kind|amount|note"
		uncalculated = "<c><f>3*4.5</f><v>0</v></c>"
		failed       = `<c t="e"><f>VLOOKUP(1,A:A,1)</f><v>#N/A</v></c>`
	)
	for name, c := range map[string]struct {
		book  xlsx.Book
		scale uint32
		want  string // balances, or what the error says
	}{
		"ids in text cells": {xlsx.Rows(header, "1735171200.123456|a|credit|5", "1735171200.123457|a|credit|5"), 2, "a 1000"},
		"a long amount and account as text": {
			xlsx.Rows(header, "1|4711081500.1234567|credit|1.234567890123456789"), 18, "4711081500.1234567 1234567890123456789",
		},
		"numbers as they are stored": {
			xlsx.Rows(header, "1|a|credit|<c><v>19.989999999999998</v></c>", "2|b|credit|<c><v>1E+05</v></c>", "3|c|credit|<c><v>1.5e+3</v></c>"),
			2, "a 1999, b 10000000, c 150000",
		},
		"a formula that a library left at 0": {
			xlsx.Rows(header, "1|a|credit|5", "2|b|credit|"+uncalculated).Recalculated(), 2, `line 3: column "amount" has a formula that was never`,
		},
		"a formula without a value":  {xlsx.Rows(header, "1|a|credit|<c><f>1+1</f><v/></c>"), 2, "never calculated"},
		"a row of such formulas":     {xlsx.Rows(header, strings.Repeat("<c><f>X1</f></c>|", 4)+"<c/>"), 2, "line 2: column"},
		"a formula that gave 0":      {xlsx.Rows(header, "1|a|credit|5", "2|b|credit|"+uncalculated), 2, "a 500, b 0"},
		"a formula with its result":  {xlsx.Rows(header, "1|a|credit|<c><f>3*4.5</f><v>13.5</v></c>").Recalculated(), 2, "a 1350"},
		"an uncalculated total":      {xlsx.Rows(header, "1|a|credit|5", "Total|<c/>|<c/>|"+uncalculated).Recalculated(), 2, "a 500"},
		"an error as the account":    {xlsx.Rows(header, "1|"+failed+"|credit|6"), 2, `line 2: column "account" has the error #N/A`},
		"an error pasted as text":    {xlsx.Rows(header, "1|#NV|credit|6"), 2, "error value from a spreadsheet formula"},
		"an error in another column": {xlsx.Rows(header, "1|a|credit|6|"+failed), 2, "a 600"},
		"a sheet that is cut short":  {xlsx.Rows(header, "1|a|credit|5", "2|a|credit|<c><v>5"), 2, "is damaged"},
	} {
		t.Run(name, func(t *testing.T) {
			got, _, err := balances(t, c.book.String(), "EUR", c.scale, func(o *Options) { o.Floor = "0" })
			checkOutcome(t, got, err, c.want)
		})
	}
}

func TestHiddenRowsAreCounted(t *testing.T) {
	book := xlsx.Rows("id|account|kind|amount", "1|a|credit|1", "2|a|credit|2", "3|a|credit|4")
	book.Hidden = []int{3, 4}
	got, report, err := balances(t, book.String(), "EUR", 2, with())
	if err != nil || got != "a 700" || !strings.Contains(report.Summary.Text(), "2 rows hidden in the workbook, imported like the others") {
		t.Errorf("%s, %+v, %v", got, report, err)
	}
}
