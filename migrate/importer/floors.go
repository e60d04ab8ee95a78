package importer

import (
	"context"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/render"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// floorCheckAccounts limits the memory of checkFloors, unless debts are accepted. An account with a
// single row needs none, so a list of balances is always checked in full.
const floorCheckAccounts = 10_000

// projection follows an account's balance through the rows that are not booked yet.
type projection struct {
	account                string
	ours                   *ballastv1.Account // nil: it does not exist
	floor, balance, lowest int64
	// shortLine is the first debit below the floor, and shortBalance the balance after it.
	shortLine    int
	shortBalance int64
	// unsortedLine is the first row that is older than the account's row before it.
	unsortedLine int
	eventTime    int64
	// debtLimit is the account's limit before the rows.
	debtLimit int64
}

// add reports whether a row is a debit that goes below the floor.
func (p *projection) add(next *row) (short bool) {
	if next.eventTime != 0 {
		if p.eventTime != 0 && next.eventTime < p.eventTime && p.unsortedLine == 0 {
			p.unsortedLine = next.line
		}
		p.eventTime = next.eventTime
	}
	p.account = next.account
	p.balance += next.signedUnits()
	p.lowest = min(p.lowest, p.balance)
	short = !next.credit && p.balance < p.floor
	if short && p.shortLine == 0 {
		p.shortLine, p.shortBalance = next.line, p.balance
	}
	return short
}

// checkFloors finds the accounts that a file would take below their floor. It plans their debts if
// the mapping accepts debts, and reports the accounts otherwise. For existing accounts, see
// projectExisting.
func (r *run) checkFloors(ctx context.Context) error {
	p, accepted := r.plan, slices.Contains(r.Accept, aboutDebts)
	readsExisting := accepted || r.OpeningBalances
	if r.Balances != nil || p.summary.debits.Sign() == 0 || p.summary.OpensCount == 0 && !readsExisting {
		return nil
	}
	projections := map[string]*projection{}
	var single lines // the rows of new accounts that have no other row
	err := p.accounts.each(func(a account) error {
		switch {
		case !p.accounts.opens.has(a.place):
		case a.rows == 1 && !accepted:
			single.add(a.line)
		case accepted || a.rows > 1 && len(projections) < floorCheckAccounts:
			projections[a.name] = &projection{floor: r.floor, debtLimit: r.debtLimit}
		}
		return nil
	})
	var booked lines
	if err == nil && readsExisting {
		booked, err = r.projectExisting(ctx, projections, accepted)
	}
	if err != nil {
		return err
	}
	var example *projection
	var parts partDebts
	short := 0
	err = r.eachRow(func(next *row) error {
		of := projections[next.account]
		if single.has(next.line) {
			of = &projection{floor: r.floor}
		}
		if of == nil || booked.has(next.line) {
			return nil
		}
		if of.add(next) && accepted {
			p.overruns.add(next.line)
			parts.see(next)
		}
		if of.shortLine == next.line {
			short++
		}
		if of.shortLine != 0 && (example == nil || example.unsortedLine == 0 && of.unsortedLine != 0) {
			example = of
		}
		return nil
	})
	if err != nil {
		return err
	}
	if short > 0 {
		r.reportShort(short, example)
	}
	if accepted {
		p.planFileDebts(projections)
	}
	parts.report(p)
	return nil
}

// partDebts counts the new overruns whose ids end in /part1 to /part3, as some in the exports of
// old histories do. The cluster refuses the whole request of such an overrun.
type partDebts struct {
	count int
	first row
}

func (d *partDebts) see(next *row) {
	if !opid.IsPart([]byte(next.id)) {
		return
	}
	if d.count == 0 {
		d.first = *next
	}
	d.count++
}

func (d *partDebts) report(p *plan) {
	if d.count > 0 {
		p.stop(fmt.Sprintf("a debit that leaves a debt cannot have an id that ends in /part1 to /part3: %s, the first on line %d "+
			"with the id %q. Give those rows another ending, such as /part-1, and leave the other rows' ids as they are",
			render.Count(d.count, "row", "rows"), d.first.line, d.first.id))
	}
}

// reportShort reports accounts that go below their floor. A file of movements that says credit or
// debit may hold charges that are to be refused, so it gets a warning. Any other file has money
// that has moved, so the import stops unless it was given a floor.
func (r *run) reportShort(short int, example *projection) {
	noun := "new account"
	if r.OpeningBalances && r.plan.summary.OpensCount < r.plan.accounts.count {
		noun = "account"
	}
	e := evidence{
		topic: aboutDebts, onlyWarns: r.Floor != "" || r.kindColumn() && !r.OpeningBalances,
		finding: fmt.Sprintf("%s would go below the floor of %s: %s%s falls to %s", render.Count(short, noun, noun+"s"),
			amount.Format(example.floor, r.scale), Place(example.shortLine), quoted(example.account),
			amount.Format(example.shortBalance, r.scale)),
		advice: "Check in the summary that accounts and directions are right",
	}
	switch {
	case example.unsortedLine != 0:
		e.finding += fmt.Sprintf(", and its rows are not in the order of time (line %d)", example.unsortedLine)
		e.advice = "Sort the file by time"
	case example.eventTime == 0 && example.balance > example.lowest:
		e.advice += ". If the file is not sorted by time, sort it"
	}
	e.advice += ". If the debts are real, --accept debts books them for those accounts alone. "
	if e.onlyWarns {
		e.advice += "A run without that flag refuses such debits, and the flag cannot book them afterwards"
	} else {
		e.advice += "With --floor 0, such debits are refused"
	}
	r.plan.report(e, r.Accept)
}
