// Package overload measures goodput: the rate of answers that arrive within their callers'
// deadlines, when calls keep arriving whether or not earlier calls were answered.
package overload

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

const help = `Gives each of three members with TLS a CPU quota. Calls arrive at multiples of the capacity, whether or
not they are answered. The capacity is the highest goodput of the turn, beginning with that of callers
that wait for each answer. Then the load falls to half the capacity, and at that load all members are
stopped for a while. The plot of goodput against load is saved as overload.svg.

Without names, all callers run:
`

// benchmark has the flags, and the plot.
type benchmark struct {
	cpus                     float64
	signals                  bool
	loads                    []float64
	deadline, duration, stop time.Duration
	members, recovery        int
	libraries                driver.Libraries
	beside                   []string

	plot plot
}

// Command returns the benchmark of overload.
func Command() *cobra.Command {
	var b benchmark
	cmd := &cobra.Command{
		Use: "overload [CALLER...]", Short: "Measure goodput above the capacity, and the recovery", Long: help, Args: cobra.OnlyValidArgs,
	}
	for _, kind := range callerKinds() {
		cmd.ValidArgs = append(cmd.ValidArgs, kind.name)
		cmd.Long += fmt.Sprintf("\n  %-14s %s", kind.name, kind.title)
	}
	f := cmd.Flags()
	f.Float64Var(&b.cpus, "cpus", 0.15, "each server's CPU quota, which needs root and cgroup v1; 0 for no quota")
	f.BoolVar(&b.signals, "signals", false, "enforce --cpus roughly, by stopping the servers in turns; it needs --stop 0s, but no cgroups")
	f.IntVar(&b.members, "members", servers, "1 or 3; one member leaves more of a small machine to the load generator")
	f.Float64SliceVar(&b.loads, "loads", []float64{1, 2, 5}, "the loads, as `multiples` of the capacity")
	f.DurationVar(&b.deadline, "deadline", 2*time.Second, "time within which an answer counts")
	f.DurationVar(&b.duration, "duration", 5*time.Second, "time of each measurement")
	f.IntVar(&b.recovery, "recovery", 5, "`seconds` that the servers get to recover; 0 skips both recoveries")
	f.DurationVar(&b.stop, "stop", 10*time.Second, "time for which the servers are stopped; 0 skips the stop")
	b.libraries.Flags(cmd)
	f.StringSliceVar(&b.beside, "beside", nil, "more `systems` to measure: redis, for the caller go-redis")
	return driver.Command(cmd, 2, b.run)
}

func (b *benchmark) run(ctx context.Context, r *driver.Run, names []string) error {
	slices.Sort(b.loads)
	err := errors.Join(
		driver.AtLeast("cpus", b.cpus, 0), driver.AtLeast("loads", b.loads[0], 0.1), driver.AtLeast("recovery", b.recovery, 0),
		driver.AtLeast("deadline", b.deadline, time.Millisecond), driver.AtLeast("duration", b.duration, time.Millisecond),
		driver.AtLeast("stop", b.stop, 0), driver.Among("beside", b.beside, "redis"),
		driver.Among("members", []string{fmt.Sprint(b.members)}, "1", "3"), b.libraries.Check(r))
	if err != nil {
		return err
	}
	if b.signals && b.stop > 0 {
		return errors.New("--signals would end the stop of the servers: add --stop 0s")
	}
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // each collection scans the stacks of all waiting calls
	for _, kind := range callerKinds() {
		if len(names) > 0 && !slices.Contains(names, kind.name) {
			continue
		}
		subjects := r.EachProgram(func(ctx context.Context, t *driver.Turn, p driver.Program) error {
			return b.measure(ctx, t, kind, b.ballast(p, kind))
		})
		if kind.name == goRedis && len(b.beside) > 0 {
			subjects = append(subjects, driver.Subject{Name: "Redis", Measure: func(ctx context.Context, t *driver.Turn) error {
				return b.measure(ctx, t, kind, startRedis)
			}})
		}
		err = errors.Join(err, r.Alternate(ctx, kind.title, subjects...))
	}
	return errors.Join(err, r.Save("overload.svg", b.plot.svg(b.loads)))
}

// measure starts new servers, because an overload may outlast its turn.
func (b *benchmark) measure(ctx context.Context, t *driver.Turn, kind callerKind, start starter) error {
	g := &generator{deadline: b.deadline}
	if kind.name == backlog {
		g.deadline = backlogDeadline
	}
	defer g.running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	limit, err := b.newLimiter(t)
	if err != nil {
		return err
	}
	s, err := start(ctx, t, g.deadline)
	if err != nil {
		return err
	}
	g.call = s.call
	_, _ = g.capacity(ctx, kind.callers, t.Scaled(time.Second)) // warms up; a cold caller may be too slow
	if err := limit(ctx, s.pids); err != nil {
		return err
	}
	capacity, err := g.capacity(ctx, kind.callers, b.duration)
	if err != nil {
		return err
	}
	if kind.name == backlog {
		measureBacklog(ctx, t, g, capacity)
		return errors.Join(s.addElections(t), ctx.Err())
	}
	steps, capacity := g.climb(ctx, capacity, b.loads, t.Scaled(g.deadline), b.duration)
	t.Add("capacity, calls a second", capacity)
	for i, load := range b.loads {
		shares := step{steps[i].load / capacity, steps[i].goodput / capacity}
		t.Add(fmt.Sprintf("goodput at %gx, share of the capacity", load), shares.goodput)
		t.Add(fmt.Sprintf("load reached at %gx, times the capacity", load), shares.load)
		b.plot.add(point{kind.title, t.Subject, load}, shares)
	}
	t.Add("the load generator's longest delay, ms", driver.Milliseconds(g.delay))
	if b.recovery > 0 {
		b.measureRecovery(ctx, t, g, capacity/2, "the load falls")
	}
	err = s.addElections(t) // a stop is a good reason for an election
	if b.recovery > 0 && b.stop > 0 {
		err = errors.Join(err, signalAll(s.pids, syscall.SIGSTOP))
		g.offer(ctx, capacity/2, b.stop)
		err = errors.Join(err, signalAll(s.pids, syscall.SIGCONT))
		b.measureRecovery(ctx, t, g, capacity/2, fmt.Sprint("a stop of ", b.stop))
	}
	return errors.Join(err, ctx.Err())
}

// measureRecovery judges the calls that begin in the 2 s after the time for the recovery.
func (b *benchmark) measureRecovery(ctx context.Context, t *driver.Turn, g *generator, rate float64, event string) {
	g.offer(ctx, rate, t.Scaled(time.Duration(b.recovery)*time.Second))
	judged := g.offer(ctx, rate, t.Scaled(2*time.Second))
	for judged.ended.Load() < judged.calls && ctx.Err() == nil { // without more load, the last calls would have an advantage
		g.offer(ctx, rate, 100*time.Millisecond)
	}
	t.Add(fmt.Sprintf("new calls that succeed %d s after %s, %%", b.recovery, event), judged.percent())
}

func measureBacklog(ctx context.Context, t *driver.Turn, g *generator, capacity float64) {
	const arrival = 100 * time.Millisecond
	var burst *phase
	goodput := g.goodput(func() {
		burst = g.offer(ctx, capacity*float64(t.Scaled(backlogWork)/arrival), arrival)
		g.running.Wait()
	})
	capacity = max(capacity, goodput)
	t.Add("capacity, calls a second", capacity)
	t.Add("goodput, share of the capacity", goodput/capacity)
	t.Add("calls that succeed, %", burst.percent())
}
