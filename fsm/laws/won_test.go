package laws

import (
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// This file has what law 11 says of a dispute that is won after a change of plan.

const wonDisputeCosts = "a won dispute changes the price of its period"

func TestAWonDisputeLeavesTheExcessAtItsRate(t *testing.T) {
	for _, c := range []struct {
		name        string
		first, last uint32
		cost        int64
	}{
		{"version 13", format.Version13, format.Version13, 4961},
		{"raised during the dispute", format.Version13, newest, 4427},
		{"newest", newest, newest, 4427},
	} {
		s := life{law: 13, version: c.first, scale: 2}.live()
		s.change(offer{200, 4900, "USD"})
		s.add(event{spends, 175}, event{disputesAll, 0})
		s.wait(10 * day)
		s.change(offer{20, 1500, "USD"})
		s.call(call{version: c.last})
		must(s.state.Rebuild(nil))
		s.add(event{wins, 0})
		s.wantLines(t, nil)
		if cost := booked(s.entries).money[0]; cost != c.cost {
			t.Errorf("%s: the period costs %d, want %d", c.name, cost, c.cost)
		}
	}
}

// Two customers do the same, but one disputes a payment before her last changes of plan.
func aWonDisputeLeavesNoTrace(g *generator, s *subscriber) {
	s.law = 13
	calm := s.life.live()
	both := func(events ...event) {
		s.add(events...)
		calm.add(events...)
	}
	plans := []int64{6, 5, 4, 3, 2, 7, 0} // by falling credit
	at := g.IntN(4)
	both(event{changes, plans[at]}, event{spends, 1 + g.Int64N(priceList[plans[at]].credit)}, event{waits, g.Int64N(200)})
	if g.oneIn(2) {
		at = g.IntN(5)
		both(event{changes, plans[at]}, event{spends, 1 + g.Int64N(100)}, event{waits, g.Int64N(100)})
	}
	s.add(event{disputesAll, g.Int64N(2)})
	for range 1 + g.IntN(2) {
		at = min(at+1+g.IntN(3), len(plans)-1)
		both(event{waits, g.Int64N(100)}, event{changes, plans[at]})
	}
	must(s.state.Rebuild(nil))
	s.add(event{wins, 0})
	got, want := booked(s.entries), booked(calm.entries)
	s.check(max(got.money[0]-want.money[0], want.money[0]-got.money[0]) <= 3*s.coin(""), 11, wonDisputeCosts, "%v, want %v", got, want)
}

// Cluster version 13 keeps deciding as it was released, so it shows that the property can fail.
func TestAWonDisputeLeavesNoTraceInBulk(t *testing.T) {
	long.Sweep(t)
	if s := shortestFailure(newest, histories**times, "", aWonDisputeLeavesNoTrace); s != nil {
		t.Errorf("a life breaks %s\n%s", s.found[0], s.life)
	}
	if shortestFailure(format.Version13, histories/3, wonDisputeCosts, aWonDisputeLeavesNoTrace) == nil {
		t.Error("no life of cluster version 13 breaks the rule")
	}
}
