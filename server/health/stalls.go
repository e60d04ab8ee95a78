package health

import (
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/unwell"
)

// This file finds the faults that come and go, and that strikes therefore miss. All numbers but
// leastStalls count rounds.
const (
	// stallWindow is for how long a stall is remembered.
	stallWindow = 240
	// leastStalled is for how long a member must have stalled, in leastStalls separate stalls. One
	// stall is enough if the member cannot read, because no strike counts that.
	leastStalled, leastStalls = 20, 4
)

// stall is a round in which a member would have made a caller wait.
type stall struct {
	round int
	cause unwell.Cause
}

// stalls has those of the window, oldest first.
type stalls []stall

// note adds a round, if it costs more than limit.
func (s *stalls) note(round int, now sample, limit time.Duration) {
	if now.report.GetCannotRead() {
		*s = append(*s, stall{round, unwell.Reads})
	} else if cause := now.fault(limit); cause != "" && !now.failed {
		*s = append(*s, stall{round, cause})
	}
	if len(*s) > 0 && round-(*s)[0].round >= stallWindow {
		*s = (*s)[1:]
	}
	// Callers must not depose a leader by bursts of work. A member reports a burst only afterwards.
	if now.report.GetBusy() {
		*s = slices.DeleteFunc(*s, func(st stall) bool {
			return round-st.round < patience && (st.cause == unwell.Work || st.cause == unwell.Answers)
		})
	}
}

// fault returns the cause if the stalls amount to a fault, and otherwise "".
func (s stalls) fault() unwell.Cause {
	var separate, reads, disk int
	for i := range s {
		if i == 0 || s[i].round > s[i-1].round+1 {
			separate++
		}
		if s[i].cause == unwell.Reads {
			reads++
		} else if s[i].cause == unwell.Disk {
			disk++
		}
	}
	switch {
	case reads >= leastStalled:
		return unwell.Reads
	case len(s) < leastStalled, separate < leastStalls:
		return ""
	case disk >= len(s)/2: // the last round of a disk's stall shows only the work that has waited
		return unwell.Disk
	}
	return s[len(s)-1].cause
}

// few reports whether a member has hardly stalled.
func (s stalls) few() bool { return len(s) < leastStalled/2 }
