package linearizability

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/linearizability/history"
)

// coverage keeps track of what a round must have done before it may end.
type coverage struct {
	mu      sync.Mutex
	missing map[string]bool
	// chargers has the worker that was last told the outcome of each charge.
	chargers map[string]int
}

const (
	tookEffect     = "%s took effect"
	fromHistory    = "an answer over %s came from history"
	watchedApplied = "a transaction with WATCH took effect"
	watchedLost    = "a transaction with WATCH lost a race"
	leftUncharged  = "a charge left something uncharged"
	jobRepeated    = "another caller repeated a charge"
)

func newCoverage() *coverage {
	c := &coverage{
		missing:  map[string]bool{watchedApplied: true, watchedLost: true, leftUncharged: true, jobRepeated: true},
		chargers: map[string]int{},
	}
	for i := range opinfo.Kinds().Len() {
		c.missing[fmt.Sprintf(tookEffect, opinfo.Kinds().Get(i).Name())] = true
	}
	for _, door := range []history.Door{history.GRPC, history.HTTP, history.Redis} {
		c.missing[fmt.Sprintf(fromHistory, door)] = true
	}
	return c
}

// note takes a call of a change, and the first one that was acknowledged before it, if any.
func (c *coverage) note(call, first *history.Call) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if call.Watch != nil && call.Watch.Lost {
		delete(c.missing, watchedLost)
	}
	if !call.Applied() || call.Idle() {
		return
	}
	if call.Watch != nil {
		delete(c.missing, watchedApplied)
	}
	for _, op := range call.Operations {
		delete(c.missing, fmt.Sprintf(tookEffect, kindOf(op).Name()))
	}
	if op := call.Operations[0]; op.GetCharge() != nil {
		if other, charged := c.chargers[op.GetId()]; charged && other != call.Client {
			delete(c.missing, jobRepeated)
		}
		c.chargers[op.GetId()] = call.Client
	}
	if call.Results[0].GetUncharged() > 0 {
		delete(c.missing, leftUncharged)
	}
	// Memory repeats the first answer exactly. Only history tells the present balance.
	if first != nil && first.Results[0].GetAvailable() != call.Results[0].GetAvailable() {
		delete(c.missing, fmt.Sprintf(fromHistory, call.Door))
	}
}

// wait returns when nothing is missing. The load must go on meanwhile.
func (c *coverage) wait(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, settleLimit)
	defer cancel()
	return testcluster.Until(ctx, "the load has done all that it must", func(context.Context) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		if len(c.missing) > 0 {
			return fmt.Errorf("this has not happened: %q", slices.Sorted(maps.Keys(c.missing)))
		}
		return nil
	})
}
