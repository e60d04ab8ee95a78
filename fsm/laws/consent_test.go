package laws

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/testing/long"
)

func TestStopsReachLeasesInBulk(t *testing.T) {
	long.Sweep(t)
	search(t, history{law: 17, version: newest}, histories, map[string]bool{})
}

func TestLaw17FindsPlantedFaults(t *testing.T) {
	long.Sweep(t)
	for rule, fault := range map[string]func(c *format.TopUpChange){
		"a lease allows a charge during a stop":          func(c *format.TopUpChange) { c.LookupOnly = false },
		"a top-up does not go on without a stop":         func(c *format.TopUpChange) { c.LookupOnly = true },
		"a top-up opens while another may still be paid": func(c *format.TopUpChange) { c.Ended = false },
		"a top-up changes after its end":                 func(c *format.TopUpChange) { c.Ended = true },
		"a card waits that was not declined":             func(c *format.TopUpChange) { c.Until = max(c.Until, 1) },
	} {
		if !breaksWithFault(rule, fault) {
			t.Errorf("no history breaks %q", rule)
		}
	}
}

// breaksWithFault reports whether a shop's history breaks a rule once a fault has changed its
// entries.
func breaksWithFault(rule string, fault func(c *format.TopUpChange)) bool {
	for n := range uint64(shops) {
		s := newShop(newest, n)
		s.live()
		var j Judge
		for _, step := range s.steps {
			for i := range step.Entries {
				if change := step.Entries[i].TopUp; change != nil {
					fault(change)
				}
			}
			if slices.ContainsFunc(j.Observe(&step), func(v Violation) bool { return v.Rule == rule }) {
				return true
			}
		}
	}
	return false
}

// shops is how many histories of a shop a quick run plays.
const shops = 60

// shop is a cardholder with a worker, and a payment processor that may complete a charge late. The
// worker is hasty: if it may only look up and finds nothing, it reports a decline at once.
type shop struct {
	*cardholder
	g *generator
	// paidAt has the time at which the processor completes the charge for each top-up.
	paidAt map[string]int64
	// lateInStops counts the late charges that a lease during a stop did not find yet.
	lateInStops int
	broken      []string
}

func newShop(version uint32, n uint64) *shop {
	g := &generator{Rand: rand.New(rand.NewPCG(*seed, n))}
	return &shop{cardholder: newCardholder(version, time.Hour), g: g, paidAt: map[string]int64{}}
}

func (s *shop) isStopped() bool {
	r := &s.readings[0]
	return !r.Policy.On || r.Policy.Paused || r.Frozen
}

// work leases the open top-up, and settles it. A processor that is down answers nothing.
func (s *shop) work(isDown bool) {
	wasStopped := s.isStopped() && s.state.Version() >= format.Version12
	lease := format.Operation{Kind: format.KindLeaseTopUp, Timeout: int64(time.Minute), TopUp: &format.TopUpFields{}, ID: s.ids.id()}
	if !applied(s.do(action{Operation: lease, account: string(customerID)})) {
		return
	}
	topUp := s.readings[0].TopUp
	if wasStopped && !topUp.LookupOnly {
		s.broken = append(s.broken, fmt.Sprintf("%+v may be charged during a stop", topUp))
	}
	op := settlement(format.OutcomeUnknown)
	if !isDown {
		op = s.ask(&topUp)
	}
	op.TopUp.Lease = 1
	s.send(op)
}

// ask looks a charge up, and makes it if it may.
func (s *shop) ask(t *ledger.TopUp) format.Operation {
	at, wasAsked := s.paidAt[t.ID]
	switch {
	case wasAsked && at <= s.now:
		return settlement(format.OutcomeSucceeded)
	case t.LookupOnly:
		if wasAsked {
			s.lateInStops++
		}
		return settlement(format.OutcomeDeclined)
	case wasAsked: // the processor repeats its stored error
		return settlement(format.OutcomeUnknown)
	case s.g.oneIn(4):
		op := settlement(format.OutcomeDeclined)
		op.Reference = []byte("failed-charge")
		return op
	case s.g.oneIn(3):
		s.paidAt[t.ID] = s.now
		return settlement(format.OutcomeSucceeded)
	}
	s.paidAt[t.ID] = min(s.now+int64(pick(s.g, time.Hour, 6*time.Hour, 20*time.Hour)), t.ChargeBy-int64(time.Minute))
	return settlement(format.OutcomeUnknown)
}

// act lets the customer or the staff do something.
func (s *shop) act() {
	thaw := format.Operation{Kind: format.KindSetFrozen, Credit: customerID}
	freeze, suspend := thaw, thaw
	freeze.Frozen, freeze.FrozenCredits = true, s.g.oneIn(2)
	suspend.Frozen, suspend.Terms = true, &format.Terms{Suspended: true}
	spend := format.Operation{Kind: format.KindDebit, Debit: customerID, Amount: max(1, s.readings[0].Available)}
	on := cardPolicy(time.Hour, pick(s.g, "card-1", "card-1", "card-2"))
	dispute := format.Operation{Kind: format.KindChargeback, Amount: 1}
	op := pick(s.g, spend, spend, spend, noPolicy, on, on, freeze, suspend, thaw, thaw, thaw, dispute, resumption)
	op.ID = s.ids.id()
	s.do(action{Operation: op, account: string(customerID), payment: 1})
}

// live plays a random history, and raises an older version on the way. In the end, the worker
// settles what the processor has charged.
func (s *shop) live() {
	for i := range 150 {
		switch roll := s.g.IntN(10); {
		case i == 30 && s.state.Version() < newest:
			s.raise()
		case roll < 3:
			s.play(&step{jump: pick(s.g, 2*time.Minute, 2*time.Minute, time.Hour, 9*time.Hour)})
		case roll < 7:
			s.work(s.g.oneIn(3))
		default:
			s.act()
		}
	}
	s.send(format.Operation{Kind: format.KindSetFrozen, Credit: customerID})
	s.play(&step{jump: 2 * day})
	if _, wasAsked := s.paidAt[s.policy().Open]; wasAsked {
		s.work(false)
	}
}

func TestEveryChargeIsCreditedOnceInBulk(t *testing.T) {
	long.Sweep(t)
	late := 0
	for n := range shops * *times {
		s := newShop([]uint32{format.Version11, newest}[n%2], n)
		s.live()
		credits := map[string]int{}
		for i := range s.entries {
			if e := &s.entries[i]; e.Kind == format.EntryTopUpSucceeded {
				credits[e.TopUp.ID]++
			}
		}
		for id := range s.paidAt {
			if credits[id] != 1 {
				s.broken = append(s.broken, fmt.Sprintf("the charge %s is credited %d times", id, credits[id]))
			}
		}
		if len(s.broken)+len(s.found) > 0 || len(credits) != len(s.paidAt) {
			t.Fatalf("history %d of seed %d has %d charges and %d credits: %v %v", n, *seed, len(s.paidAt), len(credits), s.broken, s.found)
		}
		late += s.lateInStops
	}
	if late < 20 {
		t.Errorf("only %d lookups during a stop came before a late charge", late)
	}
}
