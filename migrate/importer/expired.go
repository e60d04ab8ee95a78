package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkExpiredHistory stops the import if a row may have been booked in history that has expired.
// The store has forgotten the ids of such rows, and would book them again. Opening balances have
// their own checks.
func (r *run) checkExpiredHistory(ctx context.Context) error {
	p := r.plan
	if r.Balances != nil || r.OpeningBalances || r.newest == 0 || slices.Contains(r.Accept, aboutExpired) {
		return nil
	}
	var begins time.Time
	err := r.retry(ctx, func(ctx context.Context) (err error) {
		begins, err = r.store.HistoryBegins(ctx)
		return err
	})
	if err != nil || begins.IsZero() {
		return err
	}
	isOld := func(next *row) bool { return next.eventTime <= begins.UnixNano() && !p.duplicates.has(next.line) }
	hasOldRow := false
	err = r.eachRow(func(next *row) error {
		hasOldRow = hasOldRow || isOld(next)
		return nil
	})
	if err != nil || !hasOldRow {
		return err
	}
	booked, incomplete, err := r.readKeptHistory(ctx)
	if err != nil {
		return err
	}
	var unknown tally
	err = r.eachRow(func(next *row) error {
		if isOld(next) && incomplete.has(next.line) && !booked.has(next.line) {
			unknown.add(next, next.account)
		}
		return nil
	})
	if unknown.rows > 0 {
		p.report(evidence{
			topic: aboutExpired,
			finding: fmt.Sprintf("the history before %s has expired, so Ballast cannot tell whether older rows and rows without a time "+
				"were imported before: %s, such as that of account %q", inWords(begins.In(p.zone)), unknown.where(), unknown.text),
			advice: "Remove the rows that were imported before, or they are booked again",
			unless: "none of them was",
		}, r.Accept)
	}
	return err
}

// readKeptHistory returns the rows that have an entry, and the rows whose account has lost entries.
func (r *run) readKeptHistory(ctx context.Context) (booked, incomplete lines, err error) {
	p := r.plan
	entries, cut := newKeys(r.seed), newKeys(r.seed)
	defer entries.close()
	defer cut.close()
	isWhole := map[string]bool{}
	err = r.readStatements(ctx, p.accounts, r.newest, 0, func(account string) func(*ballastv1.Entry) error {
		return func(e *ballastv1.Entry) error {
			if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED {
				isWhole[account] = true
			}
			made := rowOf(account, e)
			made.units = listedAmount(e)
			return entries.add(bookingKey(made, made.id), 0)
		}
	})
	if err != nil {
		return nil, nil, err
	}
	err = p.accounts.each(func(a account) error {
		if p.accounts.opens.has(a.place) || isWhole[a.name] {
			return nil
		}
		return cut.add(a.name, 0)
	})
	err = errors.Join(err, p.accounts.rows.intersect(cut, incomplete.add), p.findBooked(entries, booked.add))
	return booked, incomplete, err
}
