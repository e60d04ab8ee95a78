package laws

import (
	"math"
	"testing"

	"github.com/ballastdb/ballast/fsm/sums"
)

// What a downgrade takes returns to the ledger, but stays in the sums of its period.
func TestToursOfHugePlansDoNotOverflow(t *testing.T) {
	const huge = math.MaxInt64 / 20
	for name, plans := range map[string][2]offer{
		"credit":       {{1, 0, ""}, {huge / 100, 0, ""}},
		"price":        {{1, 1, "JPY"}, {2, huge, "JPY"}},
		"price alone":  {{2, 1, "JPY"}, {1, huge, "JPY"}},
		"moving price": {{1, huge, "JPY"}, {2, huge / 2, "JPY"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := life{law: 12, version: newest, scale: 2}.live()
			accepted := 0
			for i := range 200 {
				terms := s.termsOf(plans[i%2], true)
				terms.Allowance.Times = 1
				if s.setAllowance(terms) {
					accepted++
				}
				var credit, price int64
				for _, g := range s.grants() {
					credit += g.Amount
					price += g.Price
					if min(credit, price) < 0 || price == math.MaxInt64 {
						t.Fatalf("change %d leaves the range of 64 bits", i)
					}
				}
			}
			if accepted < 5 || !s.setAllowance(s.termsOf(offer{}, true)) || booked(s.entries) != (totals{}) {
				t.Errorf("%d changes were accepted, and ending the plan leaves %v", accepted, booked(s.entries))
			}
			must(s.state.CheckBooks())
		})
	}
}

// Two months cost 10.00 and 30.00, and lie in one rollover. The third is free.
func TestAPaymentTakesItsOwnPriceFromTheRollover(t *testing.T) {
	for name, c := range map[string]struct {
		events           []event // payments count from the newest
		earned, breakage int64
	}{
		"the cheap month":   {events: []event{{failsToPay, 1}}},
		"the dear month":    {events: []event{{failsToPay, 0}}},
		"both":              {events: []event{{failsToPay, 1}, {failsToPay, 0}}},
		"a forfeit":         {events: []event{{forfeits, 0}}, breakage: 2900},
		"used before":       {events: []event{{spends, 50}, {failsToPay, 1}}, earned: 1500},
		"used afterwards":   {events: []event{{failsToPay, 1}, {spends, 50}}, earned: 1500},
		"used a month ago":  {events: []event{{spends, 99}, {renews, 0}, {failsToPay, 1}}, earned: 2970},
		"held":              {events: []event{{holds, 200}, {failsToPay, 1}, {voids, 0}, {spends, 50}}, earned: 1500},
		"expired":           {events: []event{{cancels, 0}, {renews, 0}, {failsToPay, 0}}, breakage: 1000},
		"disputed":          {events: []event{{disputesAll, 0}, {spends, 50}}, earned: 500},
		"expired, disputed": {events: []event{{cancels, 0}, {renews, 0}, {disputesAll, 1}}, breakage: 3000},
	} {
		t.Run(name, func(t *testing.T) {
			s := life{law: 13, version: newest, scale: 2, rollover: 1000}.live()
			s.change(offer{100, 1000, "USD"})
			for _, next := range []offer{{100, 3000, "USD"}, {100, 0, ""}} {
				s.setAllowance(s.termsOf(next, false))
				s.wait(periodLength)
			}
			for _, e := range c.events {
				s.happen(e)
			}
			lines := s.report()[""].Lines
			returned := lines[sums.LineRevoked] + lines[sums.LineChargedBack]
			if returned == 0 || lines[sums.LineEarned] != c.earned || lines[sums.LineBreakage] != c.breakage {
				t.Errorf("returned %d, earned %d, breakage %d; want earned %d, breakage %d",
					returned, lines[sums.LineEarned], lines[sums.LineBreakage], c.earned, c.breakage)
			}
			must(s.state.CheckBooks())
		})
	}
}
