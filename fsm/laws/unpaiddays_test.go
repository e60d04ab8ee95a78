package laws

import (
	"math/big"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// This file has what laws 11 and 13 say of a downgrade after a payment has gone back.

const buysUnpaidDays = "a downgrade buys days whose payment has gone back"

// restOf returns a plan's share of the rest of the period, rounded down.
func (s *subscriber) restOf(o offer) (t totals) {
	share := func(whole int64) int64 {
		product := new(big.Int).Mul(big.NewInt(whole), big.NewInt(int64(s.restOfPeriod())))
		return product.Div(product, big.NewInt(int64(periodLength))).Int64()
	}
	t.credit = share(o.credit * s.unit)
	t.money[o.column()] = share(o.price) * s.coin(currencies[o.column()])
	return t
}

// lacksPayment reports whether a chargeback or a caller's refund has returned the last of a payment
// for the present period, and nothing was granted since.
func (s *subscriber) lacksPayment() bool {
	paid, begun := moneyByGrant(s.entries), s.now+int64(s.restOfPeriod()-periodLength)
	isTakenBack := map[uint64]bool{}
	for i := range s.entries {
		e := &s.entries[i]
		if e.Kind == format.EntryAllowanceGranted {
			clear(isTakenBack)
		} else if amount, _, grant := moneyOf(e); amount < 0 {
			isTakenBack[grant] = string(e.Caller) != "system"
		}
	}
	return slices.ContainsFunc(s.grants(), func(g ledger.Grant) bool {
		return g.Origin == format.OriginAllowance && g.Created >= begun && isTakenBack[g.FirstSequence] && paid[g.FirstSequence] == 0
	})
}

// checkDowngrade checks that a downgrade has sold at most the new plan's share of the remaining
// days. Only the period's totals are rounded, so a sale may be one minor unit higher.
func (s *subscriber) checkDowngrade(to offer, moved totals) {
	isCheaper := to.price == 0 || to.currency == s.plan.currency && to.price < s.plan.price
	if s.version < format.Version11 || to.credit >= s.plan.credit && s.plan.credit != 0 && !isCheaper {
		return
	}
	most := s.restOf(to)
	fits := moved.credit <= most.credit+1
	for i, currency := range currencies {
		fits = fits && moved.money[i] <= most.money[i]+s.coin(currency)
	}
	s.check(fits, 13, buysUnpaidDays, "from %v to %v: %v, want at most %v", s.plan, to, moved, most)
}

// sold returns what a change of plan moves.
func (s *subscriber) sold(to offer) totals {
	from := len(s.entries)
	s.change(to)
	return booked(s.entries[from:])
}

// After the only payment has gone back, a downgrade sells what a new customer would get by then.
func aDowngradeSellsOnlyTheRest(g *generator, s *subscriber) {
	s.law = 13
	s.add(event{changes, 4 + g.Int64N(3)}, event{waits, g.Int64N(300)})
	isCancelled := g.oneIn(3)
	if isCancelled && g.oneIn(2) {
		s.add(event{cancels, 0})
	}
	s.add(event{pick(g, disputesAll, failsToPay), 0}, event{waits, g.Int64N(300)})
	if isCancelled {
		s.add(event{cancels, 0})
	}
	to := priceList[pick(g, 0, 2, 3, 7, 8)]
	got, want := s.sold(to), s.restOf(to)
	s.check(got == want, 13, buysUnpaidDays, "%v sells %v, want %v", to, got, want)
	s.checkReport()
}

// If only an upgrade has gone back, the first plan is still paid for. A return to it moves nothing.
func aPaidPlanIsNotSoldAgain(g *generator, s *subscriber) {
	s.law = 13
	first := event{changes, 2 + g.Int64N(2)}
	s.add(first, event{waits, g.Int64N(300)}, event{changes, 4 + g.Int64N(3)}, event{waits, g.Int64N(100)})
	upgrade := slices.IndexFunc(s.grants(), func(g ledger.Grant) bool { return g.Created > start })
	s.add(event{pick(g, disputesAll, failsToPay), int64(upgrade)}, event{waits, g.Int64N(100)})
	got := s.sold(first.offer())
	s.check(got == totals{}, 13, buysUnpaidDays, "the first plan sells %v", got)
}

// The customer spends, pays and changes plans in any order. change has the check.
func downgradesFollowReturnedPayments(g *generator, s *subscriber) {
	s.law = 13
	s.add(event{changes, 2 + g.Int64N(9)})
	for range 2 + g.IntN(5) {
		s.addChecked(event{pick(g, spends, holds, waits, waits, revokes, disputesPart, voids, isRefunded), 1 + g.Int64N(330)})
		s.addChecked(event{pick(g, disputesAll, disputesAll, failsToPay, wins, waits), g.Int64N(330)})
		s.addChecked(event{pick(g, changes, changes, changes, cancels), g.Int64N(330)})
	}
}

// Cluster version 11 keeps deciding as it was released, so it shows that each property can fail.
func TestADowngradeBuysNoUnpaidDaysInBulk(t *testing.T) {
	long.Sweep(t)
	for name, property := range map[string]func(*generator, *subscriber){
		"the only payment": aDowngradeSellsOnlyTheRest,
		"an upgrade":       aPaidPlanIsNotSoldAgain,
		"any order":        downgradesFollowReturnedPayments,
	} {
		t.Run(name, func(t *testing.T) {
			if s := shortestFailure(newest, histories/3**times, "", property); s != nil {
				t.Errorf("a life breaks %s\n%s", s.found[0], s.life)
			}
			if shortestFailure(format.Version11, histories/3, buysUnpaidDays, property) == nil {
				t.Error("no life of cluster version 11 breaks the rule")
			}
		})
	}
}

// chargedBackOnDay21 returns a customer whose plan of 200.00 for 49.00 was charged back.
func chargedBackOnDay21() *subscriber {
	s := life{law: 13, version: newest, scale: 2}.live()
	s.change(offer{200, 4900, "USD"})
	s.wait(20 * day)
	s.add(event{disputesAll, 0})
	return s
}

func TestTheFreePlanCostsNothingAfterAChargeback(t *testing.T) {
	s := chargedBackOnDay21()
	if got := s.sold(offer{credit: 10}); got != (totals{credit: 333}) {
		t.Errorf("the free plan sells %v", got)
	}
	s.wantLines(t, map[sums.Line]int64{sums.LineSold: 4900, sums.LineChargedBack: 4900, sums.LineEarned: 0})
}

func TestAnUpgradeStillBuysThePeriodAgain(t *testing.T) {
	s := chargedBackOnDay21()
	if got := s.sold(offer{500, 7900, "USD"}); got.credit != 30000 || got.money[0] != 5900 {
		t.Errorf("the upgrade sells %v", got)
	}
}

func TestADowngradeChargesNothingForForgivenCredit(t *testing.T) {
	s := life{law: 13, version: newest, scale: 2}.live()
	s.change(offer{200, 4900, "USD"})
	s.add(event{spends, 150})
	s.wait(20 * day)
	s.add(event{failsToPay, 0})
	if got := s.sold(offer{credit: 10}); got != (totals{}) {
		t.Errorf("the free plan sells %v", got)
	}
}

// The next change settles the period as if there had been no dispute.
func TestADisputeThatIsWonAfterTheDowngradePaysItsDays(t *testing.T) {
	s := chargedBackOnDay21()
	s.change(offer{credit: 10})
	s.add(event{wins, 0}, event{spends, 120})
	must(s.state.Rebuild(nil))
	s.change(offer{310, 3000, "USD"})
	got, want := booked(s.entries), s.byPlans()
	isNear := func(a, b int64) bool { return max(a-b, b-a) <= 1 } // unpaid days are kept in whole minor units
	if !isNear(got.credit, want.credit) || !isNear(got.money[0], want.money[0]) {
		t.Errorf("the period has %v, want %v", got, want)
	}
	s.wantLines(t, nil)
}
