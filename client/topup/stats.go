package topup

import (
	"sync"
	"time"
)

// Stats says what a Worker has done since New.
type Stats struct {
	// Succeeded, Declined and Unknown count the settlements that the store has recorded, by
	// outcome. A pending payment counts as unknown once for each lease.
	Succeeded uint64 `json:"succeeded"`
	Declined  uint64 `json:"declined"`
	Unknown   uint64 `json:"unknown"`
	// InFlight is the number of top-ups for which the worker waits for the processor's answer.
	InFlight int `json:"in_flight"`
	// Heard is when the store last answered a request for leases.
	Heard time.Time `json:"heard,omitzero"`
	// Settled is when the store last recorded that a card was charged or declined.
	Settled time.Time `json:"settled,omitzero"`
	// Errors counts the calls of the store and of the processor that failed. LastError is the
	// newest.
	Errors      uint64    `json:"errors"`
	LastError   string    `json:"last_error,omitempty"`
	LastErrorAt time.Time `json:"last_error_at,omitzero"`
}

type lockedStats struct {
	sync.Mutex
	Stats
}

// Stats returns what the worker has done. It is safe to call while Run runs.
func (w *Worker) Stats() (stats Stats) {
	w.record(func(s *Stats) { stats = *s })
	return stats
}

func (w *Worker) record(change func(*Stats)) {
	w.stats.Lock()
	defer w.stats.Unlock()
	change(&w.stats.Stats)
}

func (s *Stats) addError(err error) {
	s.Errors++
	s.LastError = err.Error()
	s.LastErrorAt = time.Now()
}

func (s *Stats) addSettlement(status Status) {
	switch status {
	case Succeeded:
		s.Succeeded++
		s.Settled = time.Now()
	case Declined:
		s.Declined++
		s.Settled = time.Now()
	default:
		s.Unknown++
	}
}
