package importer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
)

// A row of totals without an id, an account and a time is skipped when it is read. This file finds
// one that looks like a movement.

// totalFillers may stand beside the label of a total, as in "Total for the month".
var totalFillers = cells.SetOf(`for, the, all, this, to, amount, net, period, month, monthly, year, q, statement, accounts, customers,
	transactions, credits, debits, für, monat, betrag, umsätze, januar, februar, märz, mai, juni, juli, oktober, dezember`)

// suspectedTotal is evidence that counts only if its row would be sent.
type suspectedTotal struct {
	evidence
	line int
}

// totalColumn returns the position of the cell that labels a row as a total; -1 if there is none.
func totalColumn(row []string) int {
	return slices.IndexFunc(row, func(text string) bool {
		words := slices.DeleteFunc(cells.Words(text), func(word string) bool {
			return dateWords.Has(word) || commonCurrencies.Has(word) || totalFillers.Has(word)
		})
		return cells.SumLabel(strings.Join(words, " "))
	})
}

// findTotals returns the rows that may be totals. Only the last row can stop the import, and only
// below several rows, because two equal payments to a shop named Total are no sum.
func (d *balanceDetector) findTotals() (found []suspectedTotal) {
	if d.rows < 2 || len(d.evidence()) > 0 {
		return nil
	}
	labelled := totalColumn(d.last.cells) >= 0 && totalColumn(d.last.cells) != totalColumn(d.prev.cells)
	switch {
	case d.lastIsSum && (labelled || d.rows > 2):
		found = append(found, d.suspect(d.last, "is the last row, and its amount is the sum of the rows above", labelled && d.rows > 2))
	case labelled:
		found = append(found, d.suspect(d.last, "is the last row", false))
	}
	if d.subtotal.line != 0 && d.subtotal.line != d.last.line {
		found = append(found, d.suspect(d.subtotal, "has the sum of the rows above", false))
	}
	if totalColumn(d.first.cells) >= 0 && totalColumn(d.second.cells) < 0 && 2*d.first.signedUnits() == d.net+d.last.signedUnits() {
		found = append(found, d.suspect(d.first, "is the first row", false))
	}
	return found
}

func (d *balanceDetector) suspect(r seenRow, why string, stops bool) suspectedTotal {
	e := evidence{
		topic: aboutBalance, finding: fmt.Sprintf("line %d %s", r.line, why), advice: "If it is a total, remove it",
		unless: "it is a movement", onlyWarns: !stops,
	}
	if column := totalColumn(r.cells); column >= 0 {
		label := cell(r.cells, column)
		e.finding = fmt.Sprintf("line %d, which says %.80q, %s", r.line, label, why)
		e.advice = "If it is a total, leave it out with --leave-out " + shellQuoted(d.table.Header()[column]+"="+label)
	}
	return suspectedTotal{e, r.line}
}

// reportTotals runs after the rows of unusable accounts were dropped.
func (r *run) reportTotals() {
	for _, total := range r.plan.suspectedTotals {
		if !r.plan.badLines.has(total.line) {
			r.plan.report(total.evidence, r.Accept)
		}
	}
}
