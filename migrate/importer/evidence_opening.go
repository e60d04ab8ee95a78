package importer

import (
	"context"
	"fmt"
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"

	"github.com/ballastdb/ballast/migrate/cells"
)

var openingLabels = cells.SetOf(`opening balance, beginning balance, starting balance, start balance, initial balance, previous balance,
	balance brought forward, brought forward, balance forward, balance b f, opening bal,
	anfangssaldo, startsaldo, eröffnungssaldo, alter saldo, alter kontostand, anfangsbestand, saldovortrag,
	solde initial, ancien solde, solde précédent, saldo inicial, saldo anterior, saldo iniziale, beginsaldo, ingående saldo`)

// openingBalance is a row that says what an account had before the file's movements. It belongs in
// the books with the account's first statement. With a later one, it would count the earlier
// statements again. Only the account's entries can tell which it is.
type openingBalance struct {
	row
	column, label string
}

// findOpening returns the opening balance, or nil. It is the first row, or the last one in a file
// that starts with the newest.
func (d *balanceDetector) findOpening() *openingBalance {
	if d.rows < 2 || d.Total {
		return nil
	}
	at := func(r, neighbour seenRow, labels cells.WordSet) *openingBalance {
		column := labelColumn(r.cells, labels)
		if column < 0 || labelColumn(neighbour.cells, labels) >= 0 || r.account != neighbour.account {
			return nil
		}
		return &openingBalance{r.row, d.table.Header()[column], cell(r.cells, column)}
	}
	if found := at(d.first, d.second, openingLabels); found != nil {
		return found
	}
	if found := at(d.last, d.prev, openingLabels); found != nil || d.firstIsClosing() {
		return found
	}
	return at(d.first, d.second, balanceLabels)
}

// checkOpeningBalance stops the import if the file's opening balance is new, and its account has
// that balance already, or has movements with an event time, as an earlier statement leaves them.
func (r *run) checkOpeningBalance(ctx context.Context) error {
	opening := r.plan.opening
	if opening == nil || r.newest == 0 || r.plan.appliedBefore.has(opening.line) {
		return nil
	}
	var found []*ballastv1.Account
	err := r.retry(ctx, func(ctx context.Context) (err error) {
		found, _, err = r.store.Accounts(ctx, []string{opening.account})
		return err
	})
	if err != nil || len(found) == 0 {
		return err
	}
	booked, imported := found[0].GetPosted() == opening.signedUnits(), false
	err = r.readStatement(ctx, opening.account, r.newest, 0, func(page []*ballastv1.Entry, _ bool) error {
		booked = booked || slices.ContainsFunc(page, func(e *ballastv1.Entry) bool { return e.GetAmount() != 0 && e.GetEventTime() != 0 })
		imported = imported || slices.ContainsFunc(page, func(e *ballastv1.Entry) bool { return e.GetOperationId() == opening.id })
		return nil
	})
	if err == nil && booked && !imported {
		r.plan.report(evidence{
			topic: aboutBalance,
			finding: fmt.Sprintf("line %d says %.80q, but account %q has earlier movements, and an opening balance would count them again",
				opening.line, opening.label, opening.account),
			advice: "Leave it out with --leave-out " + shellQuoted(opening.column+"="+opening.label),
			unless: "it is a movement",
		}, r.Accept)
	}
	return err
}
