package catchup

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
)

// Longest is the longest time that a load may run.
const Longest = 30 * time.Minute

// loadConfig returns the load of all cases: callers with 50 operations each, spread equally over
// all accounts.
func (r *rig) loadConfig(name string) workload.Config {
	mix := workload.Mix{Credit: 1, Debit: 1, Transfer: 2}
	if r.load != "" {
		mix = workload.Mix{Credit: 1}
	}
	return workload.Config{
		Name: name, Accounts: r.Accounts, Mix: mix, Callers: 32, Operations: 50, Duration: Longest, Seed: uint64(r.clusters),
	}
}

// target returns the cluster as the target of a load.
func (r *rig) target() workload.Target {
	target := workload.NewClientTarget(r.client)
	if r.load == LoadPrepaid {
		return &prepaidTarget{Target: target}
	}
	return target
}

// capacity measures how many calls per second the cluster answers at full load.
func (r *rig) capacity(ctx context.Context) (float64, error) {
	config := r.loadConfig("capacity")
	config.Warmup, config.Duration = r.scaled(2*time.Second), max(r.scaled(8*time.Second), time.Second)
	result, err := workload.Run(ctx, config, r.target())
	if err != nil {
		return 0, err
	}
	if result.Failed > 0 {
		return 0, fmt.Errorf("%d calls failed while the capacity was measured, the last with: %w", result.Failed, result.LastFailure)
	}
	r.tell("capacity %.0f operations a second, p99 %v", result.Throughput(), result.Quantile(99))
	return float64(result.Calls) / result.Elapsed.Seconds(), nil
}

// load is a running load, with witnesses beside it. stop ends it.
type load struct {
	timeline *Timeline
	stopped  chan struct{}
	done     chan struct{}
	result   workload.Result
	err      error
	witness  *witness
}

// steady starts a load of the given number of calls per second; 0 means as many as possible.
func (r *rig) steady(ctx context.Context, title string, calls float64) *load {
	config := r.loadConfig("steady")
	config.Rate = calls
	if calls > 0 {
		config.Callers = 256 // enough to keep the rate while calls are slow
	}
	l := &load{timeline: newTimeline(title), stopped: make(chan struct{}), done: make(chan struct{})}
	l.witness = newWitness(ctx, r.client, r.Accounts)
	target := r.target()
	go func() {
		defer close(l.done)
		l.result, l.err = workload.Observe(ctx, config, target, l.stopped, l.timeline.add)
	}()
	return l
}

// stop ends the load and waits for running calls.
func (l *load) stop(ctx context.Context) error {
	close(l.stopped)
	<-l.done
	l.timeline.end()
	if err := l.witness.stop(ctx); err != nil {
		return err
	}
	return l.err
}

// witnesses is how many callers check their own money.
const witnesses = 4

// witness is a caller that credits 1 to its own accounts, one after another. It repeats a call with
// the same id until it has an answer. At the end it compares the balances with these answers:
// nothing may be lost or doubled.
type witness struct {
	client  *client.Client
	cancel  context.CancelFunc
	wg      sync.WaitGroup
	account []string
	told    []int64
	before  []int64
	err     error
	errOnce sync.Once
}

func newWitness(ctx context.Context, c *client.Client, accounts int) *witness {
	ctx, cancel := context.WithCancel(ctx)
	w := &witness{client: c, cancel: cancel, told: make([]int64, witnesses), before: make([]int64, witnesses)}
	for i := range witnesses {
		w.account = append(w.account, fmt.Sprintf("witness-%d-%d", accounts, i))
	}
	for i := range witnesses {
		w.wg.Go(func() {
			if err := w.run(ctx, i); err != nil {
				w.errOnce.Do(func() { w.err = err })
			}
		})
	}
	return w
}

func (w *witness) run(ctx context.Context, i int) error {
	// Finish what was started, even after the load has ended.
	always := context.WithoutCancel(ctx)
	if err := w.settle(always, client.NewCreateAccount(w.account[i], workload.Ledger, client.Limits{})); err != nil {
		return err
	}
	account, err := w.client.Account(always, w.account[i])
	if err != nil {
		return err
	}
	w.before[i] = account.GetPosted()
	for wait.For(ctx, 5*time.Millisecond) == nil {
		if err := w.settle(always, client.NewCredit(w.account[i], 1)); err != nil {
			return err
		}
		w.told[i]++
	}
	return nil
}

// settle repeats one operation until it is answered.
func (w *witness) settle(ctx context.Context, op *ballastv1.Operation) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		tryCtx, done := context.WithTimeout(ctx, callTimeout)
		results, err := w.client.Submit(tryCtx, op)
		done()
		switch {
		case err == nil && results[0].GetCode() == ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS:
			return nil
		case err == nil:
			return client.AsRefusal(op, results[0])
		case ctx.Err() != nil:
			return err
		}
		if err := wait.For(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}

// stop ends the witnesses and compares the balances.
func (w *witness) stop(ctx context.Context) error {
	w.cancel()
	w.wg.Wait()
	if w.err != nil {
		return w.err
	}
	for i, id := range w.account {
		account, err := w.client.Account(ctx, id)
		if err != nil {
			return err
		}
		if got := account.GetPosted() - w.before[i]; got != w.told[i] {
			return fmt.Errorf("%s was told of %d credits, and %d are in the books", id, w.told[i], got)
		}
	}
	return nil
}
