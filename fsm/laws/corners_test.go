package laws

import (
	"fmt"
	"maps"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// This file has lives that the generators seldom or never reach.

// wantLines checks the books, and some lines of the revenue report in cents.
func (s *subscriber) wantLines(t *testing.T, want map[sums.Line]int64) {
	t.Helper()
	must(s.state.CheckBooks())
	got := s.report()
	for line, cents := range want {
		if got[""].Lines[line] != cents*s.coin("") {
			t.Errorf("line %d is not %d cents in %+v", line, cents, got)
		}
	}
	replayed, problems := s.replayRevenue(sums.Period{Until: s.now + 1})
	if !maps.Equal(got, replayed) || len(problems)+len(s.found) > 0 {
		t.Errorf("the report has %+v, and a replay %+v: %q %v", got, replayed, problems, s.found)
	}
}

// A credit costs 0.20. So the 30 that were used earn 6.00, and each transferred one gains 0.80.
func TestAPeriodThatIsBoughtAgainEarnsItsUseDespiteAnOverdraft(t *testing.T) {
	for _, scale := range []uint8{2, 6} {
		for _, overdraft := range []int64{0, 10, 70, 90} {
			s := life{law: 12, version: newest, scale: scale}.live()
			plan, other := offer{100, 2000, "USD"}, []byte("c")
			s.send(format.Operation{Kind: format.KindCreateAccount, Ledger: []byte("usd"), Credit: other})
			s.change(plan)
			s.add(event{spends, 30}, event{failsToPay, 0})
			s.setAllowance(s.termsOf(offer{}, false))
			if overdraft > 0 {
				s.send(format.Operation{Kind: format.KindSetLimits, Credit: customerID, HasFloor: true, Floor: -100 * s.unit})
				s.send(format.Operation{Kind: format.KindTransfer, Debit: customerID, Credit: other, Amount: overdraft * s.unit})
			}
			s.setAllowance(s.termsOf(plan, false))
			s.wantLines(t, map[sums.Line]int64{sums.LineSold: 4000, sums.LineEarned: 600, sums.LineAdded: 80 * min(overdraft, 70)})
		}
	}
}

// Version 4 has kept neither the start of that period nor its plan.
func TestAPeriodThatWasLeftBeforeTheRaiseStaysSoldUntilItIsRevoked(t *testing.T) {
	s := life{law: 11, version: format.Version4, scale: 2}.live()
	s.change(offer{100, 2000, "USD"})
	later := s.termsOf(offer{1200, 20000, "USD"}, true)
	later.Allowance.From += int64(periodLength)
	later.Allowance.Length *= 12
	s.setAllowance(later)
	s.found = nil // the answers of version 4 lack the money
	s.call(call{version: newest})
	s.wait(periodLength / 2)
	if !s.setAllowance(s.termsOf(offer{}, true)) || s.grants()[0].Left != 100*s.unit {
		t.Errorf("a cancellation leaves %+v", s.grants())
	}
	s.wantLines(t, map[sums.Line]int64{sums.LineSold: 2000, sums.LineRevoked: 0})

	refund := &format.Terms{Grant: []byte(s.grants()[0].ID), HasRefund: true, Refund: 1000}
	s.send(format.Operation{Kind: format.KindRevokeGrant, Terms: refund})
	s.wantLines(t, map[sums.Line]int64{sums.LineRevoked: 1000, sums.LineBreakage: 1000, sums.LineEarned: 0})
}

func TestHeldRolloverThatIsForfeitedIsRevenueOnce(t *testing.T) {
	for _, end := range []format.Operation{{Kind: format.KindVoid}, {Kind: format.KindCapture, Amount: 4000}} {
		s := life{law: 13, version: newest, scale: 2, rollover: 100}.live()
		s.change(offer{100, 2000, "USD"})
		s.add(event{renews, 0}, event{holds, 40}, event{forfeits, 1})
		want := map[sums.Line]int64{sums.LineRevoked: 100, sums.LineBreakage: 1900, sums.LineEarned: 0}
		s.wantLines(t, want)
		end.Hold = s.holds[0]
		if !s.send(end) {
			t.Fatalf("%v is refused", end.Kind)
		}
		s.wantLines(t, want)
	}
}

func TestAHoldOnAnUnpaidPeriodCountsWhenItIsCaptured(t *testing.T) {
	for _, prorate := range []bool{false, true} {
		for _, captured := range []int64{10, 30} {
			s := life{law: 13, version: newest, scale: 2}.live()
			plan := offer{100, 2000, "USD"}
			s.change(plan)
			s.add(event{spends, 5}, event{holds, 30}, event{failsToPay, 0})
			s.setAllowance(s.termsOf(offer{}, false))
			s.setAllowance(s.termsOf(plan, prorate))
			s.send(format.Operation{Kind: format.KindCapture, Hold: s.holds[0], Amount: captured * s.unit})
			if credit := booked(s.entries).credit; credit != 100*s.unit {
				t.Errorf("after a capture of %d, the period has given %d", captured, credit)
			}
			s.wantLines(t, map[sums.Line]int64{sums.LineSold: 4000, sums.LineRevoked: 2000, sums.LineEarned: 20 * (5 + captured)})
		}
	}
}

// repurchase is a life in which a payment goes back after a charge, and its period is bought again.
type repurchase struct {
	// plans are those before the charge. The payment of the last goes back.
	plans []offer
	again offer
	later func(*subscriber)
}

// play reverses parts of the charge, before the repurchase or at the very end.
func (v repurchase) play(back deed, prorate bool, spent int64, parts []int64, early bool) *subscriber {
	s := life{law: 13, version: newest, scale: 2}.live()
	for i, plan := range v.plans {
		if i > 0 {
			s.add(event{spends, s.plan.credit})
		}
		s.change(plan)
	}
	charge := string(s.nextID())
	s.add(event{spends, spent}, event{back, 0})
	reverse := func() {
		for _, n := range parts {
			op := format.Operation{Kind: format.KindReverse, ID: s.nextID(), Amount: n * s.unit, Terms: &format.Terms{InParts: true}}
			s.check(applied(s.do(action{Operation: op, of: charge})), 3, "a reversal is refused", "of %d", n)
		}
	}
	if early {
		reverse()
	}
	s.setAllowance(s.termsOf(offer{}, false))
	s.wait(periodLength / 10)
	s.setAllowance(s.termsOf(v.again, prorate))
	if v.later != nil {
		v.later(s)
	}
	if !early {
		reverse()
	}
	return s
}

func TestAReversalAfterARepurchaseEndsAsOneBeforeIt(t *testing.T) {
	long.Test(t)
	plan, larger := offer{100, 2000, "USD"}, offer{300, 6000, "USD"}
	then := func(events ...event) repurchase {
		return repurchase{[]offer{plan}, plan, func(s *subscriber) { s.add(events...) }}
	}
	for name, v := range map[string]repurchase{
		"the same plan":     then(),
		"a larger plan":     {plans: []offer{plan}, again: larger},
		"a free plan":       {plans: []offer{plan}, again: offer{credit: 500}},
		"an upgrade":        {plans: []offer{plan, larger}, again: larger},
		"then an upgrade":   {[]offer{plan}, plan, func(s *subscriber) { s.change(larger) }},
		"then a downgrade":  {[]offer{plan}, plan, func(s *subscriber) { s.change(offer{10, 200, "USD"}) }},
		"then cancelled":    then(event{cancels, 0}),
		"then ended":        then(event{renews, 0}),
		"then forfeited":    then(event{forfeits, 0}),
		"then unpaid":       then(event{failsToPay, 0}),
		"then bought again": then(event{failsToPay, 0}, event{resubscribes, 0}),
		"then disputed":     then(event{disputesAll, 0}),
	} {
		for _, back := range []deed{failsToPay, disputesAll} {
			for _, prorate := range []bool{false, true} {
				for _, amounts := range [][]int64{{30, 30}, {30, 10}, {100, 40, 60}} {
					t.Run(fmt.Sprint(name, "/", back, "/", prorate, amounts), func(t *testing.T) {
						early := v.play(back, prorate, amounts[0], amounts[1:], true)
						late := v.play(back, prorate, amounts[0], amounts[1:], false)
						late.wantSameAs(t, early)
						early.change(offer{1000, 20000, "USD"})
						late.change(offer{1000, 20000, "USD"})
						late.wantSameAs(t, early)
					})
				}
			}
		}
	}
}

func TestAReversalAfterARepurchaseBringsNoDisputedCredit(t *testing.T) {
	plan := offer{100, 2000, "USD"}
	var dispute string
	v := repurchase{[]offer{plan}, plan, func(s *subscriber) {
		dispute = string(s.nextID())
		s.add(event{disputesPart, 0})
	}}
	s := v.play(failsToPay, false, 30, []int64{10, 20}, false)
	s.wantLines(t, map[sums.Line]int64{sums.LineChargedBack: 300, sums.LineEarned: 0})
	s.do(action{Kind: format.KindReverse, ID: s.nextID(), of: dispute})
	s.wantLines(t, map[sums.Line]int64{sums.LineChargedBack: 0, sums.LineEarned: 0})
	if left := s.grants()[0].Left; left != 100*s.unit {
		t.Errorf("after the dispute is won, %d are left", left)
	}
}

// wantSameAs checks the books, and compares the balance and the revenue with those of a twin.
func (s *subscriber) wantSameAs(t *testing.T, twin *subscriber) {
	t.Helper()
	s.wantLines(t, nil)
	got, _ := s.state.Account(customerID)
	want, _ := twin.state.Account(customerID)
	if got.Posted != want.Posted || !maps.Equal(s.report(), twin.report()) {
		t.Fatalf("has %d and %v, want %d and %v", got.Posted, s.report(), want.Posted, twin.report())
	}
}
