package pace

import "time"

const (
	sliceWork = time.Millisecond
	sliceRest = 3 * time.Millisecond
)

// Slices cuts long computing in the background into slices, with a rest after each. Go lets a
// goroutine keep its processor for 10 ms, and a write that needs it several times would wait that
// long each time. The zero value is ready, for one goroutine.
type Slices struct{ began time.Time }

// Rest sleeps if the present slice is used up. Call it at least once a millisecond, without a lock.
func (s *Slices) Rest() {
	switch {
	case s.began.IsZero():
		s.began = time.Now()
	case time.Since(s.began) >= sliceWork:
		time.Sleep(sliceRest)
		s.began = time.Now()
	}
}
