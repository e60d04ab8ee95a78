package importer

import (
	"context"
	"errors"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// maxImportLead is how long before its event time a row may have been imported. Older entries are
// not read, because a long history would delay every import.
const maxImportLead = 31 * 24 * time.Hour

// findEarlier tells the summary which rows an earlier import has booked. They are sent anyway,
// because the store recognises them by their ids.
//
// A row with an id of its own stops the import if it equals an entry in account, amount and time,
// and no row has that entry's id: both may be the same movement.
func (r *run) findEarlier(ctx context.Context) error {
	if r.Balances != nil { // the movements follow from the accounts' own balances
		return nil
	}
	isRepeat, err := wasImported(r.StateFile, r.plan.sum)
	if err != nil || r.newest == 0 || r.idsFromContent() { // findDuplicates has read the statements
		return err
	}
	first := r.plan.summary.From
	switch {
	case !r.DryRun && (isRepeat || first.IsZero()): // a real run does not wait for the whole history
		return nil
	case first.IsZero() && r.plan.summary.Forecast != nil: // it has found the same rows, and only rows with a time are doubted
		return nil
	case first.IsZero():
		return r.searchStatements(ctx, 0)
	}
	return r.searchStatements(ctx, first.Add(-maxImportLead).UnixNano())
}

// searchStatements looks for the file's rows among the entries since a time.
func (r *run) searchStatements(ctx context.Context, since int64) error {
	p, ids, movements := r.plan, newKeys(r.seed), newKeys(r.seed)
	bookings := newKeys(r.seed)
	defer bookings.close()
	defer ids.close()
	defer movements.close()
	count := 0
	err := r.readStatements(ctx, p.accounts, r.newest, since, func(account string) func(*ballastv1.Entry) error {
		return func(entry *ballastv1.Entry) error {
			made := rowOf(account, entry)
			err := errors.Join(ids.add(made.id, 0), bookings.add(bookingKey(made, made.id), 0))
			if same := movementKey(made); same != "" {
				count++
				return errors.Join(err, movements.add(same, count))
			}
			return err
		}
	})
	if err != nil {
		return err
	}
	var knownIDs lines
	noteBooked := func(line int) {
		if !p.refused.has(line) { // the forecast has compared more than the booking
			p.appliedBefore.add(line)
		}
	}
	if err := errors.Join(p.ids.intersect(ids, knownIDs.add), p.findBooked(bookings, noteBooked)); err != nil {
		return err
	}
	doubtful, err := r.findSameMovements(movements, knownIDs)
	switch {
	case len(doubtful) == 0:
	case r.Duplicates == importDuplicates:
		p.summary.remind("%s", possibleDuplicates(doubtful, sameMovement))
	default:
		p.stop(possibleDuplicates(doubtful, sameMovement) + ". If they were imported before, use the same --id and --id-prefix as " +
			"then, or remove them. If they are new movements, --duplicates import sends them")
	}
	return err
}

// findSameMovements returns the new rows that equal one of the entries, which are movementKeys. The
// rows that were booked before take their own entries first.
func (r *run) findSameMovements(entries *keys, knownIDs lines) (doubtful lines, err error) {
	p := r.plan
	known, others := newKeys(r.seed), newKeys(r.seed)
	defer known.close()
	defer others.close()
	err = r.eachRow(func(next *row) error {
		switch same := movementKey(next); {
		case same == "":
			return nil
		case p.appliedBefore.has(next.line) || knownIDs.has(next.line):
			return known.add(same, next.line)
		default:
			return others.add(same, next.line)
		}
	})
	var paired lines
	err = errors.Join(err, known.pairWith(entries, &paired, func(int) {}), others.pairWith(entries, &paired, doubtful.add))
	return doubtful, err
}

// findBooked calls found for each row that has made one of the entries, which are bookingKeys.
func (p *plan) findBooked(entries *keys, found func(line int)) error {
	rows := newKeys(entries.seed)
	defer rows.close()
	err := p.spool.each(false, func(next *row) error {
		err := rows.add(bookingKey(next, next.id), next.line)
		if err == nil && next.legacyID != "" {
			return rows.add(bookingKey(next, next.legacyID), next.line)
		}
		return err
	})
	return errors.Join(err, rows.intersect(entries, found))
}
