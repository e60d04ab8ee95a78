package importer

import (
	"context"
	"fmt"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// An opening debt takes an account's grants in their order of spending. If it is booked first, the
// grants pay it in the order of their rows instead. With one grant that makes no difference. With
// several, the customer would be left with other credit.

// openingOrder is what an account has got as opening balances so far.
type openingOrder struct {
	// debts has the amounts of the debits that stand, by their entries. A new row has the key 0.
	debts map[uint64]int64
	// grants counts those that can pay a debt.
	grants int
}

func (o *openingOrder) hasDebt() bool {
	for _, amount := range o.debts {
		if amount > 0 {
			return true
		}
	}
	return false
}

func (o *openingOrder) addDebt(sequence uint64, amount int64) {
	if o.debts == nil {
		o.debts = map[uint64]int64{}
	}
	o.debts[sequence] += amount
}

func (o *openingOrder) see(e *ballastv1.Entry) {
	switch plan := e.GetAllowance(); {
	case plan.GetLeft() > 0 && len(plan.GetOnly()) == 0:
		o.grants++
	case !e.GetOpeningBalance() || activity.IsEarlierUse(e):
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED && len(e.GetGrant().GetOnly()) == 0:
		o.grants++
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_DEBIT:
		o.addDebt(e.GetSequence(), e.GetAmount())
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_REVERSAL:
		o.addDebt(e.GetReversedSequence(), -e.GetAmount())
	}
}

// checkOrderOfDebts stops the import if one of an account's several grants would follow its debt.
func (r *run) checkOrderOfDebts(ctx context.Context) error {
	p := r.plan
	if !r.OpeningBalances || p.summary.Grants+p.summary.Plans == 0 {
		return nil
	}
	accounts, entries := map[string]*openingOrder{}, newKeys(r.seed)
	defer entries.close()
	of := func(account string) *openingOrder {
		if accounts[account] == nil {
			accounts[account] = &openingOrder{}
		}
		return accounts[account]
	}
	var booked lines
	err := r.readStatements(ctx, p.accounts, r.newest, 0, func(account string) func(*ballastv1.Entry) error {
		return func(e *ballastv1.Entry) error {
			of(account).see(e)
			return entries.add(bookingKey(rowOf(account, e), e.GetOperationId()), 0)
		}
	})
	if err == nil {
		err = p.findBooked(entries, booked.add)
	}
	if err != nil {
		return err
	}
	var late tally
	err = r.eachRow(func(next *row) error {
		switch o := of(next.account); {
		case booked.has(next.line) || p.duplicates.has(next.line):
		case !next.credit:
			o.addDebt(0, 1)
		case next.isGrant && next.units > 0 && next.only == "" && next.starts <= r.logTime:
			if o.grants++; o.grants > 1 && o.hasDebt() {
				late.add(next, next.account)
			}
		}
		return nil
	})
	if late.rows > 0 {
		p.report(evidence{
			topic: aboutOrder,
			finding: fmt.Sprintf("debts come last if an account has several grants or plans, but account %q would get one after its "+
				"opening debt (%s). The order decides which credit pays the debt", late.text, late.where()),
			advice: "If the debt is in this file, move it to the end. If it is booked and no grant has paid it yet, take it back with " +
				"ballast reverse, and import it last, under a new id",
			unless: "the grants may pay the debt in the order in which they are imported",
		}, r.Accept)
	}
	return err
}
