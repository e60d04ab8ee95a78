package journal

import (
	"errors"
	"fmt"
)

// ErrMissing: the entry lies in a hole. The error is a *MissingError, which names the hole.
var ErrMissing = errors.New("entries of the journal are missing here")

// Hole is a missing part of the journal: entries After.Sequence+1 to Until.Sequence.
type Hole struct {
	// After is where the part before the hole ends.
	After Position
	// Until is where the part after the hole begins. Its hash proves that the hole is filled
	// correctly.
	Until Position
}

// Entries returns the number of missing entries.
func (h Hole) Entries() uint64 { return h.Until.Sequence - h.After.Sequence }

// Bytes returns the length of the missing entries.
func (h Hole) Bytes() uint64 { return h.Until.Bytes - h.After.Bytes }

// has reports whether an entry is missing.
func (h Hole) has(sequence uint64) bool {
	return h.After.Sequence < sequence && sequence <= h.Until.Sequence
}

// ends reports whether h is a whole hole, or its last part.
func (h Hole) ends(whole Hole) bool {
	return h == whole || h.Until == whole.Until && whole.has(h.After.Sequence) && h.After.Sequence < h.Until.Sequence
}

// MissingError names the hole that an entry lies in. It matches ErrMissing.
type MissingError struct{ Hole Hole }

// Error implements error.
func (e *MissingError) Error() string {
	return fmt.Sprintf("entries %d to %d of the journal are missing here", e.Hole.After.Sequence+1, e.Hole.Until.Sequence)
}

// Is makes the error match ErrMissing.
func (e *MissingError) Is(target error) bool { return target == ErrMissing }

// Holes returns the missing parts, oldest first. A tail torn by a crash counts as a hole until
// Truncate or Place has said where the owner continues.
func (j *Journal) Holes() []Hole {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.holes()
}

// holes derives the holes from where segments begin and end. It leaves out what has expired. The
// caller holds mu.
func (j *Journal) holes() []Hole {
	var list []Hole
	at := j.beginning.Position
	for _, s := range j.segments {
		if from := s.from(); from.Sequence > at.Sequence {
			list = append(list, Hole{After: at, Until: from})
		}
		at = later(at, s.until())
	}
	return list
}

// Missing receives a value when there may be a new hole. One goroutine may listen.
func (j *Journal) Missing() <-chan struct{} { return j.missing }

func (j *Journal) announce() {
	select {
	case j.missing <- struct{}{}:
	default:
	}
}
