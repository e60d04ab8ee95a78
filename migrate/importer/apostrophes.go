package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/migrate/cells"
	"github.com/ballastdb/ballast/migrate/table"
)

// Shops export the customer 7001 as '7001. The apostrophe is no part of the account's id, unless
// the ledger has an account with that id. The id of a row keeps its apostrophe, because the store
// may have answered that id before.

// name returns the label that a cell stands for.
func (r *reading) name(cell string) string {
	name := cells.Name(r.table.Text(cell))
	if r.Raw {
		return name
	}
	return cells.WithoutApostrophe(name)
}

// accountName is like name, but keeps the apostrophe of an account that exists with it.
func (r *reading) accountName(cell string) string {
	written := r.unicodeVersion().Name(r.table.Text(cell))
	if r.Raw || r.keepApostrophe[written] {
		return written
	}
	name := cells.WithoutApostrophe(written)
	r.removedApostrophe = r.removedApostrophe || name != written
	return name
}

// checkApostrophes reads the file again if some of its accounts exist with their apostrophe. It
// stops the import if removing an apostrophe would merge two of the file's accounts.
func (r *run) checkApostrophes(ctx context.Context, in *table.Table) error {
	if r.plan.apostropheColumns == nil {
		return nil
	}
	removed, others := newKeys(r.seed), newKeys(r.seed)
	defer removed.close()
	defer others.close()
	kept, err := r.sortAccounts(ctx, in, removed, others)
	if err != nil {
		return err
	}
	if kept.rows > 0 {
		r.plan.close()
		if r.plan, err = r.check(ctx, in, r.Mapping, nil); err != nil {
			return err
		}
		r.plan.summary.warn("account %q exists with its apostrophe, and stays in use (%s)", kept.text, kept.where())
	}
	var merged lines
	err = removed.intersect(others, merged.add)
	if len(merged) > 0 {
		r.plan.stop(fmt.Sprintf("an account has an apostrophe before its number on line %s, and none on another line. If it is one "+
			"account, write it in one way. If they are two accounts, give --raw", strings.Join(merged.ranges(shownRanges), ", ")))
	}
	return err
}

// sortAccounts adds the account of each row to removed if it loses its apostrophe, to
// keepApostrophe if it exists with one, and otherwise to others.
func (r *run) sortAccounts(ctx context.Context, in *table.Table, removed, others *keys) (kept tally, _ error) {
	r.keepApostrophe = map[string]bool{}
	var batch []row
	flush := func() error {
		found, err := r.accountsOf(ctx, batch)
		for _, next := range batch {
			if found[next.account].GetLedger() == r.Ledger {
				r.keepApostrophe[next.account] = true
				kept.add(&next, next.account)
			} else {
				err = errors.Join(err, removed.add(cells.WithoutApostrophe(next.account), next.line))
			}
		}
		batch = nil
		return err
	}
	columns := slices.DeleteFunc(r.plan.apostropheColumns, func(column int) bool { return column < 0 })
	for line, err := range in.Rows(ctx) {
		for i := 0; err == nil && line.Problem == "" && i < len(columns); i++ {
			if name := cells.Name(in.Text(line.Cells[columns[i]])); cells.WithoutApostrophe(name) != name && IsAccount(name) {
				batch = append(batch, row{account: strings.Clone(name), line: line.Line})
			} else {
				err = others.add(name, line.Line)
			}
		}
		if err == nil && len(batch) >= accountsPerCall {
			err = flush()
		}
		if err != nil {
			return kept, err
		}
	}
	if len(batch) == 0 {
		return kept, nil
	}
	err := flush()
	return kept, err
}

// checkNewNumbers stops the import if it would open 7001 while the ledger has '7001.
func (r *run) checkNewNumbers(ctx context.Context) error {
	if r.Raw {
		return nil
	}
	var doubled tally
	err := r.plan.accounts.inBatches(&r.plan.accounts.opens, func(batch []account) error {
		var marked []row
		for _, a := range batch {
			if name := "'" + a.name; cells.WithoutApostrophe(name) == a.name && IsAccount(name) {
				marked = append(marked, row{account: name, line: a.line})
			}
		}
		if len(marked) == 0 {
			return nil
		}
		found, err := r.accountsOf(ctx, marked)
		for _, next := range marked {
			if found[next.account].GetLedger() == r.Ledger {
				doubled.add(&next, next.account)
			}
		}
		return err
	})
	if doubled.rows > 0 {
		r.plan.stop(fmt.Sprintf("account %q exists, and the file would open it again without the apostrophe (%s). If it is one account, "+
			"write the apostrophe. If they are two accounts, give --raw", doubled.text, doubled.where()))
	}
	return err
}
