package sdk

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// chargeTimeout is enough for a call on a busy machine. During the outage, calls wait that long.
const chargeTimeout = 10 * time.Second

// story is a scenario about charges. Its customer has 1.00, and a debt limit of 0.50.
type story struct {
	name string
	// env, or a directory, gives the story a worker of its own, with a directory.
	env       []string
	directory bool
	// needsDecimals leaves it out for Go, which counts in minor units. needsRounding leaves it out
	// for Java too.
	needsDecimals, needsRounding bool
	// needsBlock leaves it out for Go, where a hold does not see the error that ends its function.
	needsBlock bool
	// needsCapture leaves it out for Go and Java, whose blocks end only with a charge.
	needsCapture bool
	// needsQueue leaves it out for Java, which has no meters and keeps no charges. So does env.
	needsQueue bool
	// The parts run before, during and after an outage of the whole cluster.
	before, during, after func(*play)
	// posted is the balance at the end, and uncharged is what the library has reported by then.
	posted, uncharged string
}

func (s story) suits(l library) bool {
	switch l.name {
	case "go":
		return !s.needsDecimals && !s.needsRounding && !s.needsCapture && !s.needsBlock
	case "java":
		return !s.needsRounding && !s.needsCapture && !s.needsQueue && s.env == nil
	}
	return true
}

func TestCharges(t *testing.T) {
	t.Parallel()
	compareEntries(t, playStories(t))
}

// playStories plays all stories with all libraries at once, so that they share one outage. They
// have the role charger.
func playStories(t *testing.T) []*play {
	all := withJava(t, libraries(t))
	s := openShop(t, testcluster.Options{Members: 1, TLS: true, Clock: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)})
	var plays []*play
	for _, l := range all {
		shared := l.start(t, chargeTimeout, s.env...)
		for i, story := range stories {
			if !story.suits(l) {
				continue
			}
			p := &play{story: story, shop: s, title: l.name + "/" + story.name, account: fmt.Sprint(l.name, "-", i), worker: shared}
			env := slices.Concat(s.env, story.env)
			if story.directory || story.env != nil {
				env = append(env, "BALLAST_CHARGES_DIR="+t.TempDir())
			}
			p.start = func() *driver { return l.start(t, chargeTimeout, env...) }
			if len(env) > len(s.env) {
				p.worker = p.start()
			}
			p.worker.awaitEmptyQueue(t) // it has started
			if l.speaksHTTP() {
				p.worker.awaitConnection(t)
			}
			s.open(t, p.account, "usd", 1_00, 50)
			plays = append(plays, p)
		}
	}
	for _, hasEnv := range []bool{true, false} { // in the crowd, a worker that bills later could take a slow answer for an outage
		some := slices.DeleteFunc(slices.Clone(plays), func(p *play) bool { return (p.env != nil) != hasEnv })
		together(t, "before", some, func(p *play) func(*play) { return p.before })
	}
	_, err := s.operator.AdvanceClock(t.Context(), 2*time.Hour)
	must(t, err)
	s.killAll(t)
	together(t, "during", plays, func(p *play) func(*play) { return p.during })
	must(t, s.cluster.StartAll())
	_, err = s.operator.Account(t.Context(), plays[0].account)
	must(t, err)
	for _, p := range plays { // if all plays polled at once, they would starve the member on a busy machine
		p.worker.awaitEmptyQueue(t)
	}
	together(t, "after", plays, func(*play) func(*play) { return (*play).end })
	return plays
}

// together runs one part of all plays. Parallel subtests would take turns, and each wait for its
// timeout.
func together(t *testing.T, when string, plays []*play, partOf func(*play) func(*play)) {
	var running sync.WaitGroup
	for _, p := range plays {
		if part := partOf(p); part != nil && !p.failed {
			running.Go(func() {
				p.failed = !t.Run(p.title+"/"+when, func(t *testing.T) {
					p.t = t
					part(p)
				})
			})
		}
	}
	running.Wait()
}

// play is a story with one library.
type play struct {
	story
	t              *testing.T
	shop           *shop
	title, account string
	worker         *driver
	start          func() *driver
	failed         bool
}

func (p *play) end() {
	if p.after != nil {
		p.after(p)
	}
	p.shop.awaitBalance(p.t, p.account, p.posted)
	want := done
	if p.uncharged != "" {
		want = p.uncharged + " uncharged"
	}
	must(p.t, until(p.t, "the loss is reported", func(context.Context) error { return p.stats().is(want) }))
}

// id makes a name unique in the cluster.
func (p *play) id(name string) string { return p.account + "-" + name }

func (p *play) expect(c call, outcomes ...string) answer {
	p.t.Helper()
	c.Account, c.Job = p.account, p.id(c.Job)
	a := p.worker.do(c)
	must(p.t, a.is(outcomes...))
	return a
}

func (p *play) meter(step, timeout string, outcomes ...string) answer {
	p.t.Helper()
	return p.expect(call{Call: "meter", Amount: step, Timeout: timeout, Reference: p.id("stream")}, outcomes...)
}

func (p *play) add(cost string, outcomes ...string) answer {
	p.t.Helper()
	return p.expect(call{Call: "add", Amount: cost}, outcomes...)
}

func (p *play) overrun(cost, outcome string) {
	p.t.Helper()
	p.expect(call{Call: "add", Amount: cost, Overrun: true}, outcome)
}

func (p *play) close(total string) {
	p.t.Helper()
	p.equal("the meter's total", p.expect(call{Call: "close"}, done).Total, total)
}

func (p *play) begin(job, most, timeout string, outcomes ...string) answer {
	p.t.Helper()
	return p.expect(call{Call: "begin", Job: job, ID: p.id(job), Amount: most, Timeout: timeout, Reference: "a job"}, outcomes...)
}

func (p *play) finish(job, cost, outcome string) {
	p.t.Helper()
	p.expect(call{Call: "finish", Job: job, Amount: cost}, outcome)
}

func (p *play) charge(job, cost, outcome string) answer {
	p.t.Helper()
	return p.expect(call{Call: "charge", ID: p.id(job), Amount: cost}, outcome)
}

// holdElsewhere makes a hold as another process would.
func (p *play) holdElsewhere(job string, cents int64, timeout time.Duration) {
	p.t.Helper()
	_, _, err := p.shop.operator.Hold(p.t.Context(), p.account, cents, client.HoldTerms{Timeout: timeout}, client.ID(p.id(job)))
	must(p.t, err)
}

func (p *play) chargeHold(job, cost, outcome string) answer {
	p.t.Helper()
	return p.expect(call{Call: "charge", Hold: p.id(job), Amount: cost}, outcome)
}

// blames checks the error of a call or of a charge.
func (p *play) blames(a answer, name string) {
	p.t.Helper()
	p.equal("the error", a.Error, name)
}

// books checks the account's cents without waiting.
func (p *play) books(posted, held int64) {
	p.t.Helper()
	account, err := p.shop.operator.Account(p.t.Context(), p.account)
	must(p.t, err)
	p.equal("posted and held", [2]int64{account.GetPosted(), account.GetHeld()}, [2]int64{posted, held})
}

// entry returns the first entry of an operation.
func (p *play) entry(name string) *ballastv1.Entry {
	known, err := p.shop.operator.Operation(p.t.Context(), p.id(name))
	must(p.t, err)
	return known.GetEntry()
}

func (p *play) stats() answer { return p.worker.do(call{Call: "stats", Account: p.account}) }

// operate checks a change that the operator has made.
func (p *play) operate(_ *ballastv1.Result, err error) {
	p.t.Helper()
	must(p.t, err)
}

func (p *play) equal(what string, got, want any) {
	p.t.Helper()
	if got != want {
		p.t.Errorf("%s: got %#v, want %#v", what, got, want)
	}
}

// found returns the cents that a search for the caller's id shows as charged.
func (p *play) found(name string) (cents int) {
	found, err := p.shop.operator.Find(p.t.Context(), p.id(name))
	must(p.t, err)
	for _, entry := range found.Entries {
		cents += int(entry.GetAmount())
	}
	return cents
}

func (p *play) entries(kind ballastv1.EntryKind) (n int) {
	for entry, err := range p.shop.operator.History(p.t.Context(), p.account, client.Stretch{}) {
		must(p.t, err)
		if entry.GetKind() == kind {
			n++
		}
	}
	return n
}
