package overload

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// call makes one call, and returns nil if the call has taken effect.
type call func(context.Context) error

// generator makes calls, and counts those that succeed in time.
type generator struct {
	call     call
	deadline time.Duration

	running     sync.WaitGroup
	succeeded   atomic.Int64
	lastFailure atomic.Pointer[error]
	// delay is the longest time by which the start of a call was late.
	delay time.Duration
}

// phase counts the calls that one offer has started.
type phase struct {
	calls            int64
	ended, succeeded atomic.Int64
}

func (p *phase) percent() float64 { return 100 * float64(p.succeeded.Load()) / float64(p.calls) }

// try reports whether a call succeeds within the deadline, counted from when the call was due.
func (g *generator) try(ctx context.Context, due time.Time) bool {
	ctx, cancel := context.WithDeadline(ctx, due.Add(g.deadline))
	defer cancel()
	err := g.call(ctx)
	if err == nil && time.Since(due) > g.deadline {
		err = context.DeadlineExceeded
	}
	if err != nil {
		g.lastFailure.Store(&err)
		return false
	}
	g.succeeded.Add(1)
	return true
}

// goodput returns how many calls a second succeed while a function runs.
func (g *generator) goodput(during func()) float64 {
	began := time.Now()
	before := g.succeeded.Load()
	during()
	return float64(g.succeeded.Load()-before) / time.Since(began).Seconds()
}

// capacity returns the goodput of callers that wait for each answer. Each makes at least one call.
func (g *generator) capacity(ctx context.Context, callers int, length time.Duration) (float64, error) {
	end := time.Now().Add(length)
	rate := g.goodput(func() {
		for range callers {
			g.running.Go(func() {
				g.try(ctx, time.Now())
				for time.Now().Before(end) && ctx.Err() == nil {
					g.try(ctx, time.Now())
				}
			})
		}
		g.running.Wait()
	})
	if rate == 0 {
		return 0, fmt.Errorf("no call has succeeded before the overload: %w", *g.lastFailure.Load())
	}
	return rate, nil
}

// step has the calls a second that were started at one load, and those that succeeded.
type step struct{ load, goodput float64 }

// climb offers multiples of the highest goodput so far, which it also returns. Callers that wait
// understate the capacity, so a step is repeated if its goodput is clearly higher. Each step is
// measured after a delay, because until then even a growing queue answers in time.
func (g *generator) climb(ctx context.Context, capacity float64, loads []float64, delay, length time.Duration) ([]step, float64) {
	const clearly = 1.1
	var steps []step
	for len(steps) < len(loads) {
		rate := loads[len(steps)] * capacity
		g.offer(ctx, rate, delay)
		var s step
		s.goodput = g.goodput(func() {
			began := time.Now()
			s.load = float64(g.offer(ctx, rate, length).calls) / time.Since(began).Seconds()
		})
		if s.goodput <= clearly*capacity || ctx.Err() != nil {
			steps = append(steps, s)
		}
		capacity = max(capacity, s.goodput)
	}
	return steps, capacity
}

// offer starts so many calls a second, and does not wait for their answers.
func (g *generator) offer(ctx context.Context, rate float64, length time.Duration) *phase {
	const shortestSleep = 2 * time.Millisecond // waking for each call would take too much CPU
	began := time.Now()
	p := &phase{calls: int64(math.Ceil(rate * length.Seconds()))}
	for i := int64(1); i <= p.calls && ctx.Err() == nil; i++ {
		due := began.Add(length * time.Duration(i) / time.Duration(p.calls))
		if early := time.Until(due); early > 0 {
			_ = wait.For(ctx, max(early, shortestSleep)) // the loop checks the context
		}
		g.delay = max(g.delay, time.Since(due))
		g.running.Go(func() {
			if g.try(ctx, due) {
				p.succeeded.Add(1)
			}
			p.ended.Add(1)
		})
	}
	return p
}
