package laws

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// This file has sequences in which money goes back, and whose figures cluster version 13 corrects.

// figures are a customer's posted credit and lines of her revenue, in hundredths.
type figures struct{ posted, earned, breakage, returned, added int64 }

func (s *subscriber) figures() figures {
	lines, cent := s.report(string(customerID))[""].Lines, s.coin("")
	account, _ := s.state.Account(customerID)
	return figures{
		posted: account.Posted / cent, earned: lines[sums.LineEarned] / cent, breakage: lines[sums.LineBreakage] / cent,
		returned: (lines[sums.LineRevoked] + lines[sums.LineChargedBack]) / cent, added: lines[sums.LineAdded] / cent,
	}
}

var (
	planOf100 = event{changes, 2} // for 20.00
	planOf400 = event{changes, 4} // for 50.00
	planOf77  = event{changes, 7} // for 9.99
	renewal   = event{renews, 0}
)

// goneBack has lives with a rollover of 150.00, and the figures with which they end.
var goneBack = map[string]struct {
	events []event
	want   figures
}{
	"a job is refunded after most of its payment": {
		[]event{planOf100, renewal, {spends, 60}, {refundsShare, share(1, 90)}, {isRefunded, 0}},
		figures{posted: 11000, returned: 1800},
	},
	"a downgrade follows a revocation": {
		[]event{planOf400, {revokes, 100}, planOf100},
		figures{returned: 5000},
	},
	"a dearer and smaller plan follows a revocation": {
		[]event{{changes, 6}, {revokes, 900}, {changes, 5}},
		figures{returned: 8000},
	},
	"a dispute is won after a cancellation": {
		[]event{planOf100, {disputesAll, 0}, {cancels, 0}, {wins, 0}},
		figures{returned: 2000},
	},
	"a dispute is won after some use and a cancellation": {
		[]event{planOf100, {spends, 60}, {waits, 72}, {disputesAll, 0}, {cancels, 0}, {wins, 0}},
		figures{earned: 1200, returned: 800},
	},
	"a dispute is won after the cancelled period": {
		[]event{planOf100, {waits, 180}, {disputesAll, 0}, {cancels, 0}, renewal, {wins, 0}},
		figures{breakage: 501, returned: 1499},
	},
	"a dispute is won after a downgrade": {
		[]event{planOf400, {disputesAll, 0}, planOf100, {wins, 0}},
		figures{posted: 10000, returned: 5000},
	},
	"a rollover has paid debt, and its payment is refunded": {
		[]event{{overdraws, 50}, planOf100, renewal, {holds, 200}, {spends, 30}, {voids, 0}, {failsToPay, 1}},
		figures{posted: 7000, earned: 600, returned: 2000},
	},
	"a pack has paid for a transfer, and is refunded in two parts": {
		[]event{{overdraws, 500}, {transfers, 400}, {buysPack, 800}, {spends, 300}, {refundsPack, 600}, {refundsPack, 200}},
		figures{posted: -40000, returned: 80000},
	},
	"a transfer is reversed after its pack was refunded": {
		[]event{{overdraws, 0}, {buysPack, 100}, {givesAway, 300}, {refundsPack, 100}, {getsBack, 0}},
		figures{returned: 10000},
	},
	"a pack has paid debt, and is partly refunded during a dispute": {
		[]event{
			{overdraws, 1000}, {spends, 1000}, {buysPack, 300}, {disputesShare, share(0, 30)}, {refundsPack, 120}, {wins, 0}, {isRefunded, 0},
		},
		figures{breakage: 18000, returned: 12000},
	},
	"the rest of a payment is disputed after a refund has forgiven some use": {
		[]event{{buysPack, 800}, {spends, 1000}, {refundsPack, 300}, {disputesShare, share(0, 100)}},
		figures{posted: -62500, returned: 80000},
	},
	"the rest of a payment is disputed after a refund of its breakage and some use": {
		[]event{planOf400, {spends, 100}, renewal, renewal, {spends, 550}, {refundsShare, share(2, 90)}, {disputesShare, share(2, 100)}},
		figures{posted: -4000, earned: 5000, breakage: 5000, returned: 5000},
	},
	"a payment with a spent rollover is half refunded and half disputed, and its last job is refunded": {
		[]event{
			planOf100,
			{spends, 50},
			renewal,
			{spends, 150},
			{refundsShare, share(1, 50)},
			{disputesShare, share(1, 100)},
			{isRefunded, 1},
		},
		figures{posted: 10000, returned: 2000},
	},
	"a part of a payment is disputed that buys no whole unit": {
		[]event{planOf77, renewal, renewal, {disputesShare, share(2, 40)}},
		figures{posted: 19625, breakage: 50, returned: 399},
	},
	"a cancellation follows a refunded upgrade": {
		[]event{planOf100, {waits, 240}, planOf400, {waits, 120}, {failsToPay, 0}, {waits, 120}, {cancels, 0}},
		figures{posted: 6666, returned: 1999 + 667},
	},
}

// Cluster version 12 keeps deciding as it was released, so it shows that each life can fail.
func TestMoneyThatGoesBackLeavesTrueFigures(t *testing.T) {
	for name, c := range goneBack {
		t.Run(name, func(t *testing.T) {
			play := func(version uint32) *subscriber {
				s := life{law: 13, version: version, scale: 2, rollover: 150}.live()
				s.add(c.events...)
				return s
			}
			s := play(newest)
			if got := s.figures(); got != c.want {
				t.Errorf("the figures are %+v, want %+v", got, c.want)
			}
			s.wantLines(t, nil)
			must(s.state.Rebuild(nil))
			if got := play(format.Version12).figures(); got == c.want {
				t.Error("cluster version 12 has the same figures")
			}
		})
	}
}

// The revocation of 218 returns 14.39, although they were worth 14.388.
func TestWholeCoinsComeOffTheDeferredValue(t *testing.T) {
	s := life{law: 13, version: newest, scale: 6}.live()
	s.add(event{buysPack, 66}, event{revokes, 218})
	s.wantLines(t, map[sums.Line]int64{sums.LineRevoked: 1439, sums.LineEarned: 0})
	s.add(event{revokes, 782})
	s.wantLines(t, map[sums.Line]int64{sums.LineRevoked: 6600, sums.LineEarned: 0})
}

// The downgrade raises the rate of the credit that stays, including that of the transfer.
func TestATransferThatIsReversedAfterADowngradeEarnsNothing(t *testing.T) {
	s := life{law: 13, version: newest, scale: 2}.live()
	s.add(event{overdraws, 0}, planOf400, event{givesAway, 50}, planOf100, event{getsBack, 0})
	s.wantLines(t, map[sums.Line]int64{sums.LineRevoked: 3000, sums.LineAdded: 0, sums.LineEarned: 0})
}

// cancellationTakesNothingFromEarned uses a plan, and then ends it.
func cancellationTakesNothingFromEarned(g *generator, s *subscriber) {
	plan := pick(g, priceList[2:8]...)
	s.change(plan)
	s.add(event{spends, 1 + g.Int64N(plan.credit)}, event{waits, g.Int64N(300)})
	before := s.figures().earned
	s.add(event{cancels, 0})
	after := s.figures().earned
	s.check(after >= before, 12, "a cancellation lowers what was earned", "from %d to %d", before, after)
}

func TestACancellationTakesNothingFromEarnedInBulk(t *testing.T) {
	long.Sweep(t)
	if s := shortestFailure(newest, histories/3**times, "", cancellationTakesNothingFromEarned); s != nil {
		t.Errorf("a life breaks %s\n%s", s.found[0], s.life)
	}
	if shortestFailure(format.Version12, histories/3, "a cancellation lowers what was earned", cancellationTakesNothingFromEarned) == nil {
		t.Error("no life of cluster version 12 breaks the rule")
	}
}

// The customer owes the plan's price for the time that has passed, or for the credit that she has
// spent, whichever is more. Rounding adds less than a cent to that.
func TestACancellationReturnsItsShareToTheCentInBulk(t *testing.T) {
	long.Sweep(t)
	for n := range histories * *times {
		g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
		first := event{changes, 2 + g.Int64N(6)}
		plan := first.offer()
		spent := 1 + g.Int64N(plan.credit)
		l := life{law: 13, version: newest, scale: pick[uint8](g, 2, 6), events: []event{first, {spends, spent}, {waits, g.Int64N(360)}}}
		s := l.live()
		exact := float64(plan.price) * max(float64(s.now-start)/float64(periodLength), float64(spent)/float64(plan.credit))
		s.add(pick(g, event{cancels, 0}, event{changes, 0}))
		if price := booked(s.entries).money[0] / s.coin(""); float64(price) > math.Ceil(exact) {
			t.Fatalf("the period costs %d cents instead of %f after:\n%s", price, exact, l)
		}
	}
}

// Nothing is spent, because a free plan's credit would pay for some of an excess.
func TestACancellationReturnsAtLeastWhatAFreePlanReturnsInBulk(t *testing.T) {
	long.Sweep(t)
	for n := range histories / 3 * *times {
		g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
		l := life{law: 13, version: newest, scale: pick[uint8](g, 2, 6), events: []event{{changes, 2 + g.Int64N(6)}}}
		for range 1 + g.IntN(6) {
			next := pick(g, event{changes, 2 + g.Int64N(6)}, event{disputesAll, g.Int64N(9)}, event{failsToPay, g.Int64N(9)})
			l.events = append(l.events, event{waits, g.Int64N(200)}, next)
		}
		l.events = append(l.events, event{waits, g.Int64N(200)})
		if moved, left := l.live().sold(priceList[0]), l.live().sold(offer{}); left.money[0] > moved.money[0] {
			t.Fatalf("the free plan sells %v, and the cancellation %v after:\n%s", moved, left, l)
		}
	}
}

func TestASecondCancellationReturnsNoRounding(t *testing.T) {
	l := life{law: 13, version: newest, scale: 6, events: []event{
		{changes, 10}, {waits, 99}, {spends, 109}, {failsToPay, 28}, {waits, 173}, {resubscribes, 0}, {disputesPart, 80}, {cancels, 0},
	}}
	if found := l.play(); len(found) > 0 {
		t.Error(found)
	}
}
