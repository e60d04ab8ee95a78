package leader

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/internal/spare"
	"github.com/ballastdb/ballast/internal/timetext"
)

const (
	// steadyTime is how long the preferred leader must be without a flaw before it takes over.
	steadyTime = 5 * time.Second
	// setbackTime is how long a loss of the lead is remembered, and how long the preferred leader
	// waits after a second one. Its fault may show only while it leads.
	setbackTime = 10 * time.Minute
)

// preference is the reason to hand leadership to the preferred leader.
type preference struct {
	chosen  func(term uint64) bool
	version string
	// released is a term in which the operator's choice has ended.
	released atomic.Uint64
	// renewed means that an operator has just set the preferred leader.
	renewed atomic.Bool

	// steady says which voter has been without a flaw in which term, and since when.
	steady struct {
		name  string
		term  uint64
		since time.Time
	}
	setbacks setbacks
}

// setbacks notes when the preferred leader loses the lead, or an election that it was to win. Every
// member does so, because any of them may lead next.
type setbacks struct {
	name string
	// due is the last term in which it led or was about to take over, or 0.
	due uint64
	// A setback before forgotten is a repeated one, and makes it wait until waitEnds.
	forgotten, waitEnds time.Time
}

// watch notes which member leads in a term.
func (p *preference) watch(preferred, leader string, term uint64) {
	s := &p.setbacks
	renewed := p.renewed.Swap(false)
	if s.name != preferred || renewed {
		*s = setbacks{name: preferred}
	}
	switch {
	case leader == "":
	case leader == preferred:
		s.due = term
	case s.due != 0 && term > s.due:
		s.due = 0
		if !p.chosen(term) {
			s.note()
		}
	}
}

func (s *setbacks) note() {
	from := time.Now()
	if from.Before(s.forgotten) {
		from = from.Add(setbackTime)
		s.waitEnds = from
	}
	s.forgotten = from.Add(setbackTime)
}

// wish also notes for how long the preferred leader has been ready.
func (p *preference) wish(s situation) (wish, bool) {
	if s.preferred == "" {
		return wish{}, false
	}
	w := wish{reason: s.preferred + " is the preferred leader", name: s.preferred, refused: orGraver(spare.Doubtful)}
	upgrading := slices.ContainsFunc(s.others, func(c candidate) bool { return c.Err == nil && c.Progress.Version != p.version })
	_, flawed := s.accepted(w.move)
	switch {
	case !slices.ContainsFunc(s.others, func(c candidate) bool { return c.Name == s.preferred }):
		w.waits = errors.New(s.preferred + " does not vote")
	case upgrading:
		p.released.Store(s.term) // an upgrade's transfer is meant only for the upgrade
		w.waits = errors.New("the voters do not all run the same version")
	case flawed != nil:
		w.waits = flawed
	case p.chosen(s.term) && p.released.Load() != s.term:
		w.waits = errors.New("an operator has chosen this leader: to end that, run ballast leader transfer " + s.preferred)
	case time.Now().Before(p.setbacks.waitEnds):
		w.waits = fmt.Errorf("%s has lost the lead repeatedly, and gets it back at %s: to try now, set preferred_leader again",
			s.preferred, timetext.Words(p.setbacks.waitEnds.UnixNano()))
	}
	if w.waits != nil || p.steady.name != s.preferred || p.steady.term != s.term {
		p.steady.name, p.steady.term, p.steady.since = s.preferred, s.term, time.Now()
	}
	if w.waits == nil && time.Since(p.steady.since) < steadyTime {
		w.waits = fmt.Errorf("%s must first be well for %v", s.preferred, steadyTime)
	}
	if w.waits == nil {
		p.setbacks.due = s.term
	}
	return w, true
}
