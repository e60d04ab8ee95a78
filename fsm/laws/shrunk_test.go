package laws

import (
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
)

// This file has histories that a long run has found, and that a quick run does not reach.

// wantLawful checks that the judge has found nothing.
func (s *subscriber) wantLawful(t *testing.T) {
	t.Helper()
	if len(s.found) > 0 {
		t.Errorf("the judge finds %v", s.found)
	}
}

// Before version 13, the credit comes back without a value, which lowers two lines. An opening
// debit counts as a transfer that spends grants.
func TestCreditThatMovesBackToADisputedGrantEarnsNothing(t *testing.T) {
	other := []byte("a")
	transfer := func() format.Operation {
		return format.Operation{Kind: format.KindTransfer, Credit: other, Terms: &format.Terms{SpendGrants: true}}
	}
	opening := func() format.Operation {
		return format.Operation{Kind: format.KindDebit, Terms: &format.Terms{OpeningBalance: true}}
	}
	for _, c := range []struct {
		version uint32
		move    format.Operation
		line    sums.Line
		want    int64
	}{
		{format.Version5, transfer(), sums.LineAdded, -300},
		{format.Version12, opening(), sums.LineOpeningBalances, -300},
		{newest, transfer(), sums.LineAdded, 0},
		{newest, opening(), sums.LineOpeningBalances, 0},
	} {
		s := life{law: 13, version: c.version, scale: 2}.live()
		s.send(format.Operation{Kind: format.KindCreateAccount, Ledger: []byte("usd"), Credit: other})
		s.send(format.Operation{Kind: format.KindGrant, Credit: customerID, Amount: 1000})
		c.move.ID = []byte("move")
		c.move.Debit = customerID
		c.move.Amount = 300
		s.do(action{Operation: c.move})
		s.do(action{Kind: format.KindChargeback, ID: []byte("dispute"), account: "b", payment: 1})
		for _, id := range []string{"move", "dispute"} {
			s.do(action{Kind: format.KindReverse, ID: []byte("undo-" + id), of: id})
		}
		s.wantLines(t, map[sums.Line]int64{sums.LineSold: 1000, sums.LineChargedBack: 0, sums.LineEarned: c.want, c.line: c.want})
		if left := s.grants()[0].Left; left != 1000 {
			t.Errorf("at version %d, the grant has %d left", c.version, left)
		}
		if found := s.checkReports(); len(found) > 0 && c.version == newest {
			t.Errorf("at version %d, the reports break %v", c.version, found)
		}
	}
}

// Half of the period is at 100 and half at 200, so it has 150.
func TestAnotherZoneKeepsThePeriodThatIsBoughtAgain(t *testing.T) {
	s := life{law: 13, version: newest, scale: 2}.live()
	set := func(amount int64, zone string, prorate bool) {
		terms := &format.AllowanceTerms{Amount: amount, Period: format.PeriodDay, Zone: zone, Prorate: prorate}
		s.send(format.Operation{Kind: format.KindSetAllowance, Credit: customerID, Terms: &format.Terms{Allowance: terms}})
	}
	set(100, "", false)
	s.wait(day / 8) // until noon
	s.do(action{Kind: format.KindChargeback, ID: []byte("dispute"), account: "b", payment: 1})
	set(200, berlin.Name, true)
	if account, _ := s.state.Account(customerID); account.Posted != 150 {
		t.Errorf("the period has %d", account.Posted)
	}
	s.wantLawful(t)
}

// The reference lists this corner. Version 3 has not stored the code of a hold.
func TestAnOverrunOfAHoldFromVersion3NeedsItsOwnCode(t *testing.T) {
	for _, version := range []uint32{format.Version5, newest} {
		for code, want := range []int64{-200, -100} {
			s := life{law: 13, version: format.Version3, scale: 2}.live()
			s.send(format.Operation{Kind: format.KindSetLimits, Credit: customerID, HasFloor: true, Floor: -200})
			hold := format.Operation{Kind: format.KindHold, ID: []byte("job"), Debit: customerID, Amount: 100, Code: 1, Timeout: int64(day)}
			s.do(action{Operation: hold})
			s.judge.Raise()
			s.call(call{version: version})
			restricted, overrun := &format.Terms{HasOnly: true, Only: format.NewCodeSet(1)}, &format.Terms{Overrun: true}
			s.send(format.Operation{Kind: format.KindGrant, Credit: customerID, Amount: 100, Terms: restricted})
			s.send(format.Operation{Kind: format.KindCapture, Hold: hold.ID, Amount: 200, Code: uint32(code), Terms: overrun})
			if plain := s.judge.byID["b"].plain(); plain != want {
				t.Errorf("at version %d, a capture with the code %d leaves a plain balance of %d", version, code, plain)
			}
			s.wantLawful(t)
		}
	}
}
