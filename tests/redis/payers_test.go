package redis

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

const (
	// A payer begins a payment at this interval, even while earlier ones wait. Such traffic defeats
	// a timeout that only watches for an idle socket.
	paymentInterval = 100 * time.Millisecond
	maxOpenPayments = 64
)

var errNotYet = errors.New("not yet")

func contains(text, part string) error {
	if !strings.Contains(text, part) {
		return fmt.Errorf("got %q, want %q in it", text, part)
	}
	return nil
}

// tally is what a payer has seen.
type tally struct {
	// begun counts the payments. done counts those that were acknowledged, and failed the calls
	// that returned an error.
	begun, done, failed int64
	lastError           string
	// last is when a payment was last acknowledged, and longest the longest time without one.
	last    time.Time
	longest time.Duration
	// newest is the latest start of an acknowledged payment.
	newest time.Time
}

// payer credits an account by 1, again and again. If its payments have ids, it repeats each one
// until it is acknowledged.
type payer struct {
	account string
	send    sender
	withIDs bool
	// stop waits for the open payments.
	stop func()

	mu    sync.Mutex
	tally tally
}

func startPayer(t testing.TB, account string, send sender, withIDs bool) *payer {
	p := &payer{account: account, send: send, withIDs: withIDs}
	calls, endCalls := context.WithCancel(t.Context())
	paying, endPaying := context.WithCancel(calls)
	var running sync.WaitGroup
	p.stop = func() {
		endPaying()
		limit := time.AfterFunc(patience, endCalls)
		running.Wait()
		if !limit.Stop() {
			t.Errorf("a call of %s never ended: %+v", account, p.seen())
		}
		endCalls()
	}
	t.Cleanup(p.stop)
	running.Go(func() {
		open := make(chan struct{}, maxOpenPayments)
		for n := 0; wait.For(paying, paymentInterval) == nil; n++ {
			open <- struct{}{}
			running.Go(func() {
				p.pay(calls, n)
				<-open
			})
		}
	})
	return p
}

func (p *payer) pay(ctx context.Context, n int) {
	key, began := "balance:"+p.account, time.Now()
	if p.withIDs {
		key += fmt.Sprintf("?id=%s-%d", p.account, n)
	}
	p.update(func(t *tally) { t.begun++ })
	for {
		got := p.send(ctx, parse("INCRBY "+key+" 1"))
		p.update(func(t *tally) { t.add(got, began) })
		if got.Value != nil || !p.withIDs || wait.For(ctx, paymentInterval) != nil {
			return
		}
	}
}

func (t *tally) add(got answer, began time.Time) {
	if got.Value == nil {
		t.failed++
		t.lastError = got.String()
		return
	}
	t.done++
	if !t.last.IsZero() {
		t.longest = max(t.longest, time.Since(t.last))
	}
	t.last = time.Now()
	if began.After(t.newest) {
		t.newest = began
	}
}

func (p *payer) update(change func(*tally)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(&p.tally)
}

func (p *payer) seen() (now tally) {
	p.update(func(t *tally) { now = *t })
	return now
}

// awaitPayments waits until each payer has begun and finished another payment.
func awaitPayments(t testing.TB, payers []*payer) {
	t.Helper()
	from := time.Now().Add(paymentInterval) // a member needs a moment to notice injected faults
	for _, p := range payers {
		await(t, p.account+" pays", func(context.Context) error {
			if seen := p.seen(); !seen.newest.After(from) {
				return fmt.Errorf("%+v", seen)
			}
			return nil
		})
	}
}
