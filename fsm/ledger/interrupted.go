package ledger

import "fmt"

// task is what Apply is working on. It decides nothing: it only names the cause of a panic.
type task struct {
	// The unit is the call's operations from first to end-1. current is the one that was evaluated
	// last.
	first, current, end int
	// looksAhead means that later operations are being read too.
	looksAhead bool
	// due is the slot + 1 of the account for which something has fallen due, or 0.
	due uint32
}

// Interrupted names what Apply was working on when it panicked, or else returns otherwise. The text
// has no value of a label.
func (s *State) Interrupted(otherwise string) (text string) {
	text = otherwise
	defer func() { _ = recover() }() // the state is half changed, so even this may fail
	t := s.task
	if t.due != 0 {
		return fmt.Sprintf("the account %q was due", s.idAt(t.due-1))
	}
	if t.end == 0 {
		return text
	}
	op := &s.ahead.call[t.current]
	text = fmt.Sprintf("the operation %q, of the kind %s, from the caller %q", op.Text(), op.Kind.Name(), op.Caller)
	if t.looksAhead {
		return text + ", or a later operation in that entry"
	}
	if t.end-t.first > 1 {
		text += fmt.Sprintf(", in the group that begins with %q", s.ahead.call[t.first].Text())
	}
	return text
}
