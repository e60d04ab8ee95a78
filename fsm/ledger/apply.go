package ledger

import (
	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
	"github.com/ballastdb/ballast/internal/prefault"
)

// Output is the result of Apply. It may be reused: Apply overwrites everything and keeps the
// capacity.
type Output struct {
	// Results has one result for each operation, in order.
	Results []Result
	// Entries has the entries of the operations that took effect, encoded, chained and concatenated
	// (fsm/format/README.md).
	Entries []byte
	// Hashes has the chain's hash after each entry.
	Hashes [][2]uint64
}

func (o *Output) reset(n int) {
	if cap(o.Results) < n {
		o.Results = make([]Result, n)
		prefault.Ahead(o.Results)
	} else {
		o.Results = o.Results[:n]
		clear(o.Results)
	}
	o.Entries, o.Hashes = o.Entries[:0], o.Hashes[:0]
}

// Apply applies the operations of one log entry in order. index is the log entry's index. now is
// the leader's timestamp in it, in Unix nanoseconds: log time becomes max(its previous value, now).
// An operation that is linked to the next one forms an atomic group with it. Apply keeps no
// reference to ops, and changes them only if there is a test clock: see testclock.go.
//
// Before the operations, Apply does what is due: it ends grants, renews allowances, expires holds,
// and makes top-ups whose back-off is over. A call without operations does only that. An operation
// that must wait for more of that work gets CodeNotSearched, and so does the rest of its request.
func (s *State) Apply(index uint64, now int64, ops []Operation, out *Output) {
	s.begin(index, now)
	out.reset(len(ops))
	s.forget(freesPerCall, freesPerCall/4)
	s.work = 0
	if s.catchUpSome(len(ops) > 0, out) {
		s.expire(out)
		s.wakePolicies(out)
	} else {
		postpone(ops, out.Results)
		ops = nil
	}
	s.task = task{}
	s.ignoreCallersClocks(ops)
	s.expect(ops)
	for waits := false; len(ops) > 0; {
		n := 1
		for n < len(ops) && ops[n-1].Linked {
			n++
		}
		done := len(out.Results) - len(ops)
		s.task = task{first: done, current: done, end: done + n, looksAhead: true}
		states, named := s.lookAhead(done, done+n)
		s.task.looksAhead = false
		if waits = waits && ops[0].ContinuesRequest(); waits {
			postpone(ops[:n], out.Results[done:])
			ops = ops[n:]
			continue
		}
		if n == 1 && !s.noFastPath && s.applyFast(&ops[0], &states[0], &named[0], &out.Results[done], out) {
			ops = ops[1:]
			continue
		}
		waits = s.applyUnit(ops[:n], states, named, out.Results[done:done+n], out)
		s.noteStrayValues(ops[:n], out.Results[done:done+n])
		ops = ops[n:]
	}
	s.task = task{}
	s.repaySources(out)
	s.task = task{}
	if entries := len(out.Hashes); s.follows(forgettingKeepsUp) {
		s.forget(entries, entries)
	}
	s.expect(nil)
	s.unit.shrink()
	s.flush()
}

// postpone makes the leader propose operations again.
func postpone(ops []Operation, results []Result) {
	for i := range ops {
		results[i] = Result{Code: CodeNotSearched, Attempt: ops[i].Attempt}
	}
}

// applyUnit answers a single operation or an atomic group. It reports whether the unit must wait,
// because one of its accounts is still behind.
func (s *State) applyUnit(ops []Operation, states []ids.OpState, named []namedAccounts, results []Result, out *Output) (waits bool) {
	for i := range ops {
		if !ops[i].Simple() && ops[i].Facts != nil {
			s.learnZones(ops[i].Facts)
		}
	}
	defer tellUncharged(ops, results)
	defer s.tellOpenTopUps(ops, results)
	answer := s.ids.Begin(ops, states, results)
	if answer == nil {
		return false
	}
	u := s.newUnit()
	for i := 0; i < len(ops); i++ {
		s.task.current, s.task.due = s.task.first+i, 0
		opened := len(u.accounts)
		used := u.evaluate(&ops[i], &named[i], &results[i])
		if s.anyBehind(u.accounts[opened:]) {
			if s.preview != nil {
				s.preview.due = true
				return false
			}
			if s.room(workPerCall) <= 0 {
				answer.Postpone()
				return true
			}
			if !s.catchUpTouched(u, ops, named, out) {
				answer.Postpone()
				return true
			}
			u = s.newUnit()
			i = -1 // start again
			continue
		}
		if results[i].Code == CodeNotSearched {
			answer.Postpone()
			return false
		}
		answer.Review(i, used)
		if results[i].Code != CodeApplied {
			answer.Refuse(i)
			s.reportRefusal(&u.request, out)
			s.considerRefused(ops[:i+1], named, &results[i], out)
			return false
		}
	}
	if u.chargesNothing(ops) {
		results[0].Sequence = 0
		answer.Dismiss()
		return false
	}
	u.addFingerprints(ops, results, answer.Content)
	s.commit(u, out)
	answer.Accept()
	s.noteJobs(ops)
	return false
}
