package laws

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/testing/long"
)

func finalDecline() format.Operation {
	op := settlement(format.OutcomeDeclined)
	op.Terms = &format.Terms{Final: true, Reason: "stolen_card"}
	return op
}

func limited(card string, count, sum format.Cap) format.Operation {
	op := cardPolicy(time.Hour, card)
	op.Caps = [format.MaxCaps]format.Cap{format.CapCount: count, format.CapSum: sum}
	return op
}

func per(limit int64, window time.Duration) format.Cap {
	return format.Cap{Window: int64(window), Limit: limit}
}

func (c *cardholder) wantObstacle(t *testing.T, after string, want ledger.Obstacle) {
	t.Helper()
	if p := c.policy(); p.HeldBack != want || (p.Open != "") != (want == ledger.ObstacleNone) || len(c.found) > 0 {
		t.Fatalf("after %s, want the obstacle %d, but the policy is %+v: %v", after, want, p, c.found)
	}
}

// pay settles the open top-up, and spends what it has brought.
func (c *cardholder) pay() {
	c.send(settlement(format.OutcomeSucceeded))
	c.send(format.Operation{Kind: format.KindDebit, Debit: customerID, Amount: 2000})
}

func TestADeadCardIsTriedOnce(t *testing.T) {
	c := newCardholder(newest, time.Hour)
	c.send(finalDecline())
	c.live(90*day, smallCharge).wantTries(t)
	for name, group := range map[string][]format.Operation{
		"other terms": {cardPolicy(time.Minute, "card-1")},
		"a renewal":   {noPolicy, cardPolicy(time.Minute, "card-1")},
		"a detour":    {cardPolicy(time.Hour, "card-2"), cardPolicy(time.Hour, "card-1")},
	} {
		c.send(group...)
		c.wantObstacle(t, name, ledger.ObstacleFinalDecline)
	}
	c.send(noPolicy)
	c.send(cardPolicy(time.Hour, "card-1"))
	c.wantObstacle(t, "off and on", ledger.ObstacleFinalDecline)
	if p := c.policy(); !p.FinalDecline || p.DeclineReason != "stolen_card" {
		t.Errorf("the policy is %+v", p)
	}

	c.send(cardPolicy(time.Hour, "card-2"))
	c.wantObstacle(t, "a new card", ledger.ObstacleNone)
	c.send(resumption)
	c.send(cardPolicy(time.Hour, "card-1"))
	c.wantObstacle(t, "resuming another card", ledger.ObstacleFinalDecline)
	c.send(resumption)
	c.wantObstacle(t, "resuming", ledger.ObstacleFinalDecline)
	c.send(cardRetry)
	c.wantObstacle(t, "a retry of the card", ledger.ObstacleNone)
}

func TestResumingEndsAFinalDeclineUntilTheRaise(t *testing.T) {
	c := newCardholder(format.Version13, time.Hour)
	c.send(finalDecline())
	c.send(resumption)
	c.wantObstacle(t, "resuming", ledger.ObstacleNone)
}

// A customer pays every day. A limit that comes later must count all payments in its window, and
// not many more.
func TestANewLimitCountsPaymentsBeyondTheLastSixteen(t *testing.T) {
	c := newCardholder(newest, time.Hour)
	for paid := int64(1); paid <= 450; paid++ {
		c.pay()
		c.play(&step{jump: day})
		if paid%75 != 0 {
			continue
		}
		for _, days := range []int64{30, 90, 365} {
			c.send(limited("card-1", per(1000, time.Duration(days)*day), per(1000*2000, time.Duration(days)*day)))
			p, least := c.policy(), min(paid, days)
			t.Logf("%d payments, %d days: %d are counted", paid, days, p.CountCap.Counted)
			if got := p.CountCap.Counted; got < least || got > least*4/3 || p.SumCap.Counted != got*2000 || len(c.found) > 0 {
				t.Errorf("after %d payments, %d days count %d and %d: %v", paid, days, got, p.SumCap.Counted, c.found)
			}
			c.send(cardPolicy(time.Hour, "card-1"))
		}
	}
}

func TestALimitCountsEarlierTopUps(t *testing.T) {
	for name, limits := range map[string][2]format.Operation{
		"a longer window":  {limited("card-1", format.Cap{}, per(4000, 7*day)), limited("card-1", format.Cap{}, per(4000, 30*day))},
		"a shorter window": {limited("card-1", per(2, 30*day), format.Cap{}), limited("card-1", per(2, 7*day), format.Cap{})},
		"a first sum":      {cardPolicy(time.Hour, "card-1"), limited("card-1", format.Cap{}, per(4000, 30*day))},
	} {
		c := newCardholder(newest, time.Hour)
		c.send(limits[0])
		c.pay()
		c.play(&step{jump: 2 * day})
		c.pay()
		c.send(limits[1])
		if p := c.policy(); p.Open != "" || p.CountCap.Counted+p.SumCap.Counted/2000 != 2 || len(c.found) > 0 {
			t.Errorf("after %s, the policy is %+v: %v", name, p, c.found)
		}
	}
}

func TestALongerWindowKeepsWhatTheOldOneCounted(t *testing.T) {
	for _, version := range []uint32{format.Version12, newest} {
		c := newCardholder(version, time.Hour)
		c.send(limited("card-1", format.Cap{}, per(20*2000, 7*day)))
		for range 20 {
			c.pay()
		}
		c.raise()
		c.send(limited("card-1", format.Cap{}, per(20*2000, 30*day)))
		c.wantObstacle(t, fmt.Sprint("top-ups at version ", version), ledger.ObstacleSumCap)
	}
}

func TestALimitCountsATopUpThatWasOpenAtTheRaise(t *testing.T) {
	c := newCardholder(format.Version12, time.Hour)
	c.send(format.Operation{Kind: format.KindLeaseTopUp, Timeout: int64(time.Minute), TopUp: &format.TopUpFields{}})
	c.send(limited("card-1", per(1, day), format.Cap{}))
	c.raise()
	c.pay()
	c.wantObstacle(t, "the payment", ledger.ObstacleCountCap)
}

func TestAStricterLimitEndsNoWait(t *testing.T) {
	c := newCardholder(newest, time.Hour)
	c.send(settlement(format.OutcomeDeclined))
	c.send(limited("card-1", per(5, 7*day), format.Cap{}))
	c.wantObstacle(t, "a stricter limit", ledger.ObstacleBackOff)
}

func TestAPolicyWithoutALimitOpensTenTopUpsADay(t *testing.T) {
	for _, version := range []uint32{format.Version12, newest} {
		c := newCardholder(version, time.Hour)
		c.raise()
		for range 30 {
			c.pay()
		}
		if p := c.policy(); p.Made != 10 || len(c.found) > 0 {
			t.Errorf("a policy of version %d is %+v: %v", version, p, c.found)
		}
	}
}

func TestANewCardWaitsOnlyAfterFiveDeclines(t *testing.T) {
	c := newCardholder(newest, time.Hour)
	c.send(limited("card-1", per(3, 30*day), format.Cap{}))
	c.live(day).wantTries(t, 0, 1, 3)
	c.wantObstacle(t, "three declines", ledger.ObstacleCountCap)
	c.play(&step{jump: day})
	for n := range 5 {
		c.send(limited(fmt.Sprint("new-", n), per(3, 30*day), format.Cap{}))
		c.wantObstacle(t, "a new card", ledger.ObstacleNone)
		c.send(settlement(format.OutcomeDeclined))
	}
	c.send(limited("sixth", per(3, 30*day), format.Cap{}))
	c.play(&step{jump: 23 * time.Hour})
	c.send(smallCharge)
	c.wantObstacle(t, "five declines", ledger.ObstacleBackOff)
	c.send(noPolicy, limited("sixth", per(3, 30*day), format.Cap{}))
	c.wantObstacle(t, "a group that removes the policy and sets it again", ledger.ObstacleBackOff)
	c.play(&step{jump: time.Hour})
	c.wantObstacle(t, "a day", ledger.ObstacleNone)
}

func TestChangingTheCardDuringEachLeaseTestsFiveCards(t *testing.T) {
	c := newCardholder(newest, time.Hour)
	for n := range 5 {
		c.send(format.Operation{Kind: format.KindLeaseTopUp, Timeout: int64(time.Minute), TopUp: &format.TopUpFields{}})
		c.send(cardPolicy(time.Hour, fmt.Sprint("new-", n)))
		decline := settlement(format.OutcomeDeclined)
		decline.TopUp.Lease = 1
		c.send(decline)
	}
	c.wantObstacle(t, "five declines of earlier cards", ledger.ObstacleBackOff)
}

func TestChangingTermsObeyTheLawsOfCardsInBulk(t *testing.T) {
	long.Sweep(t)
	met := map[ledger.Obstacle]int{}
	for n := range 60 * *times {
		g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
		c := newCardholder(newest, time.Hour)
		card, window := "card-1", func() time.Duration { return pick(g, time.Hour, day, 7*day, 30*day) }
		for range 150 {
			switch roll := g.IntN(100); {
			case roll < 15:
				c.play(&step{jump: pick(g, time.Minute, 3*time.Hour, 2*day, 8*day), outage: g.oneIn(5)})
			case roll < 45:
				c.pay()
			case roll < 60:
				c.send(pick(g, settlement(format.OutcomeDeclined), settlement(format.OutcomeDeclined), finalDecline()))
			case roll < 65:
				c.send(format.Operation{Kind: format.KindLeaseTopUp, Timeout: int64(time.Second), TopUp: &format.TopUpFields{}})
				c.send(settlement(format.OutcomeUnknown))
			case roll < 95:
				card = pick(g, card, card, card, fmt.Sprint("card-", g.IntN(6)))
				c.send(limited(card, pick(g, format.Cap{}, per(1+g.Int64N(20), window())), pick(g, format.Cap{}, per(2000+g.Int64N(40000), window()))))
			default:
				c.send(pick(g, resumption, noPolicy))
			}
			if c.readings != nil {
				met[c.policy().HeldBack]++
			}
		}
		if len(c.found) > 0 {
			t.Fatalf("history %d of seed %d: %v", n, *seed, c.found)
		}
	}
	t.Logf("steps by obstacle: %v", met)
	if min(met[ledger.ObstacleFinalDecline], met[ledger.ObstacleCountCap], met[ledger.ObstacleSumCap]) == 0 {
		t.Error("the histories lack an obstacle")
	}
}
