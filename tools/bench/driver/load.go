package driver

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// The usual mixes of operations.
var (
	Credits = workload.Mix{Credit: 1}
	Mixed   = workload.Mix{Credit: 1, Debit: 1, Transfer: 2}
)

// TargetFunc makes a function the target of a load.
type TargetFunc func(context.Context, []*ballastv1.Operation) (refused int, err error)

// Submit calls the function.
func (f TargetFunc) Submit(ctx context.Context, ops []*ballastv1.Operation) (int, error) {
	return f(ctx, ops)
}

// Calls returns the usual load: calls of 50 operations on random accounts, until it is stopped.
// rate is in operations a second, and 0 means as many as possible.
func Calls(accounts int, mix workload.Mix, rate float64) workload.Config {
	const inCall = 50
	return workload.Config{
		Name: "load", Accounts: accounts, Mix: mix, Callers: 32, Operations: inCall, Rate: rate / inCall,
		Duration: 24 * time.Hour, Seed: rand.Uint64(),
	}
}

// Flawless passes the outcome of a load on, with an error if a call failed or was refused. A failed
// call has no latency, so it would hide the slowest one.
func Flawless(result workload.Result, err error) (workload.Result, error) {
	switch {
	case err != nil:
	case result.Failed > 0:
		err = fmt.Errorf("%d calls failed, the last one with: %w", result.Failed, result.LastFailure)
	case result.Refused > 0:
		err = fmt.Errorf("%d operations were refused", result.Refused)
	}
	return result, err
}

// Capacity measures how many operations a second of the usual load a target carries. It returns at
// least 100, because a rate of 0 would mean a full load.
func (r *Run) Capacity(ctx context.Context, accounts int, mix workload.Mix, target workload.Target) (float64, error) {
	config := Calls(accounts, mix, 0)
	config.Warmup = r.Scaled(2 * time.Second)
	config.Duration = r.Scaled(8 * time.Second)
	result, err := Flawless(workload.Run(ctx, config, target))
	return max(result.Throughput(), 100), err
}

// Load is a load that runs in the background. It keeps the latency of each call, by the second in
// which the call was due.
type Load struct {
	// Began is the start of second 0.
	Began time.Time

	stop   func()
	ended  sync.WaitGroup
	result workload.Result
	err    error

	mu      sync.Mutex
	seconds [][]time.Duration
}

// StartLoad starts a load. It ends after its duration, with Stop, or with the run or turn.
func (r *Run) StartLoad(ctx context.Context, config workload.Config, target workload.Target) *Load {
	ctx, cancel := context.WithCancel(ctx)
	stopped := make(chan struct{})
	l := &Load{Began: time.Now(), stop: sync.OnceFunc(func() { close(stopped) })}
	l.ended.Go(func() { l.result, l.err = workload.Observe(ctx, config, target, stopped, l.add) })
	r.Cleanup(func() error {
		cancel()
		l.ended.Wait()
		return nil
	})
	return l
}

func (l *Load) add(call workload.Call) {
	if call.Err != nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	i := l.Second(call.Intended)
	for len(l.seconds) <= i {
		l.seconds = append(l.seconds, nil)
	}
	l.seconds[i] = append(l.seconds[i], call.Took)
}

// Wait waits until the load has ended, and all its calls are answered.
func (l *Load) Wait() (workload.Result, error) {
	l.ended.Wait()
	return l.result, l.err
}

// Stop starts no more calls, and waits for those that run.
func (l *Load) Stop() (workload.Result, error) {
	l.stop()
	return l.Wait()
}

// Second returns the second of the load in which a moment lies.
func (l *Load) Second(at time.Time) int { return int(math.Floor(at.Sub(l.Began).Seconds())) }

// Latency describes some calls, in milliseconds. Without calls, its fields are NaN.
type Latency struct{ Median, P99, Longest float64 }

// Between describes the answered calls that were due from the first second to the last.
func (l *Load) Between(first, last int) Latency {
	return l.During(func(second int) bool { return first <= second && second <= last })
}

// During describes the answered calls that were due in the chosen seconds.
func (l *Load) During(chosen func(second int) bool) Latency {
	l.mu.Lock()
	defer l.mu.Unlock()
	var times []time.Duration
	for i, second := range l.seconds {
		if chosen(i) {
			times = append(times, second...)
		}
	}
	slices.Sort(times)
	within := func(percent int) float64 {
		if len(times) == 0 {
			return math.NaN()
		}
		return Milliseconds(times[(len(times)*percent+99)/100-1])
	}
	return Latency{within(50), within(99), within(100)}
}
