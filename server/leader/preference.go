package leader

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/internal/spare"
)

// steadyTime is how long the preferred leader must be without a flaw before it takes over.
const steadyTime = 5 * time.Second

// preference is the reason to hand leadership to the preferred leader.
type preference struct {
	chosen  func(term uint64) bool
	version string
	// released is a term in which the operator's choice has ended.
	released atomic.Uint64

	// steady says which voter has been without a flaw in which term, and since when.
	steady struct {
		name  string
		term  uint64
		since time.Time
	}
}

// wish also notes for how long the preferred leader has been ready.
func (p *preference) wish(s situation) (wish, bool) {
	if s.preferred == "" {
		return wish{}, false
	}
	w := wish{move: move{reason: s.preferred + " is the preferred leader", name: s.preferred, refused: orGraver(spare.Doubtful)}}
	upgrading := slices.ContainsFunc(s.others, func(c candidate) bool { return c.Err == nil && c.Progress.Version != p.version })
	switch {
	case !slices.ContainsFunc(s.others, func(c candidate) bool { return c.Name == s.preferred }):
		w.waits = errors.New(s.preferred + " does not vote")
	case upgrading:
		p.released.Store(s.term) // an upgrade's transfer is meant only for the upgrade
		w.waits = errors.New("the voters do not all run the same version")
	case p.chosen(s.term) && p.released.Load() != s.term:
		w.waits = errors.New("an operator has chosen this leader: to end that, run ballast leader transfer " + s.preferred)
	default:
		_, w.waits = s.accepted(w.move)
	}
	if w.waits != nil || p.steady.name != s.preferred || p.steady.term != s.term {
		p.steady.name, p.steady.term, p.steady.since = s.preferred, s.term, time.Now()
	}
	if w.waits == nil && time.Since(p.steady.since) < steadyTime {
		w.waits = fmt.Errorf("%s must first be well for %v", s.preferred, steadyTime)
	}
	return w, true
}
