package compare

import (
	"context"
	"errors"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
)

// ErrMissing means that a system cannot be started because it is not installed. The text says what
// is missing.
var ErrMissing = errors.New("not installed")

// Env is the environment of a system.
type Env struct {
	// Dir is the system's own directory. It exists, and is removed after the run.
	Dir string
	// LogStore is the kind of raft log, if the system has a choice.
	LogStore string
	// Tell reports progress to the user.
	Tell func(line string)
}

// System is a store that keeps balances. Only the run starts and ends it.
type System interface {
	// Name returns its name, such as "redis".
	Name() string
	// Start starts it empty, and waits until it serves as promised. If it fails, it leaves nothing
	// running. If the system is not installed, the error wraps ErrMissing.
	Start(ctx context.Context, env Env) error
	// Settings returns the version and the settings that matter for speed and for the promise, one
	// per line.
	Settings() []string
	// Prepare makes the accounts of workloads, with a floor that they cannot reach.
	Prepare(ctx context.Context, accounts int) error
	// Verify returns an error if the promise does not hold at present: every write is on the disks
	// of a majority of three.
	Verify(ctx context.Context) error
	// PIDs returns its root processes. Their children count, too. There are none if it runs in this
	// process.
	PIDs() []int
	// Targets returns the ways to call it. Before Start, only their names matter.
	Targets() []Target
	// Stop ends its processes and waits for them.
	Stop() error
}

// Target is one way to call a system.
type Target struct {
	// Name is unique in a run, such as "redis-script".
	Name string
	// Promise describes in a few words what a call guarantees.
	Promise string
	workload.Target
	// Load makes the calls of a workload with another program, in place of Target. It may be nil.
	Load func(context.Context, workload.Config) (workload.Result, error)
}

// run makes the calls of a workload.
func (t Target) run(ctx context.Context, config workload.Config) (workload.Result, error) {
	if t.Load != nil {
		return t.Load(ctx, config)
	}
	return workload.Run(ctx, config, t.Target)
}

// Observer is a System that reports more about itself.
type Observer interface {
	// Observe reads the present values. It is called at the start and the end of a measurement, and
	// from time to time in between.
	Observe(ctx context.Context) (Observation, error)
	// LongestPause returns the longest pause for garbage collection in any of its processes since
	// then.
	LongestPause(ctx context.Context, since time.Time) (time.Duration, error)
}

// Observation has the values that an Observer reads.
type Observation struct {
	// Counters only grow. The difference counts.
	Counters map[string]float64
	// Levels go up and down. The maximum counts.
	Levels map[string]float64
}
