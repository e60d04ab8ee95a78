package fsm

import (
	"weak"

	"github.com/ballastdb/ballast/fsm/page"
)

// Free drops the state of a closed state machine, so that a goroutine or closure that outlives the
// member does not keep the state in memory. The state machine reads as empty afterwards, so no
// caller may be connected any more. collected reports whether the garbage collector has freed the
// state, which a reader that has pinned the state delays until it ends.
func (f *FSM) Free() (collected func() bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	space := weak.Make(f.state.space())
	f.state = newState()
	f.receiver = nil
	f.pinned = nil
	f.reads = nil
	f.last = nil
	select {
	case <-f.marks:
	default:
	}
	return func() bool { return space.Value() == nil }
}

// FootprintOf returns roughly how much memory a state with this many pages takes, in bytes.
func FootprintOf(pages uint64) uint64 {
	bytes := pages * page.Size
	return bytes + bytes/derivedPart
}
