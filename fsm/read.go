package fsm

import (
	"context"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/roster"
)

// Applied returns the newest log entry that reads are certain to see.
func (f *FSM) Applied() (index, term uint64) { return f.applied.get() }

// WaitApplied waits until the state shows index. Its error is ctx's, or the reason why nothing more
// is applied. Only commands and configurations reach the state machine, so an index of another kind
// of entry may never be reached.
func (f *FSM) WaitApplied(ctx context.Context, index uint64) error { return f.applied.wait(ctx, index) }

// Halted returns why nothing more is applied: ErrShuttingDown, or the error passed to Config.Fatal.
// It returns nil while the state machine works.
func (f *FSM) Halted() error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.halted()
}

// Read calls fn with the books. Nothing is applied until fn returns, so fn must be short. It must
// not keep references to the books.
func (f *FSM) Read(fn func(*ledger.State)) { f.ReadIndexed(func(s *ledger.State, _ uint64) { fn(s) }) }

// ReadIndexed does the same as Read, and also passes the log index that the books show.
func (f *FSM) ReadIndexed(fn func(s *ledger.State, index uint64)) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	fn(f.state.books, f.index)
}

// ReadWouldWait reports whether a Read that began at this moment would wait for a change.
func (f *FSM) ReadWouldWait() bool {
	if !f.mu.TryRLock() {
		return true
	}
	f.mu.RUnlock()
	return false
}

// NextDue returns the log time, in Unix nanoseconds, at which something is due without an
// operation, or false if nothing is: see ledger.State.NextDue.
func (f *FSM) NextDue() (at int64, ok bool) {
	f.Read(func(s *ledger.State) { at, ok = s.NextDue() })
	return at, ok
}

// MarkerTerm returns the highest term whose marker was applied. All entries from earlier terms are
// applied too.
func (f *FSM) MarkerTerm() uint64 {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.markerTerm()
}

// ClusterVersion returns the current cluster version. It never waits for an apply.
func (f *FSM) ClusterVersion() uint32 { return max(FirstVersion, f.version.Load()) }

// publish copies what every request reads out of the state, so that requests need no lock.
func (f *FSM) publish(s *state) {
	f.remembers.Store(s.books.RemembersSince())
	f.testTime.Store(s.testTime())
	f.version.Store(s.version())
}

// New reports whether the cluster has never been used: its roster has no members, and there are no
// entries.
func (f *FSM) New() bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.isNew()
}

// Checkpoints returns the newest checkpoints, newest first, at most 16.
func (f *FSM) Checkpoints() []Checkpoint {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.checkpoints.all()
}

// LastCheckpointCovers reports whether nothing has changed since the newest checkpoint. If
// something has, an idle leader proposes a checkpoint, so that members can be compared.
func (f *FSM) LastCheckpointCovers() bool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.checkpoints.newest().Index == f.state.space().NewestIndex()
}

// Members returns the members in the roster.
func (f *FSM) Members() []roster.Member {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.members.Members()
}

// Member returns the member with a raft server id.
func (f *FSM) Member(id string) (roster.Member, bool) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.state.members.Member(id)
}
