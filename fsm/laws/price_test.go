package laws

import (
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// priceTopUps may give a policy a price, remove its price, or name none.
func (g *generator) priceTopUps(a *action, present *ledger.TopUpPolicy) {
	switch {
	case !g.follows(format.Version11):
	case a.FitsPrice() && g.uses("priced top-ups"):
		a.Terms.HasPrice, a.Terms.Price, a.Terms.Currency = true, g.amount(), pick(g, "", "USD", "EUR", "JPY")
	case present.Price == 0:
	case g.oneIn(3):
		a.Terms.HasPrice = true
	case g.oneIn(2): // the price stays only with its amount
		a.Amount, a.TopUp.Target, a.TopUp.RoundTo, a.Caps[format.CapSum] = present.Amount, 0, 0, format.Cap{}
	}
}

func TestTopUpsKeepTheirPriceInBulk(t *testing.T) {
	long.Sweep(t)
	search(t, history{law: 16, version: newest}, histories, map[string]bool{})
}

// The judge gets histories whose entries were changed.
func TestLaw16FindsPlantedFaults(t *testing.T) {
	long.Sweep(t)
	for rule, fault := range map[string]func(e *format.Entry){
		"a top-up has another price than it was opened with": func(e *format.Entry) {
			if e.Kind == format.EntryTopUpLeased {
				e.Extension = nil
			}
		},
		"a paid price is not in the books": func(e *format.Entry) {
			if e.Kind == format.EntryTopUpSucceeded && e.More().Grant != nil {
				e.Extension.Grant.Price++
			}
		},
	} {
		if !findsPlanted(16, rule, fault) {
			t.Errorf("no history breaks %q", rule)
		}
	}
}

// Cluster version 10 has no entry for it, so it shows that the check can fail.
func TestASilentObstacleIsFound(t *testing.T) {
	for version, isSilent := range map[uint32]bool{format.Version10: true, format.Version11: false} {
		c := newCardholder(version, time.Hour)
		policy := cardPolicy(time.Hour, "card-1")
		policy.Amount, policy.Caps[format.CapCount] = 1, format.Cap{Window: int64(day), Limit: 1}
		c.send(policy)
		c.send(settlement(format.OutcomeSucceeded))
		c.send(smallCharge)
		if c.judge.judgeToldObstacle(c.judge.byID[string(customerID)], &c.readings[0]); (len(c.judge.found) > 0) != isSilent {
			t.Errorf("at version %d, the judge finds %v", version, c.judge.found)
		}
	}
}

// A top-up that is smaller than its threshold fills the account with grants.
func TestAPricedTopUpKeepsRoomForItsGrant(t *testing.T) {
	c := newCardholder(newest, time.Hour)
	policy := cardPolicy(time.Hour, "card-1")
	policy.Amount, policy.Terms = 1, &format.Terms{HasPrice: true, Price: 7, Currency: "EUR"}
	policy.Caps[format.CapCount] = per(1000, day)
	c.send(policy)
	c.send(settlement(format.OutcomeSucceeded))
	c.send(smallCharge) // this empties the first grant, which a refund would bring back
	spent := len(c.entries)
	for range format.MaxActiveGrants - 1 {
		c.send(settlement(format.OutcomeSucceeded))
	}
	charge := c.entries[slices.IndexFunc(c.entries[:spent], func(e format.Entry) bool { return e.Kind == format.EntryDebit })]
	refund := format.Operation{
		ID: []byte("refund"), Attempt: 1, IssuedAt: c.now, Searched: c.now, Kind: format.KindReverse, Entry: charge.Sequence,
		Original: format.OriginalOf(&charge), Facts: &format.Facts{Source: format.SourceOf(&charge)},
	}
	if got := c.previewAsNew([]format.Operation{refund})[0].Code; got != format.CodeTooManyGrants || c.policy().Open == "" {
		t.Errorf("a refund that needs the open top-up's room has the code %d, and the policy is %+v", got, c.policy())
	}

	c.send(settlement(format.OutcomeSucceeded))
	last := c.entries[len(c.entries)-1]
	if want := (format.HeldBack{Obstacle: uint8(ledger.ObstacleGrants)}); last.HeldBack == nil || *last.HeldBack != want {
		t.Errorf("with %d grants, the last entry is %+v", len(c.readings[0].Grants), last)
	}
	c.send(smallCharge)
	if c.policy().Open == "" || len(c.found) > 0 {
		t.Errorf("after a grant is spent, the policy is %+v: %v", c.policy(), c.found)
	}
}
