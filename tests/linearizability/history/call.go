// Package history records the requests of a cluster's clients and the answers. It checks them
// against a model with porcupine (model.go), and against the store's final state (truth.go).
package history

import (
	"slices"
	"sync"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Outcome is how a call ended, as its caller saw it.
type Outcome uint8

// Outcomes. Done and refused are both Answered: the results say which.
const (
	// Answered: each operation has a final result.
	Answered Outcome = iota + 1
	// NotDone: nothing of this call was proposed.
	NotDone
	// Unknown: it may have taken effect, or may yet.
	Unknown
)

// Call is one call of one client, or one late copy of a client's request that the network delivered
// again.
type Call struct {
	Client int
	// Start and End are in nanoseconds on the recorder's monotonic clock.
	Start, End int64
	Outcome    Outcome
	// Error is the call's error, or empty if it was answered.
	Error string
	// LateCopy means that the network sent the call, not a client.
	LateCopy bool
	// Operations has one operation or one atomic group. It is nil for a read.
	Operations []*ballastv1.Operation
	// Results is set if a change was answered.
	Results []*ballastv1.Result
	// Read is the answer to a linearizable read of some accounts. It is nil for a change and for a
	// read that failed.
	Read *Read
}

// Read is what a linearizable read saw.
type Read struct {
	Accounts []*ballastv1.Account
	Unknown  []string
	// Index is the log index of the state that was read.
	Index uint64
	// Ahead is how far log time was ahead of the host's clock, which faults do not affect.
	Ahead time.Duration
}

// key identifies the attempt that a change belongs to.
func (c *Call) key() attemptKey {
	return attemptKey{c.Operations[0].GetId(), max(c.Operations[0].GetAttempt(), 1)}
}

// Recorder collects calls from many goroutines.
type Recorder struct {
	start time.Time
	mu    sync.Mutex
	calls []*Call
}

// NewRecorder starts the clock.
func NewRecorder() *Recorder { return &Recorder{start: time.Now()} }

// Now returns the nanoseconds since the recorder was made, on a monotonic clock.
func (r *Recorder) Now() int64 { return int64(time.Since(r.start)) }

// Add records a finished call. Do not change the call afterwards.
func (r *Recorder) Add(c *Call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls = append(r.calls, c)
}

// Calls returns what was recorded so far.
func (r *Recorder) Calls() []*Call {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.calls)
}

// Split cuts a request into its changes: single operations and atomic groups, each with its results
// if there are any.
func Split(ops []*ballastv1.Operation, results []*ballastv1.Result) (changes []Change) {
	for first, i := 0, 0; i < len(ops); i++ {
		if ops[i].GetLinked() && i < len(ops)-1 {
			continue
		}
		c := Change{Operations: ops[first : i+1]}
		if len(results) == len(ops) {
			c.Results = results[first : i+1]
		}
		changes = append(changes, c)
		first = i + 1
	}
	return changes
}

// Change is one operation or one atomic group, with its results if they are known.
type Change struct {
	Operations []*ballastv1.Operation
	Results    []*ballastv1.Result
}
