package e2e

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/wait"
)

var erasureLog = flag.Int("erasure.log", 0, "measure erasures with a raft log of this many MiB")

// TestMeasureErasure compares rounds with and without an erasure. Callers pay while the erasure
// begins, and again while it ends. In between the log is filled, which stands for a busy hour.
//
// It yields the figures in docs/performance.md. It runs only on request, because it needs a quiet
// machine for over 20 minutes.
func TestMeasureErasure(t *testing.T) {
	if *erasureLog == 0 {
		t.Skip("it takes minutes: add -erasure.log 1000")
	}
	for _, store := range []string{"wal", "boltdb"} {
		t.Run(store, func(t *testing.T) {
			b := newBank(t, testcluster.Options{Tuned: true, Program: *erasureProgram, Config: map[string]string{"log_store": store}})
			erasures := 0
			for _, erasing := range []bool{false, true, true, false} {
				began := time.Now()
				slowest, written := b.underSteadyLoad(10*time.Second, func() {
					if erasing {
						b.changePlan()
						erasures++
					}
				})
				b.fillLog(*erasureLog)
				status, err := b.leader().Status(b.ctx())
				must(t, err)
				later, more := b.underSteadyLoad(45*time.Second, func() {
					b.retainLog(time.Since(began) - 5*time.Second) // the hour is over for the erasure, but not for the filling
					time.Sleep(3 * time.Second)
					b.retainLog(time.Hour)
				})
				t.Logf("erasure %-5v: log of %d MiB, slowest call %v, %d MiB written by each member",
					erasing, status.GetLog().GetBytes()>>20, max(slowest, later).Round(time.Millisecond), (written+more)>>20)
				for _, m := range b.cluster.Members {
					if log, err := os.ReadFile(m.LogPath()); strings.Count(string(log), allErased) != erasures {
						t.Fatalf("%s has not finished the erasure during the measurement: %v", m.Name, err)
					}
				}
			}
		})
	}
}

// underSteadyLoad lets 20 callers make up to 1,000 payments a second, and calls meanwhile.
func (b *bank) underSteadyLoad(d time.Duration, meanwhile func()) (slowest time.Duration, written int) {
	ctx, cancel := context.WithTimeout(b.t.Context(), d)
	defer cancel()
	var callers sync.WaitGroup
	times, before := make([]time.Duration, 20), b.bytesWritten()
	for i := range times {
		callers.Go(func() {
			for wait.For(ctx, wait.UntilTick(20*time.Millisecond)) == nil {
				began := time.Now()
				if _, err := b.client.Credit(b.t.Context(), "account-1", 1); err != nil {
					b.t.Error(err)
				}
				times[i] = max(times[i], time.Since(began))
			}
		})
	}
	meanwhile()
	callers.Wait()
	return slices.Max(times), b.bytesWritten() - before
}

// bytesWritten returns how much a member has sent to the disk, on average.
func (b *bank) bytesWritten() (total int) {
	for _, m := range b.cluster.Members {
		counts, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", m.PID()))
		must(b.t, err)
		_, rest, _ := strings.Cut(string(counts), "\nwrite_bytes:")
		var bytes int
		_, err = fmt.Sscan(rest, &bytes)
		must(b.t, err)
		total += bytes
	}
	return total / len(b.cluster.Members)
}
