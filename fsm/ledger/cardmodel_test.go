package ledger

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// modelHistory is all that has become of an account's top-ups. The histories of the test are so
// short that a policy remembers all of it.
type modelHistory struct {
	paid       []countedTopUp
	tries      []int64 // when the present card's declined top-ups were opened
	declinedAt []int64
	dead       []string
}

func (p *modelPolicy) isDead() bool { return slices.Contains(p.history.dead, p.payment) }

func (p *modelPolicy) revive() {
	p.history.dead = slices.DeleteFunc(slices.Clone(p.history.dead), func(card string) bool { return card == p.payment })
}

func (p *modelPolicy) rememberDecline(t modelTopUp, foundNothing, final bool, now int64) {
	h := &p.history
	if foundNothing {
		p.count.unsee(t, 1)
		return
	}
	h.declinedAt = append(slices.Clone(h.declinedAt), now)
	if final {
		h.dead = append(slices.Clone(h.dead), t.payment)
	}
	if t.payment == p.payment {
		h.tries = append(slices.Clone(h.tries), t.created)
		return
	}
	p.count.unsee(t, 1)
	p.waitForCardTests()
}

func (p *modelPolicy) waitForCardTests() {
	if at := p.history.declinedAt; len(at) >= 5 {
		p.rest = max(p.rest, at[len(at)-5]+day)
	}
}

// setLimits counts the whole history against a policy's new limits.
func (b *books) setLimits(p *modelPolicy, earlier modelPolicy, caps [MaxCaps]Cap) {
	if caps == [MaxCaps]Cap{} {
		caps[CapCount] = Cap{Window: day, Limit: 10}
	}
	if p.payment != earlier.payment {
		p.history.tries = nil
	}
	p.count, p.sum = modelCap{Cap: caps[CapCount]}, modelCap{Cap: caps[CapSum]}
	counted := slices.Clone(p.history.paid)
	for _, at := range p.history.tries {
		counted = append(counted, countedTopUp{at: at})
	}
	if open, ok := b.topUps[p.open]; ok {
		counted = append(counted, countedTopUp{open.created, open.amount})
	}
	for _, t := range counted {
		p.count.saw(t.at, 1)
		p.sum.saw(t.at, t.amount)
	}
}

// followNewTerms takes back what new limits alone have restarted, and makes card tests wait.
func (p *modelPolicy) followNewTerms(earlier modelPolicy) {
	earlier.count, earlier.sum = p.count, p.sum
	p.keepDeclines(earlier)
	if earlier.terms() == p.terms() {
		p.due = earlier.due
	}
	p.waitForCardTests()
	p.toldHeldBack = false
}

// tellHeldBack counts the entry with which a wait for the limits begins.
func (b *books) tellHeldBack(p modelPolicy) modelPolicy {
	if b.version13 && !p.toldHeldBack && (p.heldBack == ObstacleCountCap || p.heldBack == ObstacleSumCap) {
		p.toldHeldBack = true
		b.entries++
	}
	p.toldHeldBack = p.toldHeldBack && p.open == ""
	return p
}

// TestCardsAgainstModel compares the rules of version 13 for final declines, limits and new cards
// with the model of TestAgainstModel.
func TestCardsAgainstModel(t *testing.T) {
	long.Sweep(t)
	rapid.Check(t, func(t *rapid.T) {
		r := newRunWithCards(t, Version13)
		r.m.books.version13 = true
		for range 45 {
			r.now += second * rapid.SampledFrom([]int64{0, 1, 2, 25}).Draw(t, "time passes")
			if h := r.m.books.policies["a"].history; max(len(h.paid), len(h.tries)) == 16 {
				return
			}
			r.apply([]Operation{r.stamped(r.aboutLimitsAndCards())})
		}
	})
}

// aboutLimitsAndCards draws an operation on the top-ups of account a.
func (r *run) aboutLimitsAndCards() Operation {
	t, op := r.t, r.aboutACard()
	if op.Kind == KindSetFrozen || op.Kind == KindLeaseTopUp && rapid.Bool().Draw(t, "not leased") {
		op = Operation{Kind: KindSettleTopUp, TopUp: &TopUpFields{ID: r.someOpenTopUp(), Outcome: OutcomeDeclined}}
	}
	switch f := op.GetTopUp(); {
	case f.Off && rapid.Bool().Draw(t, "resume"):
		f.Off, op.Terms = false, &Terms{Resume: true}
	case f.Threshold != 0:
		op.Debit, op.Facts = nil, &Facts{Guarded: true, Confirmed: true}
		for i, limit := range []int64{2, 40} {
			if window := rapid.SampledFrom([]int64{0, 7, 60, 600}).Draw(t, "window"); window != 0 {
				op.Caps[i] = Cap{Window: window * second, Limit: limit}
			}
		}
	case f.Outcome == OutcomeDeclined && rapid.IntRange(0, 5).Draw(t, "final") == 5:
		op.Terms = &Terms{Final: true}
	}
	return op
}
