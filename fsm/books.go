package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/panics"
)

// errAccountsClosed ends a read of accounts that were closed without a reason.
var errAccountsClosed = errors.New("the account reader was closed")

// ErrOutrun ends a read of pinned accounts when more has changed meanwhile than may be kept.
var ErrOutrun = errors.New("more changed while the accounts were read than the memory limit allows")

// ErrNoMemory ends a read of pinned accounts when the reads have collected more than fits.
var ErrNoMemory = errors.New("this member has too little memory to spare for reading all accounts")

// Accounts is a view of all accounts at one log index, while the state moves on. It costs memory
// for each part that changes before it is read. One reader may use it; Close may run at the same
// time.
type Accounts struct {
	// Index, LogTime (Unix nanoseconds) and newest entry of the state that the view shows.
	Index    uint64
	LogTime  int64
	Sequence uint64

	f      *FSM
	state  *state
	pinned *ledger.Pinned
	most   uint64 // limit of bytes kept for the view
	ended  error  // guarded by the FSM's mu
	// collected is the size of what the reader has collected, in bytes.
	collected atomic.Uint64
}

// PinAccounts returns a view of all accounts as they are, with their labels. It can be read until
// more than most bytes have changed before they were read, or all reads and the snapshot together
// exceed LimitCopies. The caller must close it. It may fail with ErrDue.
func (f *FSM) PinAccounts(most uint64) (*Accounts, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.pinAccounts(most, true)
}

// PinWith does the same as PinAccounts, with labels only on request, and lets see read the state
// that it pins. It also pins more, with ledger.State.PinFreeCredit or PinHoldings. What that
// returns is complete from the first account that Each yields.
func PinWith[T any](
	f *FSM, most uint64, labels bool, see func(s *ledger.State, index uint64), more func(*ledger.State, *ledger.Pinned, sync.Locker) T,
) (a *Accounts, pinned T, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	see(f.state.books, f.index) // first, so that a panic leaves no pin
	defer panics.KeepFatal()
	if a, err = f.pinAccounts(most, labels); err != nil {
		return nil, pinned, err
	}
	return a, more(f.state.books, a.pinned, f.mu.RLocker()), nil
}

func (f *FSM) pinAccounts(most uint64, labels bool) (*Accounts, error) {
	defer panics.KeepFatal() // every change of a page looks at the pins
	if err := f.halted(); err != nil {
		return nil, err
	}
	books := f.state.books
	if books.HasDue() {
		return nil, ErrDue
	}
	pinned := books.PinAccounts(f.mu.RLocker())
	if labels {
		books.PinLabels(pinned, f.mu.RLocker())
	}
	a := &Accounts{
		Index: f.index, LogTime: books.LogTime(), Sequence: books.Sequence(),
		f: f, state: f.state, pinned: pinned, most: most,
	}
	f.reads = append(f.reads, a)
	return a, nil
}

// Count returns the number of accounts, including system accounts.
func (a *Accounts) Count() uint64 { return a.pinned.Count() }

// Prepare makes the accounts come with what a filter needs to select them. Call it before Each.
func (a *Accounts) Prepare(f *ledger.Filter) { a.pinned.Prepare(f) }

// Each yields every account once, in order of opening. It stops at the first error: yield's, the
// reason given to Close, ErrOutrun, ErrNoMemory, ErrChanged if a snapshot replaced the state, or
// the reason why the state machine has stopped.
func (a *Accounts) Each(yield func(*ledger.Account) error) error { return a.pinned.Each(a.may, yield) }

// may returns an error if the next read could differ from what was pinned. The caller has shared
// access.
func (a *Accounts) may() error {
	switch {
	case a.ended != nil:
		return a.ended
	case a.f.halted() != nil:
		return a.f.halted()
	case a.f.state != a.state: // its pages may change without a copy being kept
		return ErrChanged
	}
	a.collected.Store(a.pinned.Collected())
	err := a.checkMemory()
	if err != nil {
		a.collected.Store(0) // so that the other reads go on
	}
	return err
}

// checkMemory returns an error if the read exceeds a limit. The caller has shared access.
func (a *Accounts) checkMemory() error {
	if a.pinned.Preserved() > a.most {
		return fmt.Errorf("%w: %d bytes", ErrOutrun, a.most)
	}
	collected := uint64(0)
	for _, read := range a.f.reads {
		collected += read.collected.Load()
	}
	limit, copies := a.f.copyLimit.Load(), a.state.space().ViewMemory()
	if limit == 0 || collected+copies <= limit {
		return nil
	}
	cause := ErrOutrun
	if collected > copies {
		cause = ErrNoMemory
	}
	return fmt.Errorf("%w: %d bytes for all reads and the snapshot together", cause, limit)
}

// endLargeReads ends the reads that exceed a limit, the newest first. A reader cannot do that
// itself while it waits for its caller. The caller holds mu.
func (f *FSM) endLargeReads() {
	for _, v := range slices.Backward(f.reads) { // end removes the read
		if err := v.checkMemory(); err != nil {
			v.end(err)
		}
	}
}

// Close frees the view's memory and ends a running read with the reason. Calling it again is
// harmless.
func (a *Accounts) Close(reason error) {
	a.f.mu.Lock()
	defer a.f.mu.Unlock()
	defer panics.KeepFatal()
	if a.ended == nil {
		a.end(cmp.Or(reason, errAccountsClosed))
	}
}

// end is Close for a caller that holds mu.
func (a *Accounts) end(reason error) {
	a.ended = reason
	a.pinned.Close(reason)
	a.f.reads = slices.DeleteFunc(a.f.reads, func(read *Accounts) bool { return read == a })
}
