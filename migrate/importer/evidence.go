package importer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/cells"
)

// Topics of evidence. They are the values of Mapping.Accept.
const (
	aboutCurrency = "currency"
	aboutKind     = "kind"
	aboutStatus   = "status"
	aboutBalance  = "balance"
	aboutFees     = "fees"
	aboutTerms    = "terms"
	aboutDebts    = "debts"
	aboutUnit     = "unit"
	aboutRepeats  = "repeats"
	aboutLastLine = "last-line"
	aboutExpired  = "expired"
	aboutOrder    = "order"
	aboutNames    = "names"
)

// Topics are the values that Mapping.Accept can have.
var Topics = []string{
	aboutCurrency, aboutKind, aboutStatus, aboutBalance, aboutFees, aboutTerms, aboutDebts, aboutUnit, aboutRepeats, aboutLastLine,
	aboutExpired, aboutOrder, aboutNames,
}

// evidence is something in a file that contradicts the way in which it is read, such as a column
// that names another currency than the ledger's. It stops the import, unless the mapping accepts
// its topic. A warning would not do, because a nightly job has no reader.
type evidence struct {
	topic string
	// finding says what the file has, and advice how to read it correctly.
	finding, advice string
	// unless completes the sentence "If ..., --accept goes on". Empty: --accept is not advised.
	unless string
	// onlyWarns means that the import goes on.
	onlyWarns bool
}

// detector looks for evidence of one topic.
type detector interface {
	// see examines a row that moves money. The cells are valid only during the call.
	see(cells []string, parsed *row)
	// evidence returns what was found in all rows.
	evidence() []evidence
}

func newDetectors(r *reading, summary *Summary) []detector {
	if r.LabelsOnly {
		return nil
	}
	amounts := newCurrencyDetector(r)
	return []detector{
		amounts, newPriceDetector(amounts), newKindDetector(r), &markDetector{reading: r}, newStatusDetector(r, summary),
		&balanceDetector{reading: r}, newFeeDetector(r), newTermsDetector(r), &hiddenGrantsDetector{reading: r}, newDebtDetector(r),
	}
}

// reportEvidence reports what the detectors found, and keeps what only the store can judge.
func (p *plan) reportEvidence(detectors []detector, accepted []string) {
	for _, d := range detectors {
		for _, e := range d.evidence() {
			p.report(e, accepted)
		}
		if balances, ok := d.(*balanceDetector); ok {
			p.opening = balances.findOpening()
		}
	}
}

// report stops the import for a piece of evidence, or warns if the mapping accepts its topic.
func (p *plan) report(e evidence, accepted []string) {
	switch {
	case slices.Contains(accepted, e.topic):
		p.summary.remind("%s (accepted)", e.finding)
	case e.onlyWarns:
		p.summary.warn("%s", e.text())
	case e.unless == "":
		p.stop(e.text())
	default:
		p.stop(fmt.Sprintf("%s. If %s, --accept %s imports the file anyway", e.text(), e.unless, e.topic))
	}
}

func (e evidence) text() string { return strings.TrimSuffix(e.finding+". "+e.advice, ". ") }

// unitEvidence returns the doubt about the unit of some numbers. If they are whole, the doubt names
// the flag for each reading.
func unitEvidence(check *cells.UnitCheck, units cells.Units, scale uint32, asset string) []evidence {
	e := evidence{topic: aboutUnit, finding: check.Warning(units, scale, asset)}
	if e.finding == "" {
		return nil
	}
	if check.HasDecimals(scale, asset) {
		e.unless = "it is read correctly"
	}
	return []evidence{e}
}

// tally counts the rows that have something in common, and keeps the first as an example.
type tally struct {
	rows   int
	line   int
	text   string
	credit bool
}

func (t *tally) add(parsed *row, text string) {
	if t.rows++; t.rows == 1 {
		t.line, t.text, t.credit = parsed.line, strings.Clone(text), parsed.credit
	}
}

// where names the rows, such as "line 3 and 2 more rows".
func (t *tally) where() string {
	if t.rows == 1 {
		return fmt.Sprintf("line %d", t.line)
	}
	return fmt.Sprintf("line %d and %s", t.line, render.Count(t.rows-1, "more row", "more rows"))
}

func kindName(credit bool) string {
	if credit {
		return "credit"
	}
	return "debit"
}

// phrase returns the words of a cell, without digits and punctuation.
func phrase(text string) string { return strings.Join(cells.Words(text), " ") }

// shellQuoted returns an argument in a form that can be pasted into a shell.
func shellQuoted(argument string) string {
	return "'" + strings.ReplaceAll(strings.ToValidUTF8(oneLine.Replace(argument), "?"), "'", `'\''`) + "'"
}
