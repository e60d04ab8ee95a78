package importer

import (
	"context"
	"errors"
	"slices"

	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
)

// Ballast 0.13.0 and older read files by Unicode 15, and so left newer characters as they were
// written. With such a character in its header or its cells, a row had another id, and may have had
// another account. This file reads the rows in that way again, for the search for duplicates.

func (m *Mapping) unicodeVersion() cells.Unicode {
	if m.inUnicode15 {
		return cells.Unicode15
	}
	return cells.Unicode17
}

func hasNewLetters(texts []string) bool {
	return slices.ContainsFunc(texts, func(text string) bool { return !cells.Unicode15.Covers(text) })
}

// readInUnicode15 returns the file's rows as Unicode 15 has them, or nil if they cannot differ. Of
// their accounts, only those that exist under another spelling than today's count as usable.
func (r *run) readInUnicode15(ctx context.Context, t *table.Table) (*plan, error) {
	if !r.plan.hasNewLetters && !hasNewLetters(t.Header()) {
		return nil, nil
	}
	mapping := r.Mapping
	mapping.inUnicode15 = true
	older, err := r.check(ctx, t, mapping, nil)
	if err != nil {
		return nil, err
	}
	isRespelt := func(name string) bool { return cells.Name(name) != name }
	err = older.accounts.inBatches(nil, func(batch []account) error {
		ledgers, err := r.ledgersOf(ctx, slices.DeleteFunc(namesOf(batch), func(name string) bool { return !isRespelt(name) }))
		for _, a := range batch {
			if ledgers[a.name] != r.Ledger {
				older.accounts.refused.add(a.place)
				continue
			}
			r.plan.summary.remind("line %d has account %+q, which an earlier import has opened as %+q. Its rows are not booked again, "+
				"but new rows go to the first spelling: transfer its money there", a.line, cells.Name(a.name), a.name)
		}
		return err
	})
	if err != nil {
		older.close()
		return nil, err
	}
	return older, nil
}

// pairInUnicode15 skips the rows that took effect as older has them.
func (s *duplicateSearch) pairInUnicode15(older *plan) error {
	if older == nil {
		return nil
	}
	if tag := older.layout.tag(); s.amounts[tag] != nil { // the same columns raise no doubt
		s.amounts[tag].close()
		delete(s.amounts, tag)
	}
	return errors.Join(
		s.pair(older, s.ids, idKey, s.skip),
		s.pair(older, s.ids, legacyIDKey, s.skip),
		older.samples.intersect(s.samples, s.grown.add),
	)
}
