package tails

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// stretch is one phase at one rate.
type stretch struct {
	turn   *driver.Turn
	phase  string
	length time.Duration
	rate   float64

	load    *driver.Load
	reached float64
	// resyncs counts the comers that had caught up in time.
	resyncs int
	// snapshots has the seconds in which a member wrote one; nil if that is unknown.
	snapshots        map[int]bool
	servers, callers runQueues
}

func (s *stretch) seconds() int { return int(math.Ceil(s.length.Seconds())) }

// measure ends when all calls that were due in the stretch are answered.
func (s *stretch) measure(ctx context.Context, b *tails, of system) error {
	calls := func(length time.Duration) workload.Config {
		config := driver.Calls(b.accounts.Count, driver.Credits, s.rate)
		config.Duration = length
		return config
	}
	if s.phase != steady {
		if err := of.shrink(ctx); err != nil {
			return err
		}
	}
	target := b.accounts.Credits(of.Target())
	if s.phase == comeback {
		if err := fallBehind(ctx, of, calls(s.length), target); err != nil {
			return err
		}
	}
	if err := of.rest(ctx); err != nil {
		return err
	}
	if _, err := driver.Flawless(workload.Run(ctx, calls(s.turn.Scaled(2*time.Second)), target)); err != nil {
		return err
	}
	s.load = s.turn.StartLoad(ctx, calls(driver.Patience), target)
	pids := of.PIDs()
	end := driver.Repeat(ctx, 0, func(ctx context.Context) error {
		s.servers.lap(pids...)
		s.callers.lap(os.Getpid())
		_ = wait.For(ctx, time.Second-time.Since(s.load.Began)%time.Second) // end interrupts it
		return nil
	})
	var profiles errgroup.Group
	if members, ok := of.(*ballast); ok && b.profile && s.phase == resync {
		members.profile(ctx, &profiles, s.length)
	}
	if err := errors.Join(s.disturb(ctx, of), profiles.Wait()); err != nil {
		return errors.Join(err, end())
	}
	result, err := driver.Flawless(s.load.Stop())
	if err := errors.Join(err, end()); err != nil {
		return err
	}
	s.reached = result.Throughput()
	return of.finish(ctx, s)
}

// fallBehind leaves the comers stopped, and further behind than the log reaches.
func fallBehind(ctx context.Context, of system, missed workload.Config, target workload.Target) error {
	if err := startAll(ctx, of, of.join); err != nil {
		return err
	}
	if err := of.stopComers(); err != nil {
		return err
	}
	if _, err := driver.Flawless(workload.Run(ctx, missed, target)); err != nil {
		return err
	}
	return of.trimLog(ctx)
}

// startAll starts the comers, and waits until they have caught up.
func startAll(ctx context.Context, of system, start func(ctx context.Context, comer int) error) error {
	for i := range comers {
		if err := start(ctx, i); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, driver.Patience)
	defer cancel()
	for i := 0; i < comers; {
		done, err := look(ctx, of, i)
		if err != nil {
			return err
		}
		if done {
			i++
		}
	}
	return nil
}

// look reports after a pause whether a comer has caught up.
func look(ctx context.Context, of system, comer int) (bool, error) {
	if err := wait.For(ctx, 250*time.Millisecond/comers); err != nil {
		return false, err
	}
	soon, cancel := context.WithTimeout(ctx, time.Second) // a busy server answers next time
	defer cancel()
	return of.caughtUp(soon, comer)
}

// disturb does what the phase is about, and returns at its end.
func (s *stretch) disturb(ctx context.Context, of system) error {
	switch s.phase {
	case steady:
		err := errors.Join(wait.For(ctx, s.length/2), of.snapshot(ctx))
		return errors.Join(err, wait.For(ctx, s.length-time.Since(s.load.Began)))
	case comeback:
		err := startAll(ctx, of, of.restart)
		s.length = time.Since(s.load.Began)
		return err
	}
	return s.resynchronise(ctx, of)
}

// resynchronise starts each comer again as soon as it has caught up.
func (s *stretch) resynchronise(ctx context.Context, of system) error {
	for i := range comers {
		if err := of.join(ctx, i); err != nil {
			return err
		}
	}
	for i := 0; time.Since(s.load.Began) < s.length || s.turn.Smoke && s.resyncs == 0; i = (i + 1) % comers {
		done, err := look(ctx, of, i)
		if done && err == nil {
			s.resyncs++
			err = of.join(ctx, i)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *stretch) add(figure string, value float64) {
	s.turn.Add(fmt.Sprintf("%s a second, %s: %s", driver.Number(s.rate), s.phase, figure), value)
}

// addFigures takes and returns the p99 without snapshots and resyncs, which the steady phase finds.
func (s *stretch) addFigures(calm float64) float64 {
	add := s.add
	always := func(int) bool { return true }
	all := s.load.During(always)
	add("p99, ms", all.P99)
	add("median, ms", all.Median)
	add("the longest call, ms", all.Longest)
	add("operations a second reached", s.reached)
	if s.phase != steady && calm > 0 { // Redis has no such figure
		add("p99, times that without them or a snapshot", all.P99/calm)
	}
	switch s.phase {
	case resync:
		add(fmt.Sprintf("resyncs finished in %d s", s.seconds()), float64(s.resyncs))
		return calm
	case comeback:
		add("all have caught up after, s", s.length.Seconds())
		return calm
	}
	var windows []float64
	for from := 0; from == 0 || from+10 <= s.seconds(); from += 10 {
		windows = append(windows, s.load.Between(from, from+9).P99)
	}
	add("p99 of the best ten seconds, ms", slices.Min(windows))
	add("p99 of the worst ten seconds, ms", slices.Max(windows))
	add("servers wait for a processor, % of their time", s.servers.waiting(always))
	add("callers wait for a processor, % of their time", s.callers.waiting(always))
	if s.snapshots == nil {
		return 0
	}
	with := s.load.During(func(second int) bool { return s.snapshots[second] })
	without := s.load.During(func(second int) bool { return !s.snapshots[second] })
	add("seconds with a snapshot", float64(len(s.snapshots)))
	add("median without a snapshot, ms", without.Median)
	add("median with a snapshot, ms", with.Median)
	add("p99 without a snapshot, ms", without.P99)
	add("p99 with a snapshot, ms", with.P99)
	add("p99 with a snapshot, times that without", with.P99/without.P99)
	add("median with a snapshot, times that without", with.Median/without.Median)
	return without.P99
}

// markSnapshot marks the seconds that a snapshot touched.
func (s *stretch) markSnapshot(ended time.Time, took time.Duration) {
	for i := max(s.load.Second(ended.Add(-took)), 0); i <= min(s.load.Second(ended), s.seconds()-1); i++ {
		s.snapshots[i] = true
	}
}

func bySecond(stretches []*stretch) string {
	var text strings.Builder
	text.WriteString("subject\tphase\tsecond\tmedian ms\tp99 ms\tlongest ms\tservers wait %\tcallers wait %\tsnapshot\n")
	for _, s := range stretches {
		for i := range s.seconds() {
			this := func(second int) bool { return second == i }
			calls := s.load.During(this)
			fmt.Fprintf(&text, "%s\t%s\t%d\t%.1f\t%.1f\t%.1f\t%.0f\t%.0f\t%t\n", s.turn.Subject, s.phase, i,
				calls.Median, calls.P99, calls.Longest, s.servers.waiting(this), s.callers.waiting(this), s.snapshots[i])
		}
	}
	return text.String()
}

// runQueues has the scheduler's counts for the threads of some processes, at each second's start.
type runQueues []map[int]procfs.ProcSchedstat

func (q *runQueues) lap(pids ...int) {
	now := map[int]procfs.ProcSchedstat{}
	for _, pid := range pids {
		threads, _ := procfs.AllThreads(pid) // none if the process has ended
		for _, thread := range threads {
			if stat, err := thread.Schedstat(); err == nil {
				now[thread.PID] = stat
			}
		}
	}
	*q = append(*q, now)
}

// waiting returns how long the threads waited for a processor in the chosen seconds, in percent of
// the time in which they were ready to run.
func (q runQueues) waiting(chosen func(second int) bool) float64 {
	var waited, ran uint64
	for i := range len(q) - 1 {
		for thread, after := range q[i+1] {
			if chosen(i) {
				waited += after.WaitingNanoseconds - q[i][thread].WaitingNanoseconds
				ran += after.RunningNanoseconds - q[i][thread].RunningNanoseconds
			}
		}
	}
	return 100 * float64(waited) / float64(waited+ran)
}
