package commit

import (
	"slices"
	"sync"
	"time"
)

// stamps gives proposals their times, and remembers those that have no answer yet.
type stamps struct {
	now func() time.Time

	mu   sync.Mutex
	open []int64 // Unix nanoseconds; at most one for each proposal in flight
}

// take returns the time for a proposal. Call release when the proposal is applied or has failed.
func (s *stamps) take() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	stamp := s.now().UnixNano()
	s.open = append(s.open, stamp)
	return stamp
}

func (s *stamps) release(stamp int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.open, stamp)
	s.open = slices.Delete(s.open, i, i+1)
}

// ReadTime returns the latest time, in Unix nanoseconds, at which a read may show the state. That
// is the present, unless a proposal with an earlier stamp is in flight. Such a proposal is decided
// by its own time, so a read must not show that a cap has reset since.
func (c *Coalescer) ReadTime() int64 {
	s := &c.stamps
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.open) > 0 {
		return slices.Min(s.open)
	}
	return s.now().UnixNano()
}
