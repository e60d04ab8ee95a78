package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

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

// checkStalls complains about a voter that stalls much more than the usual number of rounds. failed
// means that it has also failed this round's check, for which load is no excuse.
func (j *judge) checkStalls(id raft.ServerID, r *record, usual int, failed bool) {
	leader := j.others[j.reign.leader]
	needed := leader != nil && leader != r && leader.complaint != "" // to replace a worse leader
	switch rounds, fault := len(r.stalls), r.stalls.fault(); {
	case r.stalls.few(), rounds < 2*usual, needed:
		r.stutter = ""
	case fault == "", rounds <= slowFactor*usual, !failed && fault != unwell.Reads:
	case id != j.reign.leader || !j.excuses():
		r.stutter = cmp.Or(r.stutter, fault)
	}
}

// blame names the last leader that was replaced for its stalls.
type blame struct {
	leader raft.ServerID
	// since and ends are rounds.
	since, ends int
}

// excuses reports whether the leader's stalls have moved to it with the lead. Another change would
// not help then. Asking renews the excuse, so that it lasts as long as the stalls.
func (j *judge) excuses() bool {
	if j.round >= j.blamed.ends || j.reign.leader == j.blamed.leader {
		return false
	}
	j.blamed.ends = j.round + probation
	return true
}

// reviewBlame ends the excuse if the former leader has kept stalling without the lead.
func (j *judge) reviewBlame() {
	if r := j.others[j.blamed.leader]; r != nil && r.stutter != "" && j.round == j.blamed.since+stallWindow {
		j.blamed = blame{}
	}
}
