package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/client"
)

// payers are callers that pay without a pause. Each has its own accounts and counts what was
// acknowledged.
type payers struct {
	cancel context.CancelFunc
	group  sync.WaitGroup

	done, repeats atomic.Int64
	acknowledged  atomic.Int64 // time of the newest payment, Unix nanoseconds
	longest       atomic.Int64 // longest payment since takeLongest, nanoseconds

	paid [accounts]int64 // minor units by account; read it after stop

	mu  sync.Mutex
	err error
}

func startPayers(ctx context.Context, c *client.Client) *payers {
	p := &payers{}
	stopping, cancel := context.WithCancel(ctx)
	p.cancel = cancel
	for n := range callers {
		p.group.Go(func() {
			random := rand.New(rand.NewPCG(uint64(n), 1))
			for stopping.Err() == nil {
				i := n + callers*random.IntN(accounts/callers)
				// Use ctx and not stopping, because a payment that has started must be finished.
				if err := p.pay(ctx, c, i, 1+random.Int64N(500), random.IntN(10) == 0); err != nil {
					p.fail(err)
					return
				}
			}
		})
	}
	return p
}

// pay takes units from an account exactly once: every try has the same id.
func (p *payers) pay(ctx context.Context, c *client.Client, i int, units int64, twice bool) error {
	id, began := client.NewID(), time.Now()
	for {
		result, err := c.Debit(ctx, account(i), units, client.ID(id))
		switch {
		case err != nil && ctx.Err() == nil && (errors.Is(err, client.ErrUnknownOutcome) || errors.Is(err, client.ErrNotDone)):
			continue
		case err != nil:
			return fmt.Errorf("pay from %s: %w", account(i), err)
		case result.GetReplayed():
			p.repeats.Add(1)
		}
		if twice {
			twice = false
			continue
		}
		break
	}
	now := time.Now()
	p.paid[i] += units
	p.done.Add(1)
	p.acknowledged.Store(now.UnixNano())
	for took := int64(now.Sub(began)); ; {
		longest := p.longest.Load()
		if took <= longest || p.longest.CompareAndSwap(longest, took) {
			return nil
		}
	}
}

func (p *payers) newest() int64 { return p.acknowledged.Load() }

func (p *payers) takeLongest() time.Duration { return time.Duration(p.longest.Swap(0)) }

func (p *payers) fail(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.err = errors.Join(p.err, err)
}

// stop ends the callers after each has the answer to its last payment.
func (p *payers) stop() error {
	p.cancel()
	p.group.Wait()
	return p.err
}
