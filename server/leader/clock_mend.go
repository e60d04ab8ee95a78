package leader

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// Mend moves the time of term forward at once to the median of the voters' clocks, if it is behind.
// forward is how far the operator expects this to be. Mend returns the actual step. It never turns
// log time back, because decisions already depend on it. If log time is ahead, the leader waits for
// the clocks instead. Errors are *outcome.Failure.
func (c *Clock) Mend(ctx context.Context, term uint64, forward time.Duration) (time.Duration, error) {
	if c.TestTime() != 0 {
		return 0, outcome.Precondition("this cluster has a test clock, which does not follow the voters' clocks: use ballast clock advance")
	}
	if err := c.reading.LockWithin(ctx); err != nil {
		return 0, outcome.OfContext(err, ballastv1.Outcome_OUTCOME_NOT_DONE)
	}
	defer c.reading.Unlock()
	view, err := c.readVoters(ctx)
	if err != nil {
		return 0, outcome.Retryable("the voters' clocks cannot be read: %v", err)
	}
	median, _, _ := view.bounds()
	if failure := c.agree(view, median); failure != nil {
		return 0, failure
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.term != term {
		return 0, outcome.NotReady()
	}
	step := median - c.offset
	slack := max(c.cfg.Tolerance, forward.Abs()/100)
	switch {
	case step < -c.cfg.Tolerance:
		return 0, outcome.Precondition("log time is %s ahead of the median of the voters' clocks: it is never turned back, "+
			"but runs at half speed until they meet; there is nothing to correct", (-step).Round(time.Second))
	case step <= c.cfg.Tolerance:
		return 0, outcome.Precondition("log time is within %s of the median of the voters' clocks: there is nothing to correct", c.cfg.Tolerance)
	case (step - forward).Abs() > slack:
		return 0, outcome.Precondition("log time is %s behind, but the request says %s: check again (ballast clock show), "+
			"and give the current value", step.Round(time.Millisecond), forward)
	}
	c.cfg.Logger.Warn("an operator moves log time forward", "step", step)
	c.view, c.adjusted = view, c.cfg.Elapsed()
	c.offset, c.median = median, median
	return step, nil
}

// agree returns nil if the clocks of a majority of the voters are within the tolerance of the
// median.
func (c *Clock) agree(view clocks, median time.Duration) *outcome.Failure {
	near := 0
	for _, offset := range view.offsets {
		if offset != nil && (*offset-median).Abs() <= c.cfg.Tolerance {
			near++
		}
	}
	if near <= len(view.offsets)/2 {
		return outcome.Precondition("there are %d voters, but only %d have clocks within %s of the median: correct the machines' clocks first",
			len(view.offsets), near, c.cfg.Tolerance)
	}
	return nil
}

// Status returns this member's clock and, on the leader of term, the cluster's time and the other
// voters' clocks.
func (c *Clock) Status(term uint64, leads bool) *ballastv1.ClockStatus {
	s := &ballastv1.ClockStatus{Own: c.cfg.Own().UnixNano(), TestTime: c.TestTime()}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !leads || c.term != term || c.term == 0 {
		return s
	}
	now := c.cfg.Elapsed()
	s.Cluster, s.Median = int64(c.offset+now), int64(c.median+now)
	if s.TestTime != 0 {
		s.Cluster = s.Median // there is nothing to correct
	}
	for id, offset := range c.view.offsets {
		m := &ballastv1.MemberClock{Name: cluster.Name(id)}
		if offset != nil {
			m.Offset = durationpb.New(*offset - c.median)
		}
		s.Members = append(s.Members, m)
	}
	slices.SortFunc(s.Members, func(a, b *ballastv1.MemberClock) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return s
}
