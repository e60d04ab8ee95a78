package ledger

import . "github.com/ballastdb/ballast/fsm/format"

// From cluster version 4 on, an entry names its caller. The name is no part of an operation's
// content, so a retry by another caller is still a retry, and the entry keeps the first name.

var (
	// systemCaller is in the entries that carry no caller's operation, such as expiries and
	// renewals. An operation of any ledger may be the occasion to write them, so they must not name
	// that operation's caller.
	systemCaller = []byte(SystemCaller)
	// unknownCaller is in the entries of operations that were proposed before the cluster version
	// was raised, and applied after it. So no entry after the first one with a caller lacks one.
	unknownCaller = []byte("unknown")
)

// callerOf returns the name for the entry of an operation, or nil if the entry gets none.
func (s *State) callerOf(op *Operation) []byte {
	switch {
	case !s.follows(entriesNameTheirCaller):
		return nil
	case op.Kind == 0 && len(op.Caller) == 0: // see unit.automatic
		return systemCaller
	case len(op.Caller) == 0:
		return unknownCaller
	}
	return op.Caller
}
