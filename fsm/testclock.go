package fsm

import (
	"errors"

	"github.com/ballastdb/ballast/fsm/proposal"
)

// ErrNotNew is the answer to a proposal that would give a test clock to a cluster in use.
var ErrNotNew = errors.New("only a new cluster can get a test clock")

// isNew reports whether the cluster has never been used: see FSM.New.
func (s *state) isNew() bool {
	return s.version() == FirstVersion && len(s.members.Members()) == 0 && s.books.Sequence() == 0
}

func (s *state) startTestClock(index uint64, p *proposal.Proposal) error {
	if !s.isNew() || p.Version < proposal.Version3 {
		return ErrNotNew
	}
	s.books.StartTestClock(index, p.Time, p.Version)
	s.setVersion(index, p.Version)
	return nil
}

// testTime returns the time of the test clock, or 0 if there is none.
func (s *state) testTime() int64 {
	if !s.books.HasTestClock() {
		return 0
	}
	return s.books.LogTime()
}

// HasTestClock reports whether the state's log time stands still until it is advanced.
func (c *Copy) HasTestClock() bool { return c.state.books.HasTestClock() }

// TestTime returns the time of the test clock in Unix nanoseconds, or 0 if the cluster has none. It
// never waits for an apply.
func (f *FSM) TestTime() int64 { return f.testTime.Load() }
