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

// checkEmptyBalance returns errZero, unless the row may be a remark below the table.
func (r *reading) checkEmptyBalance(row []string) error {
	name := cell(row, r.account)
	if len(row) > 2 && strings.Contains(name, " ") && strings.TrimSpace(strings.Join(row, "")) == name {
		return errors.New("it has only one cell, and may be a remark. If it is a customer, write 0 as its balance")
	}
	return errZero
}

// seeZero notes what a row of 0 says beside its account.
func (p *plan) seeZero(r *reading, line table.Row, next *row) {
	has := func(column int) bool { return optionalCell(line.Cells, column) != "" }
	if has(r.export.parent) {
		p.children.add(line.Line)
	}
	if slices.ContainsFunc([]int{r.expires, r.starts, r.only, r.priority}, has) || saysFree.Has(strings.ToLower(cell(line.Cells, r.free))) {
		p.zeroGrants.add(line.Line)
	}
	if r.amount >= 0 && !has(r.amount) {
		p.summary.Empty++
	}
	if r.LabelsOnly {
		p.summary.seeOrder(next.eventTime)
	}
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
		for _, a := range batch {
			p.empty.refused.add(a.place) // until it is found
		}
		batch = slices.DeleteFunc(batch, func(a account) bool { return covered.has(a.line) })
		ledgers, err := r.ledgersOf(ctx, slices.DeleteFunc(namesOf(batch), func(name string) bool { return !IsAccount(name) }))
		if err != nil {
			return err
		}
		for _, a := range batch {
			problem := accountProblem(a.name)
			switch ledger, exists := ledgers[a.name]; {
			case problem != "":
			case ledger == r.Ledger:
				p.empty.refused.remove(a.place)
			case exists:
				problem = fmt.Sprintf("it belongs to ledger %q", ledger)
			case !r.CreateAccounts:
				problem = "it does not exist, and --create-accounts is not given"
			case p.children.has(a.line):
				p.summary.Zero--
				p.reject(a.line, fmt.Sprintf("account %q has a parent, and an import cannot give it one. Import the other rows, open "+
					"the account with ballast account create --parent, and import again", a.name))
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
