package health

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// burstWrites is how many trial writes are made for one request. They cost as much as 16 small
	// commits.
	burstWrites = 16
	// burstLimit ends them early on a slow disk.
	burstLimit = time.Second
)

// burst makes trial writes one after the other and returns how long each took. Only Run's goroutine
// calls it.
func (d *DiskProbe) burst() (took []time.Duration) {
	for begun := time.Now(); len(took) < burstWrites && time.Since(begun) < burstLimit; {
		last, ok := d.try()
		if !ok {
			return took
		}
		took = append(took, last)
	}
	return took
}

// Trial requests some trial writes. It waits for a hanging write only until ctx ends.
func (d *DiskProbe) Trial(ctx context.Context) *ballastv1.DiskTrial {
	answer := make(chan []time.Duration, 1)
	var took []time.Duration
	select {
	case d.asked <- answer:
		select {
		case took = <-answer:
		case <-ctx.Done():
		}
	case <-ctx.Done():
	}
	facts := d.Facts()
	t := &ballastv1.DiskTrial{Writes: uint32(len(took)), Problem: facts.Problem}
	if len(took) == 0 {
		if facts.Writable {
			t.Problem = fmt.Sprintf("a trial write has been hanging for %s", d.Writes().Running.Round(100*time.Millisecond))
		}
		return t
	}
	slices.Sort(took)
	t.Median, t.Slowest = durationpb.New(took[len(took)/2]), durationpb.New(took[len(took)-1])
	return t
}
