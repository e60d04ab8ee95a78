package commit

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/format"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// timedRaft commits each proposal after a fixed time, but not during a stall. A proposal has one
// byte for each operation.
type timedRaft struct {
	commit              time.Duration
	stallFrom, stallsTo time.Time
	proposed            atomic.Int64
}

type timedFuture struct {
	raft.ApplyFuture
	done  time.Time
	count int
}

func (r *timedRaft) Apply(data []byte, _ time.Duration) raft.ApplyFuture {
	r.proposed.Add(int64(len(data)))
	f := timedFuture{done: time.Now().Add(r.commit), count: len(data)}
	if f.done.After(r.stallFrom) && f.done.Before(r.stallsTo) {
		f.done = r.stallsTo
	}
	return f
}

func (f timedFuture) Error() error {
	time.Sleep(time.Until(f.done))
	return nil
}

func (f timedFuture) Response() any { return Applied{Results: make([]format.Result, f.count)} }

func newTimedCoalescer(r *timedRaft, proposalOps int) *Coalescer {
	return NewCoalescer(CoalescerConfig{
		Raft: r, Now: time.Now, ProposalOps: proposalOps,
		Seal: func(_ int64, parts []Part) ([]byte, error) { return make([]byte, len(parts)*parts[0].Count), nil },
		Open: func(response any) (Applied, error) { return response.(Applied), nil },
	})
}

// With commits of 400 ms, the capacity is 100 requests a second. Each request has 5 s.
func TestOnlyAnOverloadShedsRequests(t *testing.T) {
	const usual = 400 * time.Millisecond
	for name, s := range map[string]struct {
		requests, perSecond, wantDone int64
		commit, stall                 time.Duration
		hasBacklog                    bool
	}{
		"five times the capacity": {10_000, 500, 2300, usual, 0, true},
		"a burst that fits":       {400, 100_000, 400, usual, 0, true},
		"a slow disk":             {100, 4, 100, 2 * time.Second, 0, false},
		"a stall":                 {700, 70, 700, usual, 3 * time.Second, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &timedRaft{commit: s.commit, stallFrom: time.Now().Add(time.Second), stallsTo: time.Now().Add(time.Second + s.stall)}
				c := newTimedCoalescer(r, 10)
				defer c.Close(t.Context())
				var done, shed, delayed atomic.Int64
				var all sync.WaitGroup
				for range s.requests {
					time.Sleep(time.Second / time.Duration(s.perSecond))
					all.Go(func() {
						ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
						defer cancel()
						applied, err := c.Submit(ctx, Part{Count: 1})
						if err == nil {
							done.Add(1)
							delayed.Add(int64(applied.QueueDelay))
						} else if f := outcome.Of(err); f.IsShed() && f.Outcome == ballastv1.Outcome_OUTCOME_NOT_DONE {
							shed.Add(1)
						}
					})
				}
				all.Wait()
				if done.Load() < s.wantDone || shed.Load()+r.proposed.Load() != s.requests {
					t.Errorf("of %d, %d were shed, %d proposed and %d done", s.requests, shed.Load(), r.proposed.Load(), done.Load())
				}
				if (delayed.Load() > 0) != s.hasBacklog {
					t.Errorf("the reported delays add up to %v", time.Duration(delayed.Load()))
				}
			})
		})
	}
}
