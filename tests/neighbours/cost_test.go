package neighbours

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/server/access"
)

const (
	// repeats is how many requests one measurement has.
	repeats = 10
	// patience is how long a job is measured again before it counts as growing. Work in the
	// background, such as a summary of the journal, adds to every measurement while it lasts.
	patience = 20 * time.Second
)

// cost is what one request takes of its member. Neither figure counts time spent waiting.
type cost struct {
	bytes int64 // allocated
	cpu   time.Duration
}

// grows reports whether a cost is clearly above that in a cluster of a tenth of the size.
func (c cost) grows(small cost) bool {
	return c.bytes > small.bytes*3/2+32<<10 || c.cpu > 3*small.cpu+200*time.Microsecond
}

func TestEveryRouteAndCallHasAJob(t *testing.T) {
	var description struct{ Paths map[string]map[string]any }
	text, err := os.ReadFile("../../docs/openapi.json")
	must(t, err)
	must(t, json.Unmarshal(text, &description))
	var names []string
	for path, methods := range description.Paths {
		for method := range methods {
			names = append(names, strings.ToUpper(method)+" "+path)
		}
	}
	for method := range access.Rules() {
		if name, ours := strings.CutPrefix(method, "/ballast.v1."); ours {
			names = append(names, strings.Replace(name, "/", ".", 1))
		}
	}
	for _, name := range names {
		if _, has := jobs[name]; !has {
			t.Errorf("%s has no row in jobs", name)
		}
	}
	if len(names) < len(jobs) {
		t.Errorf("jobs has %d rows for %d routes and calls", len(jobs), len(names))
	}
}

// TestCostFollowsTheJob compares two clusters, one with ten times the ledgers, keys, grants and
// holds of the other. It does the same for two customers, and for jumps of the clock. With -v it
// prints the figures.
func TestCostFollowsTheJob(t *testing.T) {
	slow.Test(t)
	if runtime.GOOS != "linux" {
		t.Skip("it reads processor time from /proc")
	}
	t.Run("requests", testRequests)
	t.Run("large customers", testLargeCustomers)
	t.Run("outages", testOutages)
}

func testRequests(t *testing.T) {
	small, large := newSite(t, 1), newSite(t, 10)
	table := tabwriter.NewWriter(t.Output(), 0, 0, 2, ' ', 0)
	defer table.Flush()
	fmt.Fprintln(table, "request\tKiB\tat 10x\tµs of processor\tat 10x\tms of median time\tat 10x\tanother caller's p99 in ms\tat 10x")
	for _, name := range slices.Sorted(maps.Keys(jobs)) {
		if why := jobs[name].skip; why != "" {
			fmt.Fprintf(table, "%s\t\t\t\t\t\t\t\tnot measured: %s\n", name, why)
			continue
		}
		smallTime, smallP99 := small.besideAnother(name) // it also fills the caches
		largeTime, largeP99 := large.besideAnother(name)
		a := small.measure(small.prepare(name))
		b, err := large.measureUntilNear(name, a, func() []func() error { return large.prepare(name) })
		if err != nil {
			t.Error(err)
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%d\t%.1f\t%.1f\t%.1f\t%.1f\n", name, a.bytes>>10, b.bytes>>10,
			a.cpu.Microseconds(), b.cpu.Microseconds(),
			1000*smallTime.Seconds(), 1000*largeTime.Seconds(), 1000*smallP99.Seconds(), 1000*largeP99.Seconds())
	}
}

// measureUntilNear returns a job's lowest cost, as soon as that is near the smaller cluster's.
func (s *site) measureUntilNear(name string, small cost, prepare func() []func() error) (cost, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	lowest := cost{math.MaxInt64, math.MaxInt64}
	err := testcluster.Until(ctx, name+" costs no more at ten times the size", func(context.Context) error {
		now := s.measure(prepare())
		if lowest = (cost{min(lowest.bytes, now.bytes), min(lowest.cpu, now.cpu)}); lowest.grows(small) {
			return fmt.Errorf("it grows from %d bytes and %s to %d bytes and %s", small.bytes, small.cpu, lowest.bytes, lowest.cpu)
		}
		return nil
	})
	return lowest, err
}

// measure returns the mean cost of a job's requests.
func (s *site) measure(requests []func() error) cost {
	bytes := s.allocated()
	cpu := s.processorTime()
	for _, request := range requests {
		must(s.t, request())
	}
	cpu = s.processorTime() - cpu
	return cost{(s.allocated() - bytes) / int64(len(requests)), cpu / time.Duration(len(requests))}
}

// besideAnother does a job while another caller debits. It returns the median time of the job, and
// the p99 of the debits.
func (s *site) besideAnother(name string) (median, p99 time.Duration) {
	requests := s.prepare(name)
	ctx, stop := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	debits := make([][]time.Duration, 8)
	for i := range debits {
		running.Go(func() {
			for ok := true; ok; ok = ctx.Err() == nil {
				began := time.Now()
				if _, err := s.other.Debit(s.t.Context(), "neighbour", 1); err != nil {
					s.t.Error(err)
					return
				}
				debits[i] = append(debits[i], time.Since(began))
			}
		})
	}
	var took []time.Duration
	for _, request := range requests {
		began := time.Now()
		must(s.t, request())
		took = append(took, time.Since(began))
	}
	stop()
	if running.Wait(); !slices.ContainsFunc(debits, func(d []time.Duration) bool { return len(d) > 0 }) {
		s.t.FailNow()
	}
	return percentile(took, 50), percentile(slices.Concat(debits...), 99)
}

func percentile(times []time.Duration, percent int) time.Duration {
	slices.Sort(times)
	return times[len(times)*percent/100]
}
