package laws

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// This file has lives in which disputes stay open while the plan changes, and are won later.

// undo reverses one of the entries of a kind. That is refused if it is reversed already.
func (s *subscriber) undo(kind format.EntryKind, n int64) {
	list := slices.DeleteFunc(slices.Clone(s.entries), func(e format.Entry) bool { return e.Kind != kind })
	if len(list) > 0 {
		id := string(list[n%int64(len(list))].OperationID)
		s.do(action{Kind: format.KindReverse, ID: s.nextID(), of: id})
	}
}

func TestADowngradeDefersNoMoneyThatIsChargedBack(t *testing.T) {
	s := life{law: 13, version: newest, scale: 2}.live()
	s.change(offer{100, 2000, "USD"})
	s.add(event{disputesPart, 0})
	s.change(offer{credit: 50})
	s.wantLines(t, map[sums.Line]int64{sums.LineRevoked: 1700, sums.LineChargedBack: 300, sums.LineEarned: 0})
	s.add(event{wins, 0})
	s.wantLines(t, map[sums.Line]int64{sums.LineRevoked: 2000, sums.LineChargedBack: 0, sums.LineEarned: 0})
}

func TestADisputeThatIsWonAfterItsPeriodEarnsNothing(t *testing.T) {
	for _, rollover := range []int64{0, 10, 100} {
		s := life{law: 13, version: newest, scale: 2, rollover: rollover}.live()
		s.change(offer{100, 2000, "USD"})
		s.add(event{disputesPart, 0})
		s.change(offer{credit: 50})
		s.add(event{renews, 0}, event{wins, 0})
		s.wantLines(t, map[sums.Line]int64{sums.LineRevoked: 2000, sums.LineBreakage: 0, sums.LineEarned: 0})
	}
}

// A plan without a price that lacks no credit makes no grant. So the refund stays with the revoked
// one, and no money moves.
func TestARefundOfUnpaidUseIsRevokedIfNothingWasBoughtAgain(t *testing.T) {
	for _, free := range []bool{false, true} {
		s := life{law: 13, version: newest, scale: 2}.live()
		s.change(offer{100, 2000, "USD"})
		s.add(event{spends, 30}, event{failsToPay, 0})
		s.setAllowance(s.termsOf(offer{}, false))
		terms := s.termsOf(offer{credit: 10}, false)
		terms.Free = free
		s.setAllowance(terms)
		s.add(event{isRefunded, 0})
		s.wantLines(t, map[sums.Line]int64{sums.LineSold: 2000, sums.LineRevoked: 2000, sums.LineEarned: 0})
		if grants := s.grants(); len(grants) != 1 || grants[0].Revoked != 100*s.unit {
			t.Errorf("free %v: the grants are %+v", free, grants)
		}
		s.setAllowance(s.termsOf(offer{}, false))
		s.setAllowance(terms)
		if got, _ := s.state.Account(customerID); got.Posted != 10*s.unit {
			t.Errorf("free %v: a new subscription leaves %d", free, got.Posted)
		}
	}
}

func TestAWonDisputeBringsTheRefundOfAWhollySpentPeriod(t *testing.T) {
	s := life{law: 13, version: newest, scale: 2}.live()
	s.change(offer{100, 2000, "USD"})
	s.add(event{spends, 100}, event{failsToPay, 0}, event{resubscribes, 0}, event{disputesAll, 0}, event{isRefunded, 0}, event{wins, 0})
	s.wantLines(t, map[sums.Line]int64{sums.LineSold: 4000, sums.LineRevoked: 2000, sums.LineEarned: 0})
}

// The second grant keeps credit but no price. Its end must not make room in the period.
func TestCreditThatHasEndedStillCountsAsGranted(t *testing.T) {
	s := life{law: 13, version: newest, scale: 2, rollover: 150}.live()
	s.add(event{changes, 4}, event{disputesPart, 0}, event{changes, 9}, event{spends, 257}, event{revokes, 291}, event{revokes, 48})
	s.add(event{changes, 5}, event{renews, 0}, event{isRefunded, 0})
	s.wantLines(t, nil)
}

func TestWonMoneyFollowsCreditThatHasLeftTheRollover(t *testing.T) {
	for _, events := range [][]event{
		{{changes, 3}, {disputesPart, 0}, {changes, 7}, {renews, 0}, {revokes, 107}, {wins, 0}},
		{{changes, 5}, {disputesPart, 0}, {changes, 2}, {renews, 0}, {disputesAll, 1}, {wins, 0}, {wins, 1}},
		{{changes, 6}, {disputesPart, 0}, {changes, 2}, {renews, 0}, {revokes, 100}, {wins, 0}},
		{{changes, 3}, {renews, 0}, {renews, 0}, {disputesPart, 2}, {forfeits, 2}, {wins, 0}, {disputesPart, 2}},
		{{changes, 7}, {renews, 0}, {renews, 0}, {revokes, 122}, {disputesPart, 2}, {forfeits, 1}, {wins, 0}, {forfeits, 1}},
		{
			{changes, 2},
			{renews, 0},
			{changes, 7},
			{renews, 0},
			{changes, 3},
			{renews, 0},
			{revokes, 134},
			{disputesAll, 62},
			{disputesPart, 303},
			{disputesAll, 329},
			{wins, 97},
		},
	} {
		l := life{law: 13, version: newest, scale: 2, rollover: 150, events: events}
		if found := l.playForRevenue(); len(found) > 0 {
			t.Errorf("%s\n%s", found[0], l)
		}
	}
}

// Of 77 for 9.99, 62 are carried and worth 8.04. The 15 that were disputed expire, and a cent is
// rounding.
func TestARolloverReturnsWhatAWonDisputeHasAdded(t *testing.T) {
	s := life{law: 13, version: newest, scale: 2, rollover: 150}.live()
	s.add(event{changes, 2}, event{disputesPart, 0}, event{changes, 7}, event{renews, 0}, event{wins, 0}, event{revokes, 77})
	s.wantLines(t, map[sums.Line]int64{sums.LineRevoked: 1001 + 804, sums.LineBreakage: 194, sums.LineEarned: 1})
	s.add(event{disputesAll, 1})
	s.wantLines(t, map[sums.Line]int64{sums.LineChargedBack: 2000 - 1001 - 804, sums.LineBreakage: 0, sums.LineEarned: 0})
}

// Of two payments of 20.00, 30.00 go back for the rollover, and 10.00 have expired.
func TestPaymentsOfARevokedRolloverComeOffBreakage(t *testing.T) {
	for _, payment := range []int64{1, 2} {
		s := life{law: 13, version: newest, scale: 2, rollover: 150}.live()
		s.add(event{changes, 2}, event{renews, 0}, event{renews, 0}, event{revokes, 150})
		for _, step := range []struct {
			event
			breakage int64
		}{
			{event{disputesPart, payment}, 700},
			{event{disputesAll, 3 - payment}, 0},
			{event{wins, 0}, 300},
			{event{forfeits, payment}, 200},
			{event{wins, 1}, 900},
			{event{disputesAll, payment}, 0},
		} {
			s.add(step.event)
			s.wantLines(t, map[sums.Line]int64{sums.LineBreakage: step.breakage, sums.LineEarned: 0})
		}
	}
}

func TestRevokedRolloversEarnOnlyByUseInBulk(t *testing.T) {
	long.Sweep(t)
	told := map[string]bool{}
	for n := range histories / 6 * *times {
		g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
		l := life{law: 13, version: newest, scale: pick[uint8](g, 2, 6), rollover: 150}
		for range 2 + g.IntN(2) {
			l.events = append(l.events, event{changes, pick[int64](g, 2, 2, 3, 7)}, event{renews, 0})
		}
		l.events = append(l.events, event{revokes, 100 + g.Int64N(100)})
		for range 2 + g.IntN(7) {
			next := pick(g, disputesPart, disputesAll, wins, failsToPay, forfeits, revokes, renews)
			l.events = append(l.events, event{next, 1 + g.Int64N(330)})
		}
		l.wantRevenue(t, n, told)
	}
}

// However often the period was bought, the customer ends with the credit that the money has bought.
func TestWonDisputesOfPlansLeaveWhatWasPaidForInBulk(t *testing.T) {
	long.Sweep(t)
	forLives(t, func(g *generator, s *subscriber) {
		s.add(event{changes, 2}, event{spends, 1 + g.Int64N(100)}, event{failsToPay, 0}, event{resubscribes, 0})
		for range 2 + g.IntN(6) {
			s.add(event{pick(g, disputesAll, disputesPart, resubscribes, resubscribes, isRefunded, wins), g.Int64N(6)})
		}
		s.add(event{isRefunded, 0})
		for _, n := range g.Perm(7) {
			s.add(event{wins, int64(n)})
		}
		account, _ := s.state.Account(customerID)
		paid, row := booked(s.entries).money[0], s.report()[""]
		isRight := account.Posted == 5*paid && account.Posted >= 100*s.unit && row.Closing.Deferred == paid
		s.check(isRight, 11, "a period costs something else than its plans", "has %d for %d: %+v", account.Posted, paid, row)
	})
}

func TestDisputesOfPlansEarnOnlyByUseInBulk(t *testing.T) {
	long.Sweep(t)
	told := map[string]bool{}
	for n := range histories / 2 * *times {
		g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
		l := life{law: 13, version: newest, scale: pick[uint8](g, 2, 6), rollover: pick[int64](g, 0, 150, 5000)}
		deeds := []deed{
			changes, changes, changes, cancels, resubscribes, waits, renews,
			disputesPart, disputesPart, disputesPart, disputesAll, wins, wins, failsToPay, forfeits, revokes,
		}
		if g.oneIn(2) {
			deeds = append(deeds, spends, spends, isRefunded, holds, voids)
		}
		l.events = []event{{changes, g.Int64N(330)}}
		if g.oneIn(2) {
			l.events = append(l.events, event{disputesPart, 0}, event{changes, g.Int64N(330)})
		}
		for range 2 + g.IntN(14) {
			l.events = append(l.events, event{pick(g, deeds...), 1 + g.Int64N(330)})
		}
		l.wantRevenue(t, n, told)
	}
}

// wantRevenue reports the first rule that life n breaks, unless that was told before.
func (l life) wantRevenue(t *testing.T, n uint64, told map[string]bool) {
	t.Helper()
	if found := l.playForRevenue(); len(found) > 0 && !told[found[0].Rule] {
		told[found[0].Rule] = true
		l = l.shrink(found[0].Rule, life.playForRevenue)
		t.Errorf("life %d breaks %s\n%s", n, l.playForRevenue()[0], l)
	}
}

// playForRevenue checks the revenue of all time after each event.
func (l life) playForRevenue() []Violation {
	events := l.events
	l.events = nil
	s := l.live()
	for _, e := range events {
		s.add(e)
		rows, problems := s.replayRevenue(sums.Period{Until: s.now + 1})
		s.check(len(problems) == 0, 6, "a grant's value is not its share of the price", "%q", problems)
		s.checkEarned(rows)
	}
	s.checkEarned(s.report())
	must(s.state.CheckBooks())
	return s.found
}

// checkEarned allows a customer without use only the prices for which a period has no credit.
func (s *subscriber) checkEarned(rows revenue) {
	paid := moneyByGrant(s.entries)
	bare := map[string]int64{}
	for _, g := range s.grants() {
		if g.Origin != format.OriginRollover && g.Revoked == g.Amount {
			bare[g.Currency] += paid[g.FirstSequence]
		}
	}
	for currency, row := range rows {
		earned, coin := row.Lines[sums.LineEarned], s.coin(currency)
		isPositive := min(row.Closing.Deferred, row.Lines[sums.LineBreakage]) >= 0 && s.isRounding(min(0, earned)/coin)
		s.check(isPositive, 13, "revenue is below 0", "%+v", row)
		s.check(s.used || s.isRounding(max(0, earned-bare[currency])/coin), 13, "something is earned without use", "%+v", row)
	}
}
