package importer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
)

// A file's own totals are checked, and never booked. This file also finds the rows that are booked
// as movements, but may be totals.

// readTotals finds the totals among all rows, before any row is left out.
func (r *reading) readTotals(ctx context.Context, o *run) (err error) {
	var lookupErr error
	exists := map[string]bool{}
	r.totals, err = r.table.FindTotals(ctx, table.TotalSearch{
		ID: r.id, Account: r.account, Time: r.time, Kind: r.kind,
		Amounts: [2]int{max(r.amount, r.credit), r.debit}, Places: uint32(max(0, r.Places(r.scale))), Notation: r.notation,
		Asset: r.asset,
		IsDebit: func(cells []string) bool {
			var parsed row
			_, err := r.parseAmount(cells, &parsed)
			return err == nil && !parsed.credit
		},
		IsAccount: func(name string) bool {
			if _, known := exists[name]; !known && lookupErr == nil && IsAccount(name) {
				var ledgers map[string]string
				ledgers, lookupErr = o.ledgersOf(ctx, []string{name})
				exists[name] = ledgers[name] == o.Ledger
			}
			return exists[name]
		},
		Unchecked: func(column int, label string) bool {
			return slices.ContainsFunc(r.leaveOut, func(l leaveOut) bool {
				return l.column == column && slices.ContainsFunc(l.values, func(value string) bool { return strings.EqualFold(value, label) })
			})
		},
	})
	return cmp.Or(err, lookupErr)
}

// checkTotals stops the import if the rows do not add up to a total.
func (p *plan) checkTotals(r *reading) {
	const ifData = "If that row is a customer, open the account first. If it is a movement, change its label"
	if line := r.totals.Unsure; line > 0 {
		p.summary.warn("line %d is read as a total, and is not imported. If that row is a movement, change its label", line)
	}
	if w := r.totals.Wrong; w != nil {
		p.report(evidence{
			topic: aboutBalance,
			finding: fmt.Sprintf("line %d, which says %.80q, has a total of %s, but the rows add up to %s. That line is not imported",
				w.Line, w.Label, w.Stated, w.Sum),
			advice: "Check that no row is missing or changed. " + ifData,
			unless: "only the total is wrong",
		}, r.Accept)
	}
}

// suspectedTotal is evidence that counts only if its row would be sent.
type suspectedTotal struct {
	evidence
	line int
}

// totalColumn returns the position of the cell that labels a row as a total; -1 if there is none.
func totalColumn(row []string) int {
	return slices.IndexFunc(row, func(text string) bool { return cells.ReadTotalLabel(text) >= cells.TotalOrName })
}

// findTotals returns the rows that may be totals. Only the last row can stop the import, and only
// below several rows, because two equal payments to a shop named Total are no sum. Bad rows may be
// the reason why a total differs from the sum.
func (d *balanceDetector) findTotals(hasBadRows bool) (found []suspectedTotal) {
	if d.rows < 2 || len(d.evidence()) > 0 {
		return nil
	}
	labelled := totalColumn(d.last.cells) >= 0 && totalColumn(d.last.cells) != totalColumn(d.prev.cells)
	switch {
	case d.lastIsSum && (labelled || d.rows > 2):
		found = append(found, d.suspect(d.last, "is the last row, and its amount is the sum of the rows above", labelled && d.rows > 2))
	case labelled && hasBadRows:
		found = append(found, d.suspect(d.last, "is the last row, and may be a total that includes the bad rows", true))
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
