package workload

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/ballastdb/ballast/internal/garbage"
	"github.com/ballastdb/ballast/internal/wait"
)

// Result is the result of a run of a workload.
type Result struct {
	// Config is the workload.
	Config Config
	// Calls and Operations are how many were answered within the measured time.
	Calls, Operations int64
	// Refused is how many of those operations were refused.
	Refused int64
	// Failed is how many calls failed. They have no latency and count nowhere else. LastFailure is
	// the error of one of them.
	Failed      int64
	LastFailure error
	// Elapsed is the measured time.
	Elapsed time.Duration
	// Latency has the latencies of calls in microseconds, from their intended start.
	Latency *hdrhistogram.Histogram
	// Longest is the longest latency, exactly.
	Longest time.Duration
}

// NewResult returns an empty result.
func NewResult(config Config) Result { return Result{Config: config, Latency: newHistogram()} }

// Throughput returns the operations per second.
func (r *Result) Throughput() float64 { return float64(r.Operations) / r.Elapsed.Seconds() }

// Quantile returns a quantile of the latency of calls, from 0 to 100, to three digits.
func (r *Result) Quantile(q float64) time.Duration {
	return min(time.Duration(r.Latency.ValueAtQuantile(q))*time.Microsecond, r.Longest)
}

// Call is one call of a run, from the view of its caller.
type Call struct {
	// Intended is when it was meant to start.
	Intended time.Time
	// Took is the time from then to its answer.
	Took time.Duration
	// Operations is the number of its operations, or of accounts if it read. Refused is how many
	// operations were refused.
	Operations, Refused int
	// Err is why it failed; nil if it was answered.
	Err error
}

// garbageOfLoad is how much garbage this process accumulates before it collects. By default, it
// would collect many times per second, and take processor time from members on the same machine. If
// a baseline such as raft alone shared its heap, it would constantly take new memory, whose page
// faults cost more.
var garbageOfLoad = garbage.Budget{Bytes: 64 << 20, Most: 400, Least: 10}

// Run runs a workload once. It counts failed calls and continues, unless every call would fail. It
// ends after Warmup + Duration, plus the time of the last calls, or with the context.
func Run(ctx context.Context, config Config, target Target) (Result, error) {
	return Observe(ctx, config, target, nil, nil)
}

// Observe is Run with two additions, which may be nil. It ends early and gracefully when stop is
// closed. And it reports every call to each, including the warmup, from many goroutines.
func Observe(ctx context.Context, config Config, target Target, stop <-chan struct{}, each func(Call)) (Result, error) {
	if err := config.Validate(); err != nil {
		return Result{}, err
	}
	reader, reads := target.(Reader)
	if config.Reads() && !reads {
		return Result{}, fmt.Errorf("workload %s: the target does not support reads", config.Name)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var heap sync.WaitGroup
	defer heap.Wait()
	defer cancel(nil)
	heap.Go(func() { garbageOfLoad.Keep(ctx) })
	start := time.Now()
	r := &run{
		config: &config, target: target, reader: reader, latencies: newLatencies(), cancel: cancel, stop: stop, each: each,
		start: start, from: start.Add(config.Warmup), end: start.Add(config.Warmup + config.Duration),
	}
	var wg sync.WaitGroup
	for caller := range config.Callers {
		wg.Go(func() { r.caller(ctx, caller) })
	}
	wg.Wait()
	if err := context.Cause(ctx); err != nil {
		return Result{}, fmt.Errorf("workload %s: %w", config.Name, err)
	}
	return r.result(), nil
}

// run is one running workload.
type run struct {
	config           *Config
	target           Target
	reader           Reader // nil: the workload only writes
	latencies        *latencies
	cancel           context.CancelCauseFunc
	stop             <-chan struct{}
	each             func(Call)
	start, from, end time.Time

	next                               atomic.Int64 // number of the next call in an open loop
	calls, operations, refused, failed atomic.Int64
	mu                                 sync.Mutex
	lastFailure                        error
}

// caller calls until the end.
func (r *run) caller(ctx context.Context, number int) {
	generate := newGenerator(r.config, number)
	for {
		work := generate.call()
		intended, ok := r.wait(ctx)
		if !ok {
			return
		}
		refused, err := r.do(ctx, work)
		now := time.Now()
		if ctx.Err() != nil {
			return
		}
		if r.each != nil {
			r.each(Call{Intended: intended, Took: now.Sub(intended), Operations: r.config.Operations, Refused: refused, Err: err})
		}
		if err != nil {
			r.fail(ctx, err)
			continue
		}
		r.count(number, intended, now, r.config.Operations, refused)
	}
}

func (r *run) do(ctx context.Context, w work) (refused int, err error) {
	if w.accounts != nil {
		return 0, r.reader.Read(ctx, w.accounts, w.stale)
	}
	return r.target.Submit(ctx, w.ops)
}

// count adds an answered call to the result. The latency of every call counts if it started before
// the end, however late its answer was: omitting slow calls would hide them. The throughput of a
// closed loop counts what was answered within the measured time. That of an open loop counts what
// was meant to start within it.
func (r *run) count(caller int, intended, now time.Time, operations, refused int) {
	if r.config.Rate > 0 && intended.Before(r.from) || now.Before(r.from) {
		return
	}
	r.latencies.add(caller, now.Sub(intended))
	if r.config.Rate == 0 && !now.Before(r.end) {
		return
	}
	r.calls.Add(1)
	r.operations.Add(int64(operations))
	r.refused.Add(int64(refused))
}

// wait returns when the next call should start, and when it was meant to. It returns false if there
// is none.
func (r *run) wait(ctx context.Context) (intended time.Time, ok bool) {
	if r.stopped() {
		return time.Time{}, false
	}
	if r.config.Rate == 0 {
		now := time.Now()
		return now, now.Before(r.end) && ctx.Err() == nil
	}
	offset := float64(r.next.Add(1)-1) / r.config.Rate * float64(time.Second)
	if offset > math.MaxInt64 {
		return time.Time{}, false
	}
	intended = r.start.Add(time.Duration(offset))
	if !intended.Before(r.end) {
		return intended, false
	}
	return intended, wait.For(ctx, time.Until(intended)) == nil
}

func (r *run) stopped() bool {
	select {
	case <-r.stop:
		return true
	default:
		return false
	}
}

// fail counts a failed call. It also pauses, so that a target that fails at once is not called in a
// tight loop.
func (r *run) fail(ctx context.Context, err error) {
	if isFatal(err) {
		r.cancel(err)
		return
	}
	r.failed.Add(1)
	r.mu.Lock()
	r.lastFailure = err
	r.mu.Unlock()
	_ = wait.For(ctx, 10*time.Millisecond)
}

func (r *run) result() Result {
	histogram, longest := r.latencies.sum()
	elapsed := r.config.Duration
	switch {
	case r.stopped(): // stopped early
		elapsed = max(time.Since(r.from), 1)
	case r.config.Rate > 0:
		// An open loop also counts calls that ended late, over the time that they took.
		elapsed = max(elapsed, time.Since(r.from))
	}
	return Result{
		Config: *r.config, Calls: r.calls.Load(), Operations: r.operations.Load(), Refused: r.refused.Load(),
		Failed: r.failed.Load(), LastFailure: r.lastFailure, Elapsed: elapsed, Latency: histogram, Longest: longest,
	}
}
