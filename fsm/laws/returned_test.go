package laws

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// This file has lives in which payments go back, and whose revenue is known without a model.

// forLives runs a property for random subscribers, who have no plan yet.
func forLives(t *testing.T, property func(*generator, *subscriber)) {
	t.Helper()
	for n := range histories / 3 * *times {
		g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
		s := life{law: 13, version: newest, scale: pick[uint8](g, 2, 6)}.live()
		property(g, s)
		must(s.state.CheckBooks())
		_, problems := s.replayRevenue(sums.Period{Until: s.now + 1})
		s.check(len(problems) == 0, 6, "a grant's value is not its share of the price", "%q", problems)
		if len(s.found) > 0 {
			t.Fatalf("life %d breaks %s\n%s", n, s.found[0], s.life)
		}
	}
}

// add adds events to the life.
func (s *subscriber) add(events ...event) {
	for _, e := range events {
		s.events = append(s.events, e)
		s.happen(e)
	}
}

func TestUnusedCreditOfPlansCostsNothingInBulk(t *testing.T) {
	long.Sweep(t)
	forLives(t, func(g *generator, s *subscriber) {
		for range 2 + g.IntN(8) {
			s.add(event{pick(g, changes, changes, changes, revokes, disputesPart, disputesAll, failsToPay), 1 + g.Int64N(330)})
		}
		s.add(event{cancels, 0})
		kept := booked(s.entries).money
		s.check(kept == totals{}.money, 13, "a customer pays for no time and no use", "%v", kept)
	})
}

// The downgrade would have taken the credit anyway, so it ends at the same money.
func TestDowngradesOfPlansCostTheSameAfterARevocationInBulk(t *testing.T) {
	long.Sweep(t)
	forLives(t, func(g *generator, s *subscriber) {
		from, to := pick(g, priceList[3:7]...), pick(g, offer{}, priceList[0], priceList[2], priceList[7])
		twin, spent := s.life.live(), 100+g.Int64N(100)
		for _, v := range []*subscriber{s, twin} {
			v.change(from)
			v.add(event{spends, spent})
		}
		s.add(event{pick(g, revokes, disputesPart), 1 + g.Int64N(330)})
		s.change(to)
		twin.change(to)
		got, want := booked(s.entries).money, booked(twin.entries).money
		s.check(got == want, 11, "a period costs something else than its plans", "from %v to %v: %v, want %v", from, to, got, want)
	})
}

func TestAnOldDowngradeAfterARevocationIsChargedNothingForItsPast(t *testing.T) {
	s := life{law: 13, version: format.Version4, scale: 2}.live()
	s.add(event{changes, 4}, event{spends, 100}, event{revokes, 300}, event{changes, 2})
	s.call(call{version: newest})
	from := len(s.entries)
	s.add(event{tours, 6})
	if moved := booked(s.entries[from:]); moved != (totals{}) {
		t.Errorf("a tour moves %v", moved)
	}
}

func TestUseOfPlansThatAreBoughtAgainIsEarnedInBulk(t *testing.T) {
	long.Sweep(t)
	forLives(t, func(g *generator, s *subscriber) {
		plan := pick(g, priceList[2:]...)
		s.change(plan)
		currency, left := currencies[plan.column()], plan.credit
		for range 1 + g.IntN(3) {
			spent := pick(g, left, g.Int64N(left+1), g.Int64N(left+1))
			left -= spent
			s.add(event{spends, spent}, event{failsToPay, 0})
			s.setAllowance(s.termsOf(offer{}, false))
			s.setAllowance(s.termsOf(plan, g.oneIn(2)))
		}
		price, got := plan.price*s.coin(currency), s.report()[currency]
		deferred := price * left / plan.credit
		isRight := got.Closing.Deferred == deferred && got.Lines[sums.LineEarned] == price-deferred
		s.check(isRight, 12, "earned is not the spent share", "%+v with %d left of %v", got, left, plan)
	})
}

// Months at different prices are carried, held and lost, but never spent.
func TestRolloversOfPlansEarnNothingWithoutUseInBulk(t *testing.T) {
	long.Sweep(t)
	forLives(t, func(g *generator, s *subscriber) {
		for range 2 + g.IntN(4) {
			s.rollover = pick[int64](g, 50, 150, 5000, 5000)
			s.setAllowance(s.termsOf(offer{100, 500 + g.Int64N(9000), "USD"}, false))
			s.add(event{renews, 0})
			if g.oneIn(2) {
				s.add(event{holds, 1 + g.Int64N(330)})
			}
			for range g.IntN(3) {
				s.add(event{pick(g, failsToPay, forfeits, disputesAll, disputesPart), g.Int64N(330)})
			}
			s.add(event{voids, 0})
		}
		if g.oneIn(2) {
			s.setAllowance(s.termsOf(offer{}, false))
			s.add(event{renews, 0})
		}
		before := s.report()
		s.check(s.isRounding(before[""].Lines[sums.LineEarned]), 13, "something is earned without use", "%+v", before)

		s.winDispute(event{pick(g, disputesAll, disputesPart), g.Int64N(330)})
		after := s.report()
		s.check(maps.Equal(before, after), 13, "a dispute that was won changes the revenue", "%+v, then %+v", before, after)

		for _, payment := range g.Perm(6) {
			s.add(event{pick(g, failsToPay, disputesAll), int64(payment)})
		}
		s.checkNothingStays()
	})
}

// Refunds and chargebacks share one cheap payment while it is in use. Then all use is undone.
func TestPartlyReturnedPaymentsOfPlansEarnNothingWithoutUseInBulk(t *testing.T) {
	long.Sweep(t)
	forLives(t, func(g *generator, s *subscriber) {
		s.setAllowance(s.termsOf(offer{100, 500 + g.Int64N(1500), "USD"}, false))
		s.setAllowance(s.termsOf(offer{}, false))
		s.add(event{pick(g, holds, spends), 1 + g.Int64N(100)}, event{holds, 1 + g.Int64N(100)})
		for range 2 + g.IntN(8) {
			s.add(event{pick(g, forfeits, forfeits, forfeits, disputesPart, disputesPart, wins, renews, voids), g.Int64N(330)})
		}
		s.add(event{voids, 0}, event{isRefunded, 0})
		if g.oneIn(2) {
			s.add(event{wins, g.Int64N(330)})
		}
		row := s.report()[""]
		s.check(s.isRounding(row.Lines[sums.LineEarned]), 13, "something is earned without use", "%+v", row)
	})
}

func TestUnpaidMonthsOfPlansLeaveNoRevenueInBulk(t *testing.T) {
	long.Sweep(t)
	forLives(t, func(g *generator, s *subscriber) {
		for range 2 + g.IntN(4) {
			s.rollover = pick[int64](g, 50, 150, 5000, 5000)
			s.setAllowance(s.termsOf(offer{100, 500 + g.Int64N(9000), "USD"}, false))
			s.add(event{renews, 0}, event{pick(g, spends, holds, voids), 1 + g.Int64N(150)})
		}
		for _, payment := range g.Perm(6) {
			s.add(event{failsToPay, int64(payment)})
		}
		s.checkNothingStays()
	})
}

// isRounding reports whether an amount is at most one minor unit for each event.
func (s *subscriber) isRounding(amount int64) bool {
	return max(amount, -amount) <= int64(len(s.events))
}

func (s *subscriber) checkNothingStays() {
	row := s.report()[""]
	for _, amount := range []int64{row.Lines[sums.LineEarned], row.Lines[sums.LineBreakage], row.Closing.Deferred} {
		s.check(s.isRounding(amount), 13, "money stays after all has gone back", "%+v", row)
	}
}

// winDispute reverses the chargeback of an event, if that was accepted.
func (s *subscriber) winDispute(e event) {
	from, id := len(s.entries), string(s.nextID())
	s.add(e)
	if slices.ContainsFunc(s.entries[from:], func(e format.Entry) bool { return e.Kind == format.EntryChargeback }) {
		s.do(action{Kind: format.KindReverse, ID: s.nextID(), of: id})
	}
}
