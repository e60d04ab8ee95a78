package laws

import (
	"maps"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// playAcrossRaise lives some events at cluster version 12, and the others after a raise. Then it
// refunds every charge and wins every dispute. Version 12 may have left wrong figures, so it checks
// only what holds even then.
func (l life) playAcrossRaise() []Violation {
	events, id := l.events, string(customerID)
	l.version, l.events = format.Version12, nil
	s := l.live()
	raise := len(events)/2 + 1
	s.add(events[:min(raise, len(events))]...)
	s.wait(1)
	closed := sums.Period{Until: s.now}
	before, _ := s.replayRevenue(closed, id)
	s.found = nil
	s.call(call{version: newest})
	s.add(events[min(raise, len(events)):]...)
	s.add(event{voids, 0})
	for _, e := range s.entries {
		if e.Kind != format.EntryDebit && e.Kind != format.EntryChargeback {
			continue
		}
		code := s.do(action{Kind: format.KindReverse, ID: s.nextID(), of: string(e.OperationID)})[0].Code
		s.check(code == format.CodeApplied || code == format.CodeAlreadyReversed, 8, "a reversal is refused", "entry %d: %v", e.Sequence, code)
	}
	after, _ := s.replayRevenue(closed, id)
	s.check(maps.EqualFunc(before, after, func(a, b sums.Revenue) bool { return a.Lines == b.Lines && a.Closing == b.Closing }), 6,
		"a closed period changes", "from %+v to %+v", before, after)
	s.read(func(store *sums.Store) {
		s.raisedAt = 1
		s.found = append(s.found, s.checkCustomer(store, id)...)
		want, problems := s.replayRevenue(sums.Period{Until: s.now + 1}, id)
		got := revenueOf(store, sums.Period{Until: s.now + 1}, id)
		s.check(len(problems) == 0, 6, "a grant's value is not its share of the price", "%q", problems)
		s.check(maps.Equal(got, want), 6, "the revenue report differs from a replay", "%+v, want %+v", got, want)
	})
	must(s.state.CheckBooks())
	must(s.state.Rebuild(nil))
	return s.found
}

func TestPaymentsGoBackAcrossARaiseInBulk(t *testing.T) {
	long.Sweep(t)
	told := map[string]bool{}
	for n := range histories / 3 * *times {
		l := mixedLife(n)
		if found := l.playAcrossRaise(); len(found) > 0 && !told[found[0].Rule] {
			told[found[0].Rule] = true
			l = l.shrink(found[0].Rule, life.playAcrossRaise)
			t.Errorf("life %d breaks %v\n%s", n, l.playAcrossRaise(), l)
		}
	}
}
