package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/migrate/cells"
)

// This file opens the accounts of customers whose rows are all 0. Such a row is bad only if it has
// labels that cannot be set: it moves nothing, and exports have many that name no customer.

// accountOfZero returns the customer that a row of 0 names, or "".
func (r *reading) accountOfZero(row []string) string {
	name := r.accountIn(row, r.account)
	if cells.SumLabel(name) || cells.Null(name) || r.checkCurrency(row) != nil {
		return ""
	}
	return name
}

// addZero counts a row of 0, and keeps its account.
func (p *plan) addZero(name string, line int) error {
	p.summary.Zero++
	if name == "" {
		return nil
	}
	return errors.Join(p.empty.rows.add(name, line), p.empty.list.add(&row{account: name, line: line}))
}

// readEmptyAccounts plans to open the accounts that only rows of 0 name. It warns of those that it
// cannot open.
func (r *run) readEmptyAccounts(ctx context.Context) error {
	p := r.plan
	var covered lines // another row names the same account
	err := errors.Join(p.empty.rows.intersect(p.accounts.rows, covered.add), p.empty.rows.repeated(func(_, line, _ int) error {
		covered.add(line)
		return nil
	}))
	if err != nil {
		return err
	}
	var leftOut tally
	err = p.empty.inBatches(nil, func(batch []account) error {
		batch = slices.DeleteFunc(batch, func(a account) bool { return covered.has(a.line) })
		ledgers, err := r.ledgersOf(ctx, slices.DeleteFunc(namesOf(batch), func(name string) bool { return !IsAccount(name) }))
		if err != nil {
			return err
		}
		for _, a := range batch {
			problem := accountProblem(a.name)
			switch ledger, exists := ledgers[a.name]; {
			case problem != "", ledger == r.Ledger:
			case exists:
				problem = fmt.Sprintf("it belongs to ledger %q", ledger)
			case !r.CreateAccounts:
				problem = "it does not exist, and --create-accounts is not given"
			default:
				if err := p.openAccount(a.name, a.line); err != nil {
					return err
				}
			}
			if problem != "" {
				leftOut.add(&row{line: a.line}, fmt.Sprintf("account %.80q is not opened for its row of 0: %s", a.name, problem))
			}
		}
		return nil
	})
	if leftOut.rows > 0 && !r.LabelsOnly { // checkLabels names those with labels
		p.summary.warn("%s (%s)", leftOut.text, leftOut.where())
	}
	return err
}
