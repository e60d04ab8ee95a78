package health

import (
	"context"
	"fmt"
	"runtime"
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

// Trial requests some trial writes. It waits for a hanging write only until ctx ends. It
// reports no slow times that a lack of processor time may explain.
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
	waited := d.waitForProcessor()
	if len(took) == 0 {
		if facts.Writable && d.Writes().Running >= waitsInWrite*waited {
			t.Problem = fmt.Sprintf("a trial write has been hanging for %s", d.Writes().Running.Round(100*time.Millisecond))
		}
		return t
	}
	slices.Sort(took)
	if median := took[len(took)/2]; !isExplained(median, waited) {
		t.Median, t.Slowest = durationpb.New(median), durationpb.New(took[len(took)-1])
	}
	return t
}

// waitsInWrite is how many waits for a processor may explain the time of a trial write. In an
// overload, each of its system calls can end with such a wait.
const waitsInWrite = 8

// slowWrite is the median from which every release's doctor calls a disk slow.
const slowWrite = 25 * time.Millisecond

// isExplained reports whether the median is slow, and the wait for a processor may explain that.
func isExplained(median, waited time.Duration) bool {
	return median >= slowWrite && median < waitsInWrite*waited
}

// timeYields returns the longest of a few waits for a processor, or 0 if none is noticeable.
func timeYields() (longest time.Duration) {
	for range 3 {
		began := time.Now()
		runtime.Gosched()
		longest = max(longest, time.Since(began))
	}
	if longest < time.Millisecond {
		return 0
	}
	return longest
}
