package catchup

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/tools/bench/redisnode"
)

// The systems, phases and loads of TailsOptions.
const (
	SystemBallast = "ballast"
	SystemRedis   = "redis"

	PhaseSteady  = "steady"
	PhaseResync  = "resync"
	PhaseRestart = "restart"

	LoadCredits = "credits"
	LoadPrepaid = "prepaid"
)

const (
	// replicas is how many servers have the state in the steady phase. In the resync phase,
	// stayers of them stay, and comers others start empty again and again.
	replicas = 3
	stayers  = 2
	comers   = 4
	// resyncLook is how often the comers are checked.
	resyncLook = 250 * time.Millisecond
	// Before each phase there is a pause, in which the work of its preparation ends, and then load
	// that is not measured.
	tailsPause  = 15 * time.Second
	tailsWarmup = 2 * time.Second
)

// TailsOptions configure RunTails. With LoadPrepaid, half of the accounts are keys of the others.
type TailsOptions struct {
	Options
	// Program is the members' ballastd.
	Program string
	// Systems take turns, Rounds times. Phases always run in the order steady, resync, restart.
	Systems, Phases []string
	Rounds          int
	// Load is what the calls do, and Rate its operations per second.
	Load string
	Rate int
	// Steady and Resync are the lengths of those phases.
	Steady, Resync time.Duration
	// Snapshot asks Ballast for a snapshot in the middle of the steady phase. With a large state,
	// none may be due in it.
	Snapshot bool
	// Trace is the length of the members' execution traces; 0 means none. They start TraceAfter the
	// start of each phase with load, and are saved in Out.
	Trace, TraceAfter time.Duration
	Out               string
}

// Tails is the result of RunTails.
type Tails struct {
	options TailsOptions
	skipped []string // systems, with the reason
	turns   []*turn
}

// turn is what one system did in one round. A phase that did not run to its end is missing.
type turn struct {
	system    string
	round     int
	stretches []*stretch
	// serving and loading are the seconds of a restart, and of loading the snapshot in it.
	serving, loading float64
}

// stretch is a phase with load.
type stretch struct {
	phase    string
	length   time.Duration
	timeline *Timeline
	machine  []machineSecond
	// snapshots has for each second how many members wrote one; nil if that is unknown.
	snapshots []int
	// rate is the operations per second until the last call was answered.
	rate float64
	// resyncs has the times at which a comer had caught up, from the start of the phase.
	resyncs []time.Duration
}

// contender is a running system with its accounts.
type contender interface {
	target() workload.Target
	// pids returns the processes that serve the load, without the comers.
	pids() []int
	// shrink leaves only the stayers.
	shrink(ctx context.Context) error
	// join starts a comer with an empty disk. If it runs, it is killed first.
	join(ctx context.Context, comer int) error
	// caughtUp reports whether a comer has what the system had when it joined.
	caughtUp(ctx context.Context, comer int) (bool, error)
	// snapshot makes all members write one, if the system has such a command.
	snapshot(ctx context.Context) error
	// trace saves execution traces at paths with this prefix, if the system has them.
	trace(ctx context.Context, length time.Duration, prefix string) error
	// finish ends the comers after a stretch, checks the others and adds what only they know.
	finish(ctx context.Context, s *stretch) error
}

// RunTails measures the slowest calls under a steady load. If a turn fails, the others still run,
// and the result has all phases that ended.
func RunTails(ctx context.Context, o TailsOptions) (*Tails, error) {
	result := &Tails{options: o}
	systems := slices.Clone(o.Systems)
	if why := o.withoutRedis(); why != "" && slices.Contains(systems, SystemRedis) {
		result.skipped = append(result.skipped, "Redis is skipped: "+why+".")
		systems = slices.DeleteFunc(systems, func(name string) bool { return name == SystemRedis })
	}
	began := time.Now()
	var errs []error
	for round := 1; round <= o.Rounds; round++ {
		for _, system := range systems {
			if ctx.Err() != nil {
				return result, errors.Join(append(errs, ctx.Err())...)
			}
			t := &turn{system: system, round: round}
			result.turns = append(result.turns, t)
			if err := o.takeTurn(ctx, t, began); err != nil {
				errs = append(errs, fmt.Errorf("round %d, %s: %w", round, system, err))
			}
		}
		slices.Reverse(systems)
	}
	return result, errors.Join(errs...)
}

// withoutRedis returns why Redis cannot take part; empty if it can.
func (o *TailsOptions) withoutRedis() string {
	if o.Load == LoadPrepaid {
		return "it has no grants or holds"
	}
	if !slices.Contains(o.Phases, PhaseSteady) && !slices.Contains(o.Phases, PhaseResync) {
		return "only Ballast's restart is measured"
	}
	if _, err := exec.LookPath(redisnode.Program); err != nil {
		return "there is no " + redisnode.Program + " on PATH"
	}
	return ""
}

// takeTurn starts a system, runs the phases on it, and removes it.
func (o *TailsOptions) takeTurn(ctx context.Context, t *turn, began time.Time) error {
	r := &rig{Options: o.Options, report: &Report{}, began: began, program: o.Program, load: o.Load}
	if o.Load == LoadPrepaid {
		r.Accounts /= 2
	}
	measure := o.ballastTurn
	if t.system == SystemRedis {
		measure = o.redisTurn
	}
	r.tell("round %d of %d: %s", t.round, o.Rounds, t.system)
	return r.run(t.system, func() error {
		return r.watchRoom(ctx, func(ctx context.Context) error { return measure(ctx, r, t) })
	})
}

// loadPhases runs the phases that both systems have.
func (o *TailsOptions) loadPhases(ctx context.Context, r *rig, c contender, t *turn) error {
	for _, s := range []*stretch{{phase: PhaseSteady, length: o.Steady}, {phase: PhaseResync, length: o.Resync}} {
		if !slices.Contains(o.Phases, s.phase) {
			continue
		}
		if s.phase == PhaseResync {
			if err := c.shrink(ctx); err != nil {
				return err
			}
		}
		if err := o.measure(ctx, r, c, s, t.round); err != nil {
			return fmt.Errorf("%s: %w", s.phase, err)
		}
		t.stretches = append(t.stretches, s)
		all := s.all()
		r.tell("%s: median %.1f ms, p99 %.1f ms, longest %.0f ms, %.0f operations a second, %d resyncs", s.phase,
			milliseconds(all.p50), milliseconds(all.p99), milliseconds(all.longest), s.rate, len(s.resyncs))
	}
	return nil
}

// measure runs one stretch. It ends when all calls that were due in it are answered. A call that
// fails has no latency, so it ends the stretch with an error.
func (o *TailsOptions) measure(ctx context.Context, r *rig, c contender, s *stretch, round int) error {
	config := r.loadConfig(s.phase)
	config.Rate = float64(o.Rate) / float64(config.Operations)
	config.Duration = r.scaled(tailsWarmup)
	target := c.target()
	if !r.Smoke {
		if err := wait.For(ctx, tailsPause); err != nil {
			return err
		}
	}
	if _, err := workload.Run(ctx, config, target); err != nil {
		return err
	}
	config.Duration = s.length
	config.Seed++ // other accounts than in the warmup
	s.timeline = newTimeline(s.phase)
	pids := c.pids()
	ended := make(chan struct{})
	group, running := errgroup.WithContext(ctx)
	group.Go(func() error {
		defer close(ended)
		return s.call(running, config, target)
	})
	group.Go(func() error {
		s.machine = watchMachine(running, s.timeline.start, s.seconds(), pids)
		return nil
	})
	if s.phase == PhaseResync {
		group.Go(func() error { return s.resync(running, c, ended, r.Smoke) })
	}
	after := func(d time.Duration, do func() error) {
		group.Go(func() error {
			if err := wait.For(running, d); err != nil {
				return err
			}
			return do()
		})
	}
	if o.Snapshot && s.phase == PhaseSteady {
		after(s.length/2, func() error { return c.snapshot(running) })
	}
	if o.Trace > 0 && o.TraceAfter < s.length {
		after(o.TraceAfter, func() error { return c.trace(running, o.Trace, fmt.Sprintf("%s/round-%d-%s-", o.Out, round, s.phase)) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return c.finish(ctx, s)
}

// call makes the calls of the stretch.
func (s *stretch) call(ctx context.Context, config workload.Config, target workload.Target) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	result, err := workload.Observe(ctx, config, target, nil, func(call workload.Call) {
		switch {
		case call.Err != nil:
			fail(fmt.Errorf("a call failed: %w", call.Err))
		case call.Refused > 0:
			fail(fmt.Errorf("%d operations of a call were refused, expected none", call.Refused))
		}
		s.timeline.add(call)
	})
	s.rate = result.Throughput()
	return err
}

// resync starts each comer again as soon as it has caught up, until the load has ended. With
// atLeastOne it goes on until one has caught up. One goroutine does everything, because stopping
// and starting a server is fast compared with catching up.
func (s *stretch) resync(ctx context.Context, c contender, ended <-chan struct{}, atLeastOne bool) error {
	for i := range comers {
		if err := c.join(ctx, i); err != nil {
			return err
		}
	}
	for i := 0; ; i = (i + 1) % comers {
		select {
		case <-ended:
			if !atLeastOne || len(s.resyncs) > 0 {
				return nil
			}
		default:
		}
		if err := wait.For(ctx, resyncLook/comers); err != nil {
			return err
		}
		done, err := c.caughtUp(ctx, i)
		if done {
			s.resyncs = append(s.resyncs, time.Since(s.timeline.start))
			err = c.join(ctx, i)
		}
		if err != nil {
			return err
		}
	}
}

// seconds returns the length in whole seconds.
func (s *stretch) seconds() int { return int(s.length / time.Second) }

// all summarises all calls.
func (s *stretch) all() summary { return s.timeline.between(0, 2*Longest) }

// second summarises the calls that were due in one second.
func (s *stretch) second(i int) summary {
	from := time.Duration(i) * time.Second
	return s.timeline.between(from, from+time.Second)
}
