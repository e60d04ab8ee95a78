package laws

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// This file has laws 20 and 21: debt beyond the overdraft, and write-offs.

// Deeds of a customer who falls behind.
const (
	overruns     deed = "charge"
	writesOff    deed = "write off, or all for 0:"
	paysAfterAll deed = "reverse write-off"
)

func (g *generator) writeOff(a *action) bool {
	a.Credit = []byte(a.account)
	a.Amount = pick(g, 0, 1+g.Int64N(10))
	return g.follows(format.Version14)
}

func (s *subscriber) fallBehind(e event) {
	switch e.deed {
	case overruns:
		s.used = true
		s.send(format.Operation{Kind: format.KindCharge, Debit: customerID, Amount: e.n * s.unit})
	case writesOff:
		s.send(format.Operation{Kind: format.KindWriteOff, Credit: customerID, Amount: e.n * s.unit})
	case paysAfterAll:
		list := slices.DeleteFunc(slices.Clone(s.entries), func(e format.Entry) bool { return e.Fingerprint.Kind != format.KindWriteOff })
		if len(list) > 0 {
			s.do(action{Kind: format.KindReverse, ID: s.nextID(), of: string(list[e.n%int64(len(list))].OperationID)})
		}
	}
}

func (s *subscriber) posted() int64 {
	a, _ := s.state.Account(customerID)
	return a.Posted / s.unit
}

const (
	earnsBelowZero = "a month earns less than 0"
	earnsUnsold    = "a customer has earned more than was sold to her"
)

// behindLife returns a life with overruns, but without refunds, disputes, overdrafts and transfers.
func behindLife(version uint32, n uint64) life {
	g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
	l := life{law: 20, version: version, scale: pick[uint8](g, 2, 6), rollover: pick[int64](g, 0, 150)}
	if !g.oneIn(4) {
		l.events = []event{{changes, g.Int64N(330)}}
	}
	deeds := []deed{overruns, overruns, overruns, spends, waits, renews, renews, holds, voids, paysIn, buysPack, writesOff, paysAfterAll}
	for range 5 + g.IntN(20) {
		e := event{pick(g, deeds...), 1 + g.Int64N(330)}
		if e.deed == overruns && g.oneIn(2) {
			e.n *= 5
		} else if e.deed == writesOff && g.oneIn(2) {
			e.n = 0
		}
		l.events = append(l.events, e)
	}
	return l
}

// playMonths checks the report of each month, and of all time up to its end.
func (l life) playMonths() []Violation {
	events := l.events
	l.events = nil
	s := l.live()
	s.add(events...)
	s.read(func(store *sums.Store) {
		for month := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC); month.UnixNano() <= s.now; month = month.AddDate(0, 1, 0) {
			until := month.AddDate(0, 1, 0).UnixNano()
			for _, row := range revenueOf(store, sums.Period{From: month.UnixNano(), Until: until}) {
				s.check(row.Lines[sums.LineEarned] >= 0, 20, earnsBelowZero, "%v: %+v", month, row)
			}
			for _, row := range revenueOf(store, sums.Period{Until: until}) {
				s.check(row.Lines[sums.LineEarned] <= row.Lines[sums.LineSold], 20, earnsUnsold, "by %v: %+v", month, row)
				s.check(row.Closing.Receivable+row.Lines[sums.LineBadDebt] == 0, 20, "something is receivable without an overdraft", "%+v", row)
			}
		}
	})
	must(s.state.CheckBooks())
	must(s.state.Rebuild(nil))
	return s.found
}

// Cluster version 13 keeps deciding as it was released, so it shows that both properties can fail.
func TestDebtIsEarnedWhenItIsPaidInBulk(t *testing.T) {
	long.Sweep(t)
	told, brokenBefore := map[string]bool{}, map[string]bool{}
	for n := range histories * *times {
		l := behindLife(newest, n)
		if found := l.playMonths(); len(found) > 0 && !told[found[0].Rule] {
			told[found[0].Rule] = true
			l = l.shrink(found[0].Rule, life.playMonths)
			t.Errorf("life %d breaks %v\n%s", n, l.playMonths(), l)
		}
		if !brokenBefore[earnsBelowZero] || !brokenBefore[earnsUnsold] {
			for _, v := range behindLife(format.Version13, n).playMonths() {
				brokenBefore[v.Rule] = true
			}
		}
	}
	if !brokenBefore[earnsBelowZero] || !brokenBefore[earnsUnsold] {
		t.Errorf("lives of cluster version 13 break only %v", brokenBefore)
	}
}

// In these histories, write-offs meet refunds, disputes and grants much more often than in others.
func TestWriteOffsInBulk(t *testing.T) {
	long.Sweep(t)
	kinds := []format.Kind{
		format.KindCharge, format.KindCharge, format.KindCharge, format.KindWriteOff, format.KindWriteOff, format.KindReverse,
		format.KindReverse, format.KindReverse, format.KindCredit, format.KindGrant, format.KindChargeback, format.KindHold,
		format.KindVoid, format.KindSetLimits, format.KindTransfer,
	}
	told := map[string]bool{}
	for _, law := range []int{3, 6} {
		search(t, history{law: law, version: newest, only: kinds}, histories, told)
	}
}

func TestWriteOffs(t *testing.T) {
	type want struct{ posted, earned, badDebt, writtenOff, receivable, unpaid, disputed int64 }
	all := event{writesOff, 0}
	for name, c := range map[string]struct {
		events []event
		want   want
	}{
		"an overrun is unpaid":      {[]event{{paysIn, 10}, {overruns, 25}}, want{posted: -15, earned: 10, unpaid: 15}},
		"cash pays it":              {[]event{{overruns, 25}, {paysIn, 10}}, want{posted: -15, earned: 10, unpaid: 15}},
		"a pack pays its price":     {[]event{{overruns, 500}, {buysPack, 100}}, want{posted: 500, earned: 50}},
		"an overdraft is earned":    {[]event{{overdraws, 20}, {overruns, 25}}, want{posted: -25, earned: 20, receivable: 20, unpaid: 5}},
		"and is paid first":         {[]event{{overdraws, 20}, {overruns, 25}, {paysIn, 22}}, want{posted: -3, earned: 22, unpaid: 3}},
		"unpaid debt books nothing": {[]event{{paysIn, 10}, {overruns, 25}, all}, want{earned: 10, writtenOff: 15}},
		"earned debt is bad debt":   {[]event{{overdraws, 20}, {overruns, 25}, all}, want{earned: 20, badDebt: 20, writtenOff: 25}},
		"so is a transfer's":        {[]event{{overdraws, 20}, {transfers, 15}, all}, want{badDebt: 15, writtenOff: 15}},
		"no more than the debt":     {[]event{{overruns, 25}, {writesOff, 26}}, want{posted: -25, unpaid: 25}},
		"a refund cancels it":       {[]event{{paysIn, 10}, {overruns, 25}, all, {isRefunded, 0}}, want{posted: 10}},
		"as does an earlier one": {
			[]event{{paysIn, 10}, {overruns, 10}, {overruns, 15}, all, {isRefunded, 0}}, want{earned: 10, writtenOff: 5},
		},
		"also to a grant": {
			[]event{{buysPack, 100}, {overruns, 1000}, {overruns, 300}, all, {isRefunded, 0}}, want{posted: 700, earned: 30},
		},
		"a later charge is refunded in full": {
			[]event{{overruns, 15}, all, {paysIn, 50}, {overruns, 20}, {isRefunded, 1}}, want{posted: 50, writtenOff: 15},
		},
		"a refund cancels its own kind of debt": {
			[]event{{overdraws, 20}, {overruns, 20}, {overruns, 5}, all, {isRefunded, 1}}, want{earned: 20, badDebt: 20, writtenOff: 20},
		},
		"a lost dispute books nothing": {[]event{{paysIn, 100}, {spends, 60}, {losesCredit, 0}, all}, want{writtenOff: 60}},
		"a won dispute cancels it": {
			[]event{{paysIn, 100}, {spends, 60}, {losesCredit, 0}, {overruns, 30}, all, {wins, 0}}, want{posted: 10, earned: 90},
		},
		"a reversal leaves no trace": {
			[]event{{paysIn, 10}, {spends, 10}, {losesCredit, 0}, {overdraws, 30}, {overruns, 25}, all, {paysAfterAll, 0}},
			want{posted: -35, earned: 20, receivable: 20, unpaid: 5, disputed: 10},
		},
		"she pays after all": {[]event{{overruns, 15}, all, {paysIn, 15}, {paysAfterAll, 0}}, want{earned: 15}},
	} {
		t.Run(name, func(t *testing.T) {
			s := life{law: 21, version: newest, scale: 2}.live()
			s.add(c.events...)
			must(s.state.Rebuild(nil))
			s.wantLines(t, nil)
			var row sums.Revenue
			s.read(func(store *sums.Store) { row = revenueOf(store, sums.Period{}, string(customerID))[""] })
			got := want{
				s.posted(), row.Lines[sums.LineEarned] / s.unit, row.Lines[sums.LineBadDebt] / s.unit, row.WrittenOff / s.unit,
				row.Closing.Receivable / s.unit, row.Closing.Unpaid / s.unit, row.Closing.Disputed / s.unit,
			}
			if got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestAGrantThatPaysAReversedWriteOffGetsTheRefund(t *testing.T) {
	s := life{law: 21, version: newest, scale: 2}.live()
	s.add(event{overruns, 15}, event{writesOff, 0}, event{buysPack, 100}, event{paysAfterAll, 0}, event{isRefunded, 0})
	s.wantLines(t, map[sums.Line]int64{sums.LineEarned: 0})
	if left := s.grants()[0].Left; left != 1000*s.unit || s.posted() != 1000 {
		t.Errorf("the pack has %d, and the account %d", left, s.posted())
	}
}

func TestALatePaymentPaysAReversedWriteOffBeforeGrantsDo(t *testing.T) {
	for name, c := range map[string]struct {
		before             []event
		paid, left, earned int64
	}{
		"unpaid debt":           {[]event{{overruns, 80}}, 80, 1000, 80_00},
		"bad debt":              {[]event{{overdraws, 80}, {overruns, 80}}, 80, 1000, 80_00},
		"debt of a chargeback":  {[]event{{paysIn, 80}, {spends, 80}, {losesCredit, 0}}, 80, 1000, 80_00},
		"a grant pays the rest": {[]event{{overruns, 80}}, 30, 950, 35_00},
	} {
		t.Run(name, func(t *testing.T) {
			s := life{law: 21, version: newest, scale: 2}.live()
			s.add(c.before...)
			s.add(event{writesOff, 0}, event{buysPack, 100}, event{paysIn, c.paid}, event{paysAfterAll, 0})
			must(s.state.Rebuild(nil))
			if left := s.grants()[0].Left / s.unit; left != c.left || s.posted() != c.left {
				t.Errorf("the pack has %d and the account %d, want %d for both", left, s.posted(), c.left)
			}
			s.wantLines(t, map[sums.Line]int64{sums.LineEarned: c.earned, sums.LineBadDebt: 0})
		})
	}
}

func TestDebtFromBeforeTheRaiseStaysEarned(t *testing.T) {
	s := life{law: 20, version: format.Version13, scale: 2}.live()
	s.add(event{overruns, 100})
	s.wait(5 * day)
	closed := sums.Period{Until: s.now}
	var before, after revenue
	s.read(func(store *sums.Store) { before = revenueOf(store, closed) })
	s.call(call{version: newest})
	s.add(event{overruns, 50}, event{paysIn, 30}, event{writesOff, 0})
	s.wantLines(t, map[sums.Line]int64{sums.LineEarned: 100_00, sums.LineBadDebt: 70_00})
	s.read(func(store *sums.Store) { after = revenueOf(store, closed) })
	if !maps.Equal(before, after) || before[""].Closing.Receivable != 100_00 {
		t.Errorf("the closed period changes from %+v to %+v", before, after)
	}
}
