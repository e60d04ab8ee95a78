package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/unwell"
)

// A healthy leader's work can take several round trips to a distant voter, so the limit for the
// whole cost grows with the distance. This file finds the faults that such a limit would hide.

// latenessRounds is about how many round trips a route's lateness averages.
const latenessRounds = 16

// route learns how far away a member is. Being far away is no fault.
type route struct {
	// distance is the shortest round trip of the last one or two windows of routeRounds answers.
	distance time.Duration
	// shortest is that of the current window, which has so many answers.
	shortest time.Duration
	answers  int
	// lateness is a moving average of how much the round trips exceed the distance.
	lateness time.Duration
}

// note takes a round trip. That of a starved member cannot make the route longer.
func (r *route) note(roundTrip time.Duration, starved bool) {
	r.shortest = min(cmp.Or(r.shortest, roundTrip), roundTrip)
	r.distance = min(cmp.Or(r.distance, roundTrip), roundTrip)
	r.lateness += (roundTrip - r.distance - r.lateness) / latenessRounds
	if starved {
		return
	}
	r.answers++
	if r.answers == routeRounds {
		r.distance, r.shortest, r.answers = r.shortest, 0, 0
	}
}

// limits bound the parts of a cost that no distance explains.
type limits struct {
	// delay is by how much a round trip may exceed the shortest one.
	delay time.Duration
	// disk is how long a write to the disk may take.
	disk time.Duration
	// processorWait is how long the process may wait for a processor.
	processorWait time.Duration
}

// fault returns why a member is above the limits, or "".
func (l limits) fault(r *record) unwell.Cause {
	switch {
	case time.Duration(r.report.GetDisk()) > l.disk:
		return unwell.Disk
	case r.roundTrip-r.distance > l.delay:
		return unwell.Answers
	case time.Duration(r.report.GetProcessorWait()) > l.processorWait:
		return unwell.Work
	}
	return ""
}

// noteDelays records this round's costs without what distance explains. That includes the leader's
// wait for a distant voter. Otherwise a sick member would look usual beside its successor.
func (j *judge) noteDelays() {
	var farthest time.Duration
	for _, r := range j.others {
		farthest = max(farthest, r.distance)
	}
	note := func(id raft.ServerID, r *record) {
		work := time.Duration(r.report.GetWork())
		if id == j.reign.leader {
			work = max(work-slowFactor*farthest, time.Duration(r.report.GetProcessorWait()))
		}
		r.delays[j.round%patience] = r.roundTrip - r.distance + max(work, time.Duration(r.report.GetDisk()))
	}
	note(j.self, &j.own)
	for id, r := range j.others {
		note(id, r)
	}
}

// noteLeastWork learns how far the leader is from its majority, which no other member can measure.
// A new leader's first reports do not last, because they may be those of a follower.
func (j *judge) noteLeastWork() {
	leader := j.others[j.reign.leader]
	if leader == nil || leader.report == nil {
		return
	}
	if work := time.Duration(leader.report.GetWork()); work < j.leastWork || j.round < j.began+patience {
		j.leastWork = min(work, leader.distance)
	}
}

// limitsWithoutDistance compares a voter with the best majority of the others that answer.
func (j *judge) limitsWithoutDistance(id raft.ServerID, r *record) limits {
	var delays, distances []time.Duration
	for _, other := range j.witnesses(id) {
		delays, distances = append(delays, slices.Max(other.delays[:])), append(distances, other.distance)
	}
	delay := max(ofBest(delays, j.majority()), slices.Max(j.own.delays[:]))
	distance := ofBest(distances, j.majority())
	return limits{
		// If the voter is farther away than the others, their links do not show its jitter.
		delay: j.grace() + slowFactor*max(delay, r.distance-distance),
		// A successor would wait for the distant voter instead of this disk.
		disk: j.grace() + max(slowFactor*delay, distance, r.distance),
		// A starved voter may never answer at once, so its own distance can be a part of the fault.
		processorWait: j.grace() + max(slowFactor*delay, distance),
	}
}
