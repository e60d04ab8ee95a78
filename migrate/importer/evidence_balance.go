package importer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
)

// balanceLabels name a balance, if nothing else stands beside them but DateWords and digits.
var balanceLabels = cells.SetOf(`balance, closing balance, ending balance, end balance, final balance, new balance, current balance,
	account balance, statement balance, available balance, balance carried forward, carried forward, balance c f, closing bal,
	saldo, endsaldo, schlusssaldo, abschlusssaldo, neuer saldo, kontostand, neuer kontostand, endbestand,
	solde, solde final, nouveau solde, saldo final, saldo finale, eindsaldo, utgående saldo`)

// balanceDetector finds a closing balance among the movements: as the last row, or as the first
// row of a file that starts with the newest. A file in which every row is the balance of another
// account is a list of opening credits, and is no evidence.
type balanceDetector struct {
	*reading
	rows                      int
	first, second, prev, last seenRow
}

type seenRow struct {
	row
	cells []string
}

func (d *balanceDetector) see(cells []string, parsed *row) {
	d.prev, d.last = d.last, seenRow{*parsed, append(d.prev.cells[:0], cells...)}
	switch d.rows++; d.rows {
	case 1:
		d.first = seenRow{*parsed, slices.Clone(cells)}
	case 2:
		d.second = seenRow{*parsed, slices.Clone(cells)}
	}
}

func (d *balanceDetector) evidence() []evidence {
	if d.rows < 2 {
		return nil
	}
	found := d.labelled(d.last, d.prev)
	if d.firstIsClosing() {
		found = append(found, d.labelled(d.first, d.second)...)
	}
	return found
}

// closingWords tell a closing balance from an opening one.
var closingWords = cells.SetOf(`closing, ending, end, final, finale,
	endsaldo, schlusssaldo, abschlusssaldo, endbestand, eindsaldo, utgående`)

// firstIsClosing reports whether a balance in the first row is a closing one, because the row is
// the newest or says so. Otherwise it is the opening one: see checkOpeningBalance.
func (d *balanceDetector) firstIsClosing() bool {
	newestFirst, column := d.first.eventTime > d.last.eventTime, labelColumn(d.first.cells, balanceLabels)
	saysClosing := column >= 0 && slices.ContainsFunc(cells.Words(d.first.cells[column]), closingWords.Has)
	return newestFirst || saysClosing
}

// labelled returns evidence if a row is labelled as a balance, unlike the row next to it.
func (d *balanceDetector) labelled(r, neighbour seenRow) []evidence {
	column := labelColumn(r.cells, balanceLabels)
	isOfAnotherAccount := r.account != neighbour.account && column != d.account
	isDeclared := slices.Contains(d.movementLines, r.line)
	if column < 0 || labelColumn(neighbour.cells, balanceLabels) >= 0 || isOfAnotherAccount || isDeclared {
		return nil
	}
	label := cell(r.cells, column)
	return []evidence{{
		topic:   aboutBalance,
		finding: fmt.Sprintf("line %d says %.80q, so its amount looks like a balance, not a movement", r.line, label),
		advice:  "Leave it out with --leave-out " + shellQuoted(d.table.Header()[column]+"="+label),
		unless:  "it is a movement",
	}}
}

// labelColumn returns the position of the cell that has one of the labels; -1 if there is none.
func labelColumn(row []string, labels cells.WordSet) int {
	return slices.IndexFunc(row, func(text string) bool {
		words := slices.DeleteFunc(cells.Words(text), func(word string) bool { return cells.DateWords.Has(word) || commonCurrencies.Has(word) })
		return labels.Has(strings.Join(words, " "))
	})
}
