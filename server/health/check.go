package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/unwell"
)

// finding is what one check has measured about a voter.
type finding struct {
	// cause is empty if the check has passed.
	cause unwell.Cause
	// slowWork means that the voter's work takes longer than its distance explains.
	slowWork bool
	// stutter is the cause if the voter's stalls amount to a fault. calm means that they are usual.
	stutter unwell.Cause
	calm    bool
}

// check compares one voter with a majority of the others. Only its last steps change anything.
func (j *judge) check(id raft.ServerID, r *record) {
	leads := id == j.reign.leader
	if r.unknown() || !j.hasWitnesses(id) && !(leads && j.votes) {
		r.acquit()
		r.stutter = ""
		return
	}
	measured := j.measure(id, r)
	left, why := j.excuse(id, r, measured)
	j.count(r, left, leads)
	if leads {
		j.excused.note(why)
		j.reviewExcuses(r, measured.cause != "" || r.stutter != "")
	}
}

// measure compares a voter's last sample and its stalls with what is usual.
func (j *judge) measure(id raft.ServerID, r *record) (found finding) {
	usualCost, usualStalls := j.usualWithout(id)
	near := j.limitsWithoutDistance(id, r)
	found.cause = near.fault(r)
	if found.cause != unwell.Disk { // a slow disk also delays the work, and load would excuse that
		// A leader's cost can have slowFactor round trips, and each of them has its jitter.
		route := r.distance + r.distance/2
		found.cause = cmp.Or(r.fault(j.grace()+slowFactor*max(usualCost, route)), found.cause)
	}
	if found.cause == unwell.Answers && !j.answers(r) {
		found.cause = unwell.Unreachable
	}
	found.slowWork = time.Duration(r.report.GetWork()) > near.delay+slowFactor*j.leastWork

	leader := j.others[j.reign.leader]
	needed := leader != nil && leader != r && leader.complaint != "" // to replace a worse leader
	found.calm = r.stalls.few() || len(r.stalls) < 2*usualStalls || needed
	// A stutter begins only with a failed check, but reads that hang fail no check.
	if fault := r.stalls.fault(); len(r.stalls) > slowFactor*usualStalls && (found.cause != "" || fault == unwell.Reads) {
		found.stutter = fault
	}
	return found
}

// count adds a finding to a voter's record.
func (j *judge) count(r *record, found finding, leads bool) {
	if r.returns(found.cause) && !leads {
		r.acquit() // its first answers after a start or a pause are often slow
	}
	if found.cause == unwell.Answers {
		r.lateEnds = j.round + patience
	}
	// A lossy link lets many answers through in time, but it delays the leader's work too.
	lossy := j.round < r.lateEnds && found.slowWork
	if found.cause != "" || !lossy {
		r.count(found.cause)
	}
	r.stutter = cmp.Or(r.stutter, found.stutter)
	if found.calm {
		r.stutter = ""
	}
}

// usualWithout returns the highest recent cost and the most stalled rounds in the best majority
// without a voter, and of this member. If no such majority answers, the voters that do count.
func (j *judge) usualWithout(suspect raft.ServerID) (cost time.Duration, stalled int) {
	var peaks []time.Duration
	var counts []int
	for _, r := range j.witnesses(suspect) {
		peaks, counts = append(peaks, r.peak()), append(counts, len(r.stalls))
	}
	n := j.majority()
	return max(ofBest(peaks, n), j.own.peak()), max(ofBest(counts, n), len(j.own.stalls))
}

// hasWitnesses reports whether a majority answers without the suspect.
func (j *judge) hasWitnesses(suspect raft.ServerID) bool {
	return len(j.witnesses(suspect)) >= j.majority()
}

// witnesses returns the voters that answer, without the suspect.
func (j *judge) witnesses(suspect raft.ServerID) (records []*record) {
	if j.votes && suspect != j.self {
		records = append(records, &j.own)
	}
	for id, r := range j.others {
		if id != suspect && j.answers(r) {
			records = append(records, r)
		}
	}
	return records
}

// ofBest sorts the values, and returns the highest of the n lowest, or 0 if there are none.
func ofBest[T int | time.Duration](values []T, n int) T {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[min(len(values), n)-1]
}
