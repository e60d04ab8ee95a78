package sim

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// patience is how long the observer may wait for an answer without suffering.
	patience = 700 * time.Millisecond
	// quarter is the number of seconds in a quarter of a minute, and leastSuffered in how many of
	// them the observer must have suffered, in each quarter.
	quarter, leastSuffered = 15, 4
)

// suffering checks that some condition says so if callers suffer for a minute. Only the observer's
// goroutine uses it.
type suffering struct {
	*timeline
	seconds []*second
}

// second is what the observer has found in one look.
type second struct {
	// served is set once a leader has promptly taken a payment and read its entry.
	served atomic.Bool
	// said means that a member reported a symptom, or that status would have shown no leader. A
	// condition about a cause does not count: it may be there by chance.
	said bool
}

// begin judges the last minute, and begins the next second.
func (s *suffering) begin(v view) *second {
	if len(s.seconds) > 4*quarter { // the newest may still be served
		s.judge(s.seconds[:4*quarter])
		s.seconds = s.seconds[1:]
	}
	now := &second{}
	leaderless := true
	for _, status := range v {
		leaderless = leaderless && !leads(status)
		now.said = now.said || slices.ContainsFunc(conditions.Of(status), func(c conditions.Condition) bool {
			return conditions.CallsWait.Is(c) || conditions.CallsFail.Is(c) || conditions.WritesBlocked.Is(c)
		})
	}
	now.said = now.said || leaderless
	s.seconds = append(s.seconds, now)
	return now
}

// judge does not add an outage that was reported to the beginning of the next one.
func (s *suffering) judge(minute []*second) {
	var suffered, unreported [4]int
	for i, second := range minute {
		if second.served.Load() {
			continue
		}
		suffered[i/quarter]++
		if !second.said {
			unreported[i/quarter]++
		}
	}
	if slices.Min(suffered[:]) >= leastSuffered {
		s.count("seconds after a minute of suffering", 1)
	}
	if slices.Min(unreported[:]) >= leastSuffered && !slices.ContainsFunc(minute[3*quarter:], func(s *second) bool { return s.said }) {
		s.broken("callers suffer, and no condition says so", "they suffered for %v seconds in the quarters of the last minute", unreported)
	}
}

// serve pays at one member, and reads the entry back from its history.
func (o *observer) serve(h *host, epoch uint64, now *second) {
	began := time.Now()
	sequence := o.pay(h, epoch)
	if sequence == 0 || time.Since(began) > patience {
		return
	}
	now.served.CompareAndSwap(false, within(patience, func(ctx context.Context) error {
		_, err := ballastv1.NewEntryServiceClient(o.conns[h]).GetEntry(ctx, &ballastv1.GetEntryRequest{Sequence: sequence})
		return err
	}) == nil)
}
