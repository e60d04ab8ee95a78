package compare

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/procstat"
)

// Options configure a run. A value of 0 means the case's own.
type Options struct {
	// Dir is an empty directory on the disk to measure.
	Dir      string
	LogStore string
	// Accounts, Warmup, Duration and Rounds replace the values of all cases.
	Accounts         int
	Warmup, Duration time.Duration
	Rounds           int
	// Profiles is a directory for CPU profiles of the last round, of each case's first target and
	// of the load generator. If it is empty, there are none. Taking them slightly affects the
	// measurements.
	Profiles string
	// Without names systems to leave out, as if they were not installed.
	Without []string
	Tell    func(line string)
}

// defaultRounds is the number of rounds of a case without its own.
const defaultRounds = 2

// bench is one running comparison.
type bench struct {
	options Options
	report  *Report
	running []*contender
	// failures say why some figures do not count. They make the run fail.
	failures []error
}

// contender is a started system.
type contender struct {
	System
	targets []Target // none: its figures do not count
	// perAccount is the memory of its largest member after it was filled, in bytes per account; 0
	// if unknown.
	perAccount float64
}

// Run starts the systems that the cases need, measures, and ends them. It always returns a report.
// The error says what failed, and what must not be compared.
func Run(ctx context.Context, cases []Case, systems []System, o Options) (report *Report, err error) {
	b := &bench{options: o, report: newReport(o)}
	defer func() { err = errors.Join(err, b.stop()) }()
	for i := range cases {
		cases[i] = cases[i].scale(o.Accounts, o.Warmup, o.Duration, o.Rounds)
		if cases[i].Rounds == 0 {
			cases[i].Rounds = defaultRounds
		}
		if err := cases[i].Workload.Validate(); err != nil {
			return b.report, err
		}
	}
	for _, system := range systems {
		if err := b.start(ctx, system, cases); err != nil {
			return b.report, err
		}
	}
	b.report.skipUnknown(cases, b.running)
	for _, c := range cases {
		began := time.Now()
		if err := b.measure(ctx, c); err != nil {
			return b.report, err
		}
		b.tell("%s: %v", c.Name(), time.Since(began).Round(time.Second))
	}
	return b.report, errors.Join(b.failures...)
}

func (b *bench) tell(format string, args ...any) { b.options.Tell(fmt.Sprintf(format, args...)) }

// start starts and fills a system that a case needs. If it is not installed, it is skipped. If it
// cannot keep its promise, it takes no part, and the run fails at the end.
func (b *bench) start(ctx context.Context, system System, cases []Case) error {
	accounts := 0
	for _, c := range cases {
		if slices.ContainsFunc(system.Targets(), func(t Target) bool { return slices.Contains(c.Targets, t.Name) }) {
			accounts = max(accounts, c.Workload.Accounts)
		}
	}
	switch {
	case accounts == 0:
		return nil // no case needs it
	case slices.Contains(b.options.Without, system.Name()):
		b.report.skip(system.Name(), "left out by --without")
		return nil
	}
	dir := filepath.Join(b.options.Dir, system.Name())
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	b.tell("starting %s", system.Name())
	began := time.Now()
	err := system.Start(ctx, Env{Dir: dir, LogStore: b.options.LogStore, Tell: b.options.Tell})
	switch {
	case errors.Is(err, ErrMissing):
		b.report.skip(system.Name(), err.Error())
		b.tell("skipped: %v", err)
		return nil
	case err != nil && ctx.Err() != nil:
		return err
	}
	r := &contender{System: system}
	b.running = append(b.running, r)
	if err == nil {
		b.report.Settings = append(b.report.Settings, SystemSettings{system.Name(), system.Settings()})
		r.targets = system.Targets()
		if err = errors.Join(system.Prepare(ctx, accounts), ctx.Err()); err == nil {
			r.perAccount = float64(procstat.Resident(system.PIDs())) / float64(accounts)
		}
	}
	if err != nil {
		b.fail(r, err)
		return ctx.Err()
	}
	b.tell("%s is ready with %d accounts after %v", system.Name(), accounts, time.Since(began).Round(time.Second/10))
	return nil
}

// fail removes a system from the run and its figures from the report.
func (b *bench) fail(r *contender, err error) {
	b.failures = append(b.failures, fmt.Errorf("%s does not count: %w", r.Name(), err))
	b.tell("%s FAILED and does not count: %v", r.Name(), err)
	b.report.fail(r.Name(), err, r.targets)
	r.targets = nil
}

// measure lets the targets of a case take turns. Every round starts with the next target, so that
// none always runs after the same other one.
func (b *bench) measure(ctx context.Context, c Case) error {
	outcome := b.report.begin(c)
	for round := range c.Rounds {
		for i := range c.Targets {
			name := c.Targets[(i+round)%len(c.Targets)]
			r, target := b.find(name)
			if r == nil || slices.Contains(outcome.dropped, name) {
				continue
			}
			config := c.Workload
			config.Seed = uint64(round + 1)
			profiles := ""
			if i := slices.Index(c.Targets, name); i == 0 && round == c.Rounds-1 {
				profiles = b.options.Profiles
			}
			t, err := b.turn(ctx, config, r, target, profiles)
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			var calls *failedCalls
			switch {
			case errors.As(err, &calls):
				b.drop(outcome, name, err)
				continue
			case err != nil:
				b.fail(r, fmt.Errorf("%s, %s: %w", c.Name(), name, err))
				continue
			}
			outcome.add(name, r, t)
			f := t.figures()
			b.tell("round %d of %d: %s, %s: %.0f ops/s, p50 %.2f ms, CPU %.1f + %.1f us/op, %.0f B/op written", round+1, c.Rounds, c.Name(), name,
				f[Throughput], f[P50], f[ServerCPU], f[ClientCPU], f[Written])
		}
	}
	return nil
}

// turn measures once, and verifies the promise before and after.
func (b *bench) turn(ctx context.Context, config workload.Config, r *contender, target Target, profiles string) (*turn, error) {
	if err := errors.Join(settle(ctx, b.options.Dir, b.running), r.Verify(ctx)); err != nil {
		return nil, fmt.Errorf("before it was measured: %w", err)
	}
	if beside := len(r.PIDs()); beside > 0 {
		// Raft alone runs in this process, and may use the whole machine.
		defer childproc.TakeShare(beside + 1)()
	}
	profiled := make(chan error, 1)
	go func() {
		if profiles == "" {
			profiled <- nil
			return
		}
		profiled <- profile(ctx, profiles, config.Name+"-"+target.Name, r.System, config.Warmup+config.Duration/4, config.Duration/2)
	}()
	t, err := takeTurn(ctx, config, r.System, target, b.options.Dir)
	err = errors.Join(err, <-profiled)
	if err != nil {
		return nil, err
	}
	if err := r.Verify(ctx); err != nil {
		return nil, fmt.Errorf("after it was measured: %w", err)
	}
	if t.result.Failed > 0 {
		return nil, &failedCalls{fmt.Errorf("%d calls failed, the last one with: %w", t.result.Failed, t.result.LastFailure)}
	}
	return t, nil
}

// failedCalls make a target's figures in one case worthless, because some acknowledged changes may
// be on too few members.
type failedCalls struct{ error }

func (e *failedCalls) Unwrap() error { return e.error }

// drop removes a target from a case and its figures from the report.
func (b *bench) drop(o *outcome, name string, err error) {
	b.failures = append(b.failures, fmt.Errorf("%s, %s does not count: %w", o.c.Name(), name, err))
	b.tell("%s, %s FAILED and does not count: %v", o.c.Name(), name, err)
	b.report.Failed = append(b.report.Failed, fmt.Sprintf("%s, %s: %v", o.c.Name(), name, err))
	o.drop(name)
}

func (b *bench) find(name string) (*contender, Target) {
	for _, r := range b.running {
		for _, t := range r.targets {
			if t.Name == name {
				return r, t
			}
		}
	}
	return nil, Target{}
}

// stop ends the started systems, the last one first.
func (b *bench) stop() error {
	var errs []error
	for _, r := range slices.Backward(b.running) {
		if err := r.Stop(); err != nil {
			errs = append(errs, fmt.Errorf("stop %s: %w", r.Name(), err))
		}
	}
	return errors.Join(errs...)
}
