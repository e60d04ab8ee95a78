package laws

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// This file has what cluster version 6 corrects about plans. Version 5 keeps deciding as it was
// released, so it shows that each property can fail.

var corrections = map[string]func(*generator, *subscriber){
	"an unpaid grant erases debt":                  anUnpaidGrantPaysNoDebt,
	"a downgrade raises the price":                 downgradesChargeNothing,
	"a returning customer does not get their part": aReturningCustomerBuysTheRest,
	"an answer differs from its entries":           answersNameReturnedMoney,
}

// shortestFailure plays lives, and returns the shortest that breaks a rule. Empty means any rule.
func shortestFailure(version uint32, lives uint64, rule string, property func(*generator, *subscriber)) (shortest *subscriber) {
	for n := range lives {
		g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
		s := life{law: 11, version: version, scale: pick[uint8](g, 2, 6)}.live()
		property(g, s)
		must(s.state.CheckBooks())
		s.found = slices.DeleteFunc(s.found, func(v Violation) bool { return rule != "" && v.Rule != rule })
		if len(s.found) > 0 && (shortest == nil || len(s.log) < len(shortest.log)) {
			shortest = s
		}
	}
	return shortest
}

func TestCorrectionsOfPlansInBulk(t *testing.T) {
	long.Sweep(t)
	for rule, property := range corrections {
		t.Run(rule, func(t *testing.T) {
			if s := shortestFailure(newest, histories/3**times, "", property); s != nil {
				t.Errorf("a life breaks %s\n%s", s.found[0], s.life)
			}
			if s := shortestFailure(format.Version5, histories/3, rule, property); s == nil {
				t.Error("no life of cluster version 5 breaks the rule")
			} else if *tellFaults {
				t.Logf("cluster version 5 breaks %s\n%s", s.found[0], s.life)
			}
		})
	}
}

// Deeds of a customer who may owe.
const (
	overdraws   deed = "get an overdraft of"
	transfers   deed = "transfer"
	paysIn      deed = "pay in"
	losesCredit deed = "charge back the credit"
	buysPack    deed = "buy a pack of 1000 for"
	refundsPack deed = "revoke the pack, refunding"
)

// owing plays the deeds of a customer who may owe. Only the newest pack can be refunded.
func (s *subscriber) owing(e event) {
	op := format.Operation{Credit: customerID, Amount: e.n * s.unit}
	switch e.deed {
	case overdraws:
		s.send(format.Operation{Kind: format.KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("shop")})
		op = format.Operation{Kind: format.KindSetLimits, Credit: customerID, HasFloor: true, Floor: -e.n * s.unit}
	case transfers:
		op.Kind = format.KindTransfer
		op.Debit = customerID
		op.Credit = []byte("shop")
	case paysIn:
		op.Kind = format.KindCredit
	case losesCredit:
		s.do(action{Kind: format.KindChargeback, ID: s.nextID(), account: string(customerID), payment: 1})
		return
	case buysPack:
		op.Kind = format.KindGrant
		op.Amount = 1000 * s.unit
		op.Terms = &format.Terms{HasPrice: true, Price: e.n * s.unit}
	case refundsPack:
		terms := &format.Terms{Grant: []byte(s.grants()[0].ID), HasRefund: true, Refund: e.n * s.unit}
		op = format.Operation{Kind: format.KindRevokeGrant, Terms: terms}
	}
	s.check(s.send(op) || e.deed == transfers, 8, "an ordinary operation is refused", "%v", e)
}

// A pack that pays debt, and whose whole price goes back, leaves the books as they are without it.
func anUnpaidGrantPaysNoDebt(g *generator, s *subscriber) {
	twin := s.life.live()
	both := func(events ...event) {
		s.add(events...)
		twin.add(events...)
	}
	both(event{overdraws, 1000})
	if g.oneIn(3) {
		both(event{paysIn, 50}, event{spends, 50}, event{losesCredit, 0})
	}
	both(event{spends, 1 + g.Int64N(100)})
	charges := int64(1)
	for range g.IntN(3) {
		next := pick(g, spends, spends, transfers)
		both(event{next, 1 + g.Int64N(100)})
		if next == spends {
			charges++
		}
	}
	for range 1 + g.IntN(2) {
		price := 500 + g.Int64N(1000)
		s.add(event{buysPack, price})
		if g.oneIn(3) {
			s.add(event{spends, 1 + g.Int64N(100)})
		}
		if g.oneIn(4) {
			both(event{isRefunded, charges - 1})
		}
		if part := g.Int64N(price); g.oneIn(2) {
			s.add(event{refundsPack, part})
			price -= part
		}
		s.add(event{refundsPack, price})
		s.wantBooksOf(twin)
	}
	both(event{pick(g, buysPack, paysIn), 1000})
	for range g.IntN(3) {
		both(pick(g, event{isRefunded, g.Int64N(charges)}, event{wins, 0}))
	}
	s.wantBooksOf(twin)
}

// wantBooksOf compares the balance and the revenue with those of another life.
func (s *subscriber) wantBooksOf(twin *subscriber) {
	const rule = "an unpaid grant erases debt"
	is, want := s.readings[0], twin.readings[0]
	s.check(is.Posted == want.Posted && is.Plain() == want.Plain(), 13, rule, "%s, want %s", describe(&is), describe(&want))
	row, wanted := s.report()[""], twin.report()[""]
	replayed, problems := s.replayRevenue(sums.Period{Until: s.now + 1})
	s.check(len(problems) == 0 && replayed[""] == row, 6, "the revenue report differs from a replay", "%+v, %+v, %q", row, replayed, problems)
	isSame := row.Closing == wanted.Closing && s.isRounding(row.Lines[sums.LineEarned]-wanted.Lines[sums.LineEarned]) &&
		s.isRounding(row.Lines[sums.LineBreakage])
	s.check(isSame, 13, rule, "%+v, want %+v", row, wanted)
}

// The customer uses most of what each plan gives, so most downgrades find an excess.
func downgradesChargeNothing(g *generator, s *subscriber) {
	for range 2 + g.IntN(6) {
		s.addChecked(event{pick(g, changes, changes, changes, changes, tours, cancels), pick[int64](g, 0, 0, 2, 2, 3, 4, 4, 5, 7, g.Int64N(11))})
		if left := s.readings[0].Posted / s.unit; left > 0 && !g.oneIn(4) {
			s.addChecked(event{spends, left - g.Int64N(1+left/4)})
		}
		s.addChecked(event{waits, g.Int64N(50)})
	}
}

func (s *subscriber) addChecked(e event) {
	from := len(s.entries)
	s.add(e)
	s.checkEvent(e, s.entries[from:])
}

// Whether or not the new terms ask for prorating, they buy the rest of a period that was refunded.
func aReturningCustomerBuysTheRest(g *generator, s *subscriber) {
	const rule = "a returning customer does not get their part"
	s.add(event{changes, g.Int64N(11)}, event{spends, 1 + g.Int64N(100)}, event{waits, 1 + g.Int64N(200)}, event{cancels, 0})
	s.add(event{waits, g.Int64N(200)})
	twin, plan := s.life.live(), pick(g, priceList...)
	from := len(s.entries)
	s.setAllowance(s.termsOf(plan, false))
	twin.change(plan)
	got, want := booked(s.entries), booked(twin.entries)
	s.check(got == want, 11, rule, "%v with %v, want %v", got, plan, want)

	effect, next := s.entries[from].More().Effect, start+int64(periodLength)
	if effect.Credit > 0 {
		next = 0
	}
	s.check(effect.NextGrant == next, 8, "an answer does not say when credit comes", "%+v", effect)
}

// Credit comes back to a period that was downgraded or revoked. checkAnswer does the checking.
func answersNameReturnedMoney(g *generator, s *subscriber) {
	s.law = 13 // if a payment has gone back, a change may buy the period again
	s.add(event{changes, 3 + g.Int64N(4)}, event{pick(g, spends, holds, disputesPart), 100 + g.Int64N(200)})
	for range 1 + g.IntN(6) {
		s.add(event{pick(g, changes, cancels, cancels, revokes, failsToPay, resubscribes, spends, holds, disputesPart), g.Int64N(330)})
		s.add(event{pick(g, voids, isRefunded, wins), g.Int64N(330)})
	}
}

func TestAPartialRefundLeavesDebtPaidAsFarAsMoneyStays(t *testing.T) {
	// The pack of 1000 for 500.00 pays 600 of debt, which is worth 300.00. 200 more are spent.
	for refund, owed := range map[int64]int64{0: 0, 5: 0, 200: 0, 250: 100, 500: 600} {
		s := life{law: 13, version: newest, scale: 2}.live()
		s.add(event{overdraws, 1000}, event{spends, 600}, event{buysPack, 500}, event{spends, 200}, event{refundsPack, refund})
		if got := s.report()[""].Closing.Receivable; got != owed*s.unit || len(s.found) > 0 {
			t.Errorf("after a refund of %d.00, %d cents are owed, want %d.00: %v", refund, got, owed, s.found)
		}
	}
}

func TestDebtThatWasPaidBeforeTheRaiseComesBack(t *testing.T) {
	s := life{law: 13, version: format.Version5, scale: 2}.live()
	s.add(event{overdraws, 100}, event{spends, 60}, event{buysPack, 1000})
	s.call(call{version: newest})
	s.add(event{refundsPack, 1000})
	s.wantLines(t, map[sums.Line]int64{sums.LineEarned: 6000})
}

// The state records the debt beside the grant, so a member cannot start if the grant is forgotten.
func TestAGrantWhoseRefundBroughtDebtBackIsKept(t *testing.T) {
	for _, owes := range []deed{spends, transfers} {
		s := life{law: 13, version: newest, scale: 2}.live()
		s.add(event{overdraws, 100}, event{owes, 60}, event{buysPack, 1000}, event{refundsPack, 1000})
		s.wait(500 * day)
		s.add(event{paysIn, 60})
		if err := s.state.Rebuild(nil); err != nil || len(s.grants()) != 1 {
			t.Errorf("%s: %v, with the grants %+v", owes, err, s.grants())
		}
	}
}

// Grants pay before cash, as they do for a charge. So the customer keeps the money that cannot end.
func TestAnotherGrantPaysDebtThatComesBackBeforeCashDoes(t *testing.T) {
	s := life{law: 13, version: newest, scale: 2}.live()
	s.add(event{overdraws, 100}, event{spends, 60}, event{changes, 2}, event{paysIn, 150}, event{renews, 0}, event{failsToPay, 1})
	if is := s.readings[0]; is.Plain() != 150*s.unit || is.Granted != 40*s.unit || len(s.found) > 0 {
		t.Errorf("%s: %v", describe(&is), s.found)
	}
}
