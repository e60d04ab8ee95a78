package topup

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// SimulatedConfig configures a Simulated processor. Percentages apply to new charges or to all
// requests, including retries, as each field says.
type SimulatedConfig struct {
	// Seed determines the random choices.
	Seed uint64
	// DeclinePercent of new charges are declined.
	DeclinePercent int
	// LostPercent of requests never arrive. LatePercent arrive LateBy after the caller has given
	// up. AnswerLostPercent are processed, but the answer is lost. The caller sees a timeout in all
	// three cases.
	LostPercent, LatePercent, AnswerLostPercent int
	LateBy                                      time.Duration
	// DuplicatePercent of requests arrive twice.
	DuplicatePercent int
	// ErrorPercent of new charges end in an error, which is stored for the key and replayed. Half
	// of them charge the customer anyway. Lookup shows the others as declined.
	ErrorPercent int
	// Reconciling is how long Lookup finds nothing after such an error, as at Stripe after a status
	// 500. If it is set, Lookup never finds the errors that did not charge the customer.
	Reconciling time.Duration
	// Processing is how long it takes until the outcome of a charge is known. If it is set, Charge
	// answers Unknown for as long as the key is remembered, and only Lookup returns the outcome.
	Processing time.Duration
	// KeyLifetime is how long a key is remembered after its first use; 0 means forever. After that,
	// the same key charges again.
	KeyLifetime time.Duration
	// Pause is how long a request takes, unless its context ends first.
	Pause time.Duration
	// Now returns the current time. Default time.Now.
	Now func() time.Time
}

// ErrTimeout means that Simulated did not answer, so the caller cannot know what happened.
var ErrTimeout = errors.New("simulated processor: no answer in time")

// Simulated is a payment processor for tests and experiments. It moves no real money, and counts
// what it would have charged. Its idempotency keys have a lifetime. It can decline charges, lose
// requests and answers, and receive requests late or twice.
type Simulated struct {
	cfg SimulatedConfig

	mu      sync.Mutex
	rnd     *rand.Rand
	keys    map[string]usedKey
	history map[string][]Made // by key, for lookups: it outlives the key
	late    []pendingRequest
	asked   int
}

// usedKey is a key that the processor remembers.
type usedKey struct {
	charge  Charge
	at      time.Time
	outcome Outcome
	failed  bool // the stored answer is an error
}

// pendingRequest is a request that arrives later.
type pendingRequest struct {
	Charge
	at time.Time
}

// Made is a charge that was made.
type Made struct {
	Charge
	Reference string
}

var _ Processor = (*Simulated)(nil)

// NewSimulated returns a processor with no charges yet.
func NewSimulated(cfg SimulatedConfig) *Simulated {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Simulated{cfg: cfg, rnd: rand.New(rand.NewPCG(cfg.Seed, 0)), keys: map[string]usedKey{}, history: map[string][]Made{}}
}

// Charge implements Processor.
func (p *Simulated) Charge(ctx context.Context, c Charge) (Outcome, error) {
	if p.cfg.Pause > 0 && wait.For(ctx, p.cfg.Pause) != nil {
		return Outcome{}, ctx.Err()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.cfg.Now()
	p.arrive(now)
	p.asked++
	switch chance := p.rnd.IntN(100); {
	case chance < p.cfg.LostPercent:
		return Outcome{}, ErrTimeout
	case chance < p.cfg.LostPercent+p.cfg.LatePercent:
		p.late = append(p.late, pendingRequest{c, now.Add(p.cfg.LateBy)})
		return Outcome{}, ErrTimeout
	}
	outcome, err := p.process(c, now)
	if p.rnd.IntN(100) < p.cfg.DuplicatePercent {
		_, _ = p.process(c, now) // the caller gets the first answer
	}
	if p.rnd.IntN(100) < p.cfg.AnswerLostPercent {
		return Outcome{}, ErrTimeout
	}
	return outcome, err
}

// Lookup implements Processor.
func (p *Simulated) Lookup(ctx context.Context, c Charge) (Outcome, error) {
	if p.cfg.Pause > 0 && wait.For(ctx, p.cfg.Pause) != nil {
		return Outcome{}, ctx.Err()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.arrive(p.cfg.Now())
	if k := p.keys[c.ID]; p.cfg.Now().Sub(k.at) < p.cfg.Processing {
		return Outcome{}, nil
	}
	if k := p.keys[c.ID]; k.failed && p.cfg.Reconciling > 0 {
		if p.cfg.Now().Sub(k.at) < p.cfg.Reconciling || len(p.history[c.ID]) == 0 {
			return Outcome{Status: Declined}, nil
		}
	}
	if made := p.history[c.ID]; len(made) > 0 {
		return Outcome{Status: Succeeded, Reference: made[0].Reference}, nil
	}
	if k := p.keys[c.ID]; k.outcome.Status == Declined { // declined charges are remembered too
		return k.outcome, nil
	}
	return Outcome{Status: Declined}, nil
}

// arrive processes the late requests that are due.
func (p *Simulated) arrive(now time.Time) {
	p.late = slices.DeleteFunc(p.late, func(r pendingRequest) bool {
		if r.at.After(now) {
			return false
		}
		_, _ = p.process(r.Charge, r.at) // the caller has stopped waiting
		return true
	})
}

// process handles a request that has arrived.
func (p *Simulated) process(c Charge, now time.Time) (Outcome, error) {
	known, ok := p.keys[c.ID]
	if ok && (p.cfg.KeyLifetime == 0 || now.Sub(known.at) < p.cfg.KeyLifetime) {
		if known.charge != c {
			return Outcome{}, fmt.Errorf("simulated processor: key %s was used for another charge: %+v, found %+v", c.ID, known.charge, c)
		}
		return p.answer(known, true)
	}
	outcome := Outcome{Status: Succeeded, Reference: fmt.Sprintf("sim-%d", p.asked)}
	if p.rnd.IntN(100) < p.cfg.DeclinePercent {
		outcome.Status = Declined
	} else {
		p.history[c.ID] = append(p.history[c.ID], Made{c, outcome.Reference})
	}
	k := usedKey{charge: c, at: now, outcome: outcome, failed: p.rnd.IntN(100) < p.cfg.ErrorPercent}
	if k.failed && p.rnd.IntN(2) == 0 {
		delete(p.history, c.ID) // it failed before any money moved
		k.outcome.Status = Declined
	}
	p.keys[c.ID] = k
	return p.answer(k, false)
}

// answer returns the stored answer for a key, which never changes.
func (p *Simulated) answer(k usedKey, again bool) (Outcome, error) {
	switch {
	case k.failed && again:
		return Outcome{}, fmt.Errorf("simulated processor: %w", ErrStored)
	case k.failed:
		return Outcome{}, errors.New("simulated processor: internal error")
	case p.cfg.Processing > 0:
		return Outcome{}, nil
	}
	return k.outcome, nil
}

// Made returns the outcomes of all successful and declined charges, by key. This is what webhooks
// would report, in any order.
func (p *Simulated) Made() map[string]Outcome {
	p.mu.Lock()
	defer p.mu.Unlock()
	outcomes := map[string]Outcome{}
	for id := range p.keys {
		outcomes[id] = Outcome{Status: Declined}
		if made := p.history[id]; len(made) > 0 {
			outcomes[id] = Outcome{Status: Succeeded, Reference: made[0].Reference}
		}
	}
	return outcomes
}

// Settle delivers all requests that are still in flight. It returns the total charged to each
// account, in minor units, and the number of keys that were charged more than once, which must be
// 0.
func (p *Simulated) Settle() (charged map[string]int64, twice int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.arrive(p.cfg.Now().Add(p.cfg.LateBy))
	charged = map[string]int64{}
	for _, made := range p.history {
		for _, m := range made {
			charged[m.Account] += m.Amount
		}
		if len(made) > 1 {
			twice++
		}
	}
	return charged, twice
}

// Asked returns the number of charge requests, including retries.
func (p *Simulated) Asked() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.asked
}
