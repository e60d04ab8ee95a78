package laws

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// cardholder is an account below its threshold, whose card is always declined.
type cardholder struct {
	*run
	ids generator
	// tries has the time of each try, from the first.
	tries []time.Duration
}

func newCardholder(version uint32, backOff time.Duration) *cardholder {
	c := &cardholder{run: newRun(version)}
	c.send(format.Operation{Kind: format.KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD"), Scale: 2})
	c.send(format.Operation{Kind: format.KindCreateAccount, Ledger: []byte("usd"), Credit: customerID})
	c.send(format.Operation{Kind: format.KindCredit, Credit: customerID, Amount: 500})
	c.send(cardPolicy(backOff, "card-1"))
	return c
}

func cardPolicy(backOff time.Duration, card string) format.Operation {
	terms := &format.TopUpFields{Threshold: 1000, BackOff: int64(backOff), KeyLifetime: int64(day), Payment: []byte(card)}
	return format.Operation{Kind: format.KindSetTopUp, Credit: customerID, Amount: 2000, TopUp: terms}
}

func withThreshold(threshold int64) format.Operation {
	op := cardPolicy(time.Hour, "card-1")
	op.TopUp.Threshold = threshold
	return op
}

func settlement(outcome format.TopUpOutcome) format.Operation {
	return format.Operation{Kind: format.KindSettleTopUp, TopUp: &format.TopUpFields{Outcome: outcome}}
}

var (
	smallCharge = format.Operation{Kind: format.KindDebit, Debit: customerID, Amount: 1}
	noPolicy    = format.Operation{Kind: format.KindSetTopUp, Credit: customerID, TopUp: &format.TopUpFields{Off: true}}
	resumption  = format.Operation{
		Kind: format.KindSetTopUp, Credit: customerID, TopUp: &format.TopUpFields{}, Terms: &format.Terms{Resume: true},
	}
	cardRetry = format.Operation{
		Kind: format.KindSetTopUp, Credit: customerID, TopUp: &format.TopUpFields{}, Terms: &format.Terms{RetryCard: true},
	}
	debtCollection = format.Operation{
		Kind: format.KindSetTopUp, Credit: customerID, TopUp: &format.TopUpFields{}, Terms: &format.Terms{CollectDebt: true},
	}
)

// send applies operations as one group.
func (c *cardholder) send(ops ...format.Operation) {
	var actions []action
	for _, op := range ops {
		op.ID = c.ids.id()
		if op.SetsPolicy() && op.Kind == format.KindSetTopUp && c.state.Version() >= format.Version13 {
			op.Facts = &format.Facts{Guarded: true, Confirmed: true} // as from a leader, with `replace`
		}
		actions = append(actions, action{Operation: op, account: string(customerID)})
	}
	c.do(actions...)
}

func (c *cardholder) policy() ledger.TopUpPolicy { return c.readings[0].Policy }

// live declines every top-up for some time. Each hour begins with the operations.
func (c *cardholder) live(length time.Duration, hourly ...format.Operation) *cardholder {
	for end := c.now + int64(length); c.now < end; c.play(&step{jump: time.Hour}) {
		for _, op := range hourly {
			c.send(op)
		}
		if c.policy().Open != "" {
			c.tries = append(c.tries, time.Duration(c.now-start))
			c.send(settlement(format.OutcomeDeclined))
		}
	}
	return c
}

func (c *cardholder) wantTries(t *testing.T, hours ...time.Duration) {
	t.Helper()
	var got []time.Duration
	for _, at := range c.tries {
		got = append(got, at/time.Hour)
	}
	t.Logf("%d tries, in the hours %d", len(got), got)
	if !slices.Equal(got, hours) || len(c.found) > 0 {
		t.Errorf("want the hours %d: %v", hours, c.found)
	}
}

var firstEight = []time.Duration{0, 1, 3, 7, 15, 31, 63, 127}

// A look-up that misses every charge must not get more tries than a card that is always declined.
func TestTriesOfACardWhoseChargesAreNeverFound(t *testing.T) {
	c := newCardholder(newest, time.Hour)
	policy := cardPolicy(time.Hour, "card-1")
	policy.TopUp.KeyLifetime = int64(2 * time.Minute)
	c.send(policy)
	lease := func() {
		c.send(format.Operation{Kind: format.KindLeaseTopUp, Timeout: int64(time.Minute), TopUp: &format.TopUpFields{}})
	}
	for end := c.now + int64(10*day); c.now < end; {
		if c.policy().Open == "" {
			c.play(&step{jump: time.Hour})
			continue
		}
		c.tries = append(c.tries, time.Duration(c.now-start))
		lease()
		c.play(&step{jump: time.Hour})
		lease()
		foundNothing := settlement(format.OutcomeDeclined)
		foundNothing.TopUp.Lease = 2
		c.send(foundNothing)
		entries := c.steps[len(c.steps)-1].Entries
		if told := entries[len(entries)-1].HeldBack; told == nil || told.Until != c.policy().RestsUntil {
			t.Fatalf("no entry says that the next top-up waits until %d: %+v", c.policy().RestsUntil, told)
		}
	}
	c.wantTries(t, 0, 2, 5, 10, 19, 36, 69, 134)
	c.wantObstacle(t, "eight tries", ledger.ObstacleUnused)
}

func TestTriesOfADeclinedCardIn90Days(t *testing.T) {
	t.Run("idle", func(t *testing.T) { newCardholder(newest, time.Hour).live(90*day).wantTries(t, firstEight...) })
	t.Run("busy", func(t *testing.T) { // after 500 hours the charges are refused, and still count
		want := slices.Clone(firstEight)
		for hour := time.Duration(255); hour < 90*24; hour += 7 * 24 {
			want = append(want, hour)
		}
		newCardholder(newest, time.Hour).live(90*day, smallCharge).wantTries(t, want...)
	})
	t.Run("a new threshold every hour", func(t *testing.T) {
		newCardholder(newest, time.Hour).live(30*day, withThreshold(400), withThreshold(1100)).wantTries(t, firstEight...)
	})
	t.Run("a back-off above 7 days", func(t *testing.T) { newCardholder(newest, 20*day).live(70*day).wantTries(t, 0, 480, 960, 1440) })
}

func TestAnExpiryIsNoNewCharge(t *testing.T) {
	c := newCardholder(newest, time.Hour)
	c.send(smallCharge)
	c.send(format.Operation{Kind: format.KindGrant, Credit: customerID, Amount: 10, Terms: &format.Terms{Lifetime: int64(12 * day)}})
	c.live(14*day).wantTries(t, firstEight...)
	last := c.entries[slices.IndexFunc(c.entries, func(e format.Entry) bool { return e.TopUp != nil && e.TopUp.NeedsCharge })]
	if p := c.policy(); p.HeldBack != ledger.ObstacleUnused || last.TopUp.Until != start+int64(255*time.Hour) {
		t.Errorf("the policy is %+v after %+v", p, last.TopUp)
	}
	c.live(time.Hour, smallCharge).wantTries(t, append(firstEight, 14*24)...)
}

func TestWhatEndsTheWaitAfterADecline(t *testing.T) {
	same, other := cardPolicy(time.Hour, "card-1"), cardPolicy(time.Hour, "card-2")
	capped := same
	capped.Caps[format.CapCount] = format.Cap{Window: int64(day), Limit: 3}
	for name, want := range map[string]struct {
		group    []format.Operation
		opens    bool
		declines uint32
	}{
		"a charge":                  {[]format.Operation{smallCharge}, false, 8},
		"the same terms":            {[]format.Operation{same}, false, 8},
		"a new threshold":           {[]format.Operation{withThreshold(1100)}, false, 8},
		"a threshold and resuming":  {[]format.Operation{withThreshold(1100), resumption}, true, 0},
		"new terms":                 {[]format.Operation{other}, true, 0},
		"resuming":                  {[]format.Operation{resumption}, true, 0},
		"new ids for the same card": {[]format.Operation{noPolicy, same}, true, 8},
		"new ids and a new count":   {[]format.Operation{noPolicy, same, noPolicy, capped}, true, 8},
		"new ids for another card":  {[]format.Operation{noPolicy, other}, true, 0},
	} {
		c := newCardholder(newest, time.Hour).live(6 * day)
		c.send(want.group...)
		p := c.policy()
		if (p.Open != "") != want.opens || (p.RestsUntil == 0) != want.opens || p.Declines != want.declines || len(c.found) > 0 {
			t.Errorf("after %s, the policy is %+v: %v", name, p, c.found)
		}
	}
}

func TestDeclinesFromBeforeTheRaiseCount(t *testing.T) {
	c := newCardholder(format.Version8, time.Hour).live(100*time.Hour - 1)
	if len(c.tries) != 100 || len(c.found) == 0 {
		t.Fatalf("version 8 makes %d tries, and the judge finds %v", len(c.tries), c.found)
	}
	c.raise()
	c.tries = nil
	c.live(10*day, smallCharge).live(30*day).wantTries(t, 100, 100+168, 100+2*168)
}

// Histories of the generator seldom have eight declines in a row.
func TestOftenDeclinedCardsObeyTheLawsInBulk(t *testing.T) {
	long.Sweep(t)
	most := uint32(0)
	for n := range 40 * *times {
		g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
		c := newCardholder(newest, pick(g, time.Second, time.Hour, 5*day, 9*day))
		for range 120 {
			switch roll := g.IntN(100); {
			case roll < 40:
				c.play(&step{jump: pick(g, time.Minute, 3*time.Hour, 2*day, 8*day), outage: g.oneIn(5)})
			case roll < 80:
				c.send(settlement(format.OutcomeDeclined))
			case roll < 85:
				terms := &format.TopUpFields{Threshold: pick[int64](g, 100, 1000, 1500)}
				c.send(format.Operation{Kind: format.KindSetTopUp, Credit: customerID, TopUp: terms, Terms: &format.Terms{Keep: allButThreshold}})
			case roll < 98:
				grant := format.Operation{Kind: format.KindGrant, Credit: customerID, Amount: 900, Terms: &format.Terms{Lifetime: int64(3 * day)}}
				c.send(pick(g, smallCharge, smallCharge, grant, format.Operation{Kind: format.KindDebit, Debit: customerID, Amount: 1500}))
			default:
				c.send(pick(g, resumption, settlement(format.OutcomeSucceeded), cardPolicy(time.Hour, "card-2")))
			}
			if c.readings != nil {
				most = max(most, c.policy().Declines)
			}
		}
		if len(c.found) > 0 {
			t.Fatalf("history %d of seed %d: %v", n, *seed, c.found)
		}
	}
	if most < 10 {
		t.Errorf("no card was declined more than %d times in a row", most)
	}
}
