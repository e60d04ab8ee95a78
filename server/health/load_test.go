package health

import (
	"context"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/stopwatch"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestALeaderOnALargeHostCanBeBusy(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(64))
	synctest.Test(t, func(t *testing.T) {
		meter := loadMeter{at: time.Now().Add(-time.Second)}
		meter.note(2*time.Second, time.Second)
		if !meter.busy {
			t.Error("two whole processors are no load")
		}
	})
}

// All these processes use between an eighth and a half of one processor.
func TestWhichProcessStandsStill(t *testing.T) {
	type nap struct{ took, used time.Duration }
	running, quota := nap{50 * ms, 25 * ms}, nap{100 * ms, 20 * ms}
	for name, test := range map[string]struct {
		usual, long nap
		every       int
		want        bool
	}{
		"stopped for 300 of 600 ms":     {running, nap{350 * ms, 25 * ms}, 6, true},
		"stopped for 250 ms, and often": {running, nap{260 * ms, 5 * ms}, 40, true},
		"a quota with a period of 1 s":  {nap{50 * ms, 50 * ms}, nap{850 * ms, 50 * ms}, 4, true},
		"stopped now and then":          {running, nap{350 * ms, 25 * ms}, 200, false},
		"a quota with the usual period": {quota, nap{200 * ms, 20 * ms}, 2, false},
		"a long queue under that quota": {quota, nap{900 * ms, 160 * ms}, 2, false},
		"a long queue without a quota":  {running, nap{600 * ms, 300 * ms}, 2, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var meter standstillMeter
			for i := 1; i <= 600; i++ {
				n := test.usual
				if i%test.every == 0 {
					n = test.long
				}
				time.Sleep(n.took)
				meter.note(n.took, n.used, shortestPeriod)
			}
			if got := meter.repeated(shortestPeriod); got != test.want {
				t.Errorf("%s: it stands still: %v", name, got)
			}
			if time.Sleep(standstillWindow * shortestPeriod); meter.repeated(shortestPeriod) {
				t.Errorf("%s: the standstills are not forgotten", name)
			}
		})
	}
}

// healthyDisk is a disk whose trial writes take no time.
type healthyDisk struct{}

func (healthyDisk) TrySoon()                  {}
func (healthyDisk) Writes() stopwatch.Reading { return stopwatch.Reading{} }

// The process uses all its processors while it runs. Its naps wait while it is stopped.
func TestLoadExcusesAQuotaButNoStandstill(t *testing.T) {
	for name, test := range map[string]struct {
		runs, period time.Duration
		busy         bool
	}{
		"the usual quota": {25 * ms, 100 * ms, true},
		"standstills":     {300 * ms, 600 * ms, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			used := func() time.Duration {
				if at := time.Since(began) % test.period; at >= test.runs {
					time.Sleep(test.period - at)
				}
				ran := time.Since(began)/test.period*test.runs + time.Since(began)%test.period
				return ran * usableProcessors
			}
			s := stuckMember{Raft: fakes.NewRaft()}
			m := NewMonitor("a", 0, hclog.NewNullLogger())
			ctx, stop := context.WithCancel(t.Context())
			var running sync.WaitGroup
			defer running.Wait()
			defer stop()
			running.Go(func() {
				m.Run(ctx, Member{
					Raft: s, Roster: s, Reads: s, Queued: s.queued, Disk: healthyDisk{}, LogWrites: healthyDisk{}.Writes, ProcessorTime: used,
					Standing: func() Standing { return Standing{} }, Unreached: func() []string { return nil }, DiskReads: &stopwatch.Meter{},
				})
			})
			time.Sleep(5 * time.Second)
			if report := m.report.Load(); report.GetBusy() != test.busy {
				t.Errorf("%s: the report is %v", name, report)
			}
		})
	}
}
