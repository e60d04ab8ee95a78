package health

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/unwell"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/cluster"
)

// The followers cannot depose a leader whose vote they need. They offer to take over instead, and
// the leader hands the lead to one of them.

// successor returns the voter to which this member should hand the lead, and why. Every voter that
// answers must offer to take over, and the successor must pass this member's own checks.
func (j *judge) successor() (next raft.ServerID, cause unwell.Cause) {
	// An election needs this member's disk for its vote.
	if j.reign.leader != j.self || j.own.report.GetDisk() > int64(j.grace()) {
		return "", ""
	}
	for id, r := range j.others {
		if !j.answers(r) {
			continue
		}
		if r.report.GetOffer() == "" || j.reign != (reign{raft.ServerID(r.report.GetLeader()), r.report.GetTerm()}) {
			return "", ""
		}
		if r.stalls.few() && r.peak() <= j.grace()+slowFactor*r.distance {
			next, cause = id, unwell.Cause(r.report.GetOffer())
		}
	}
	// The former leader saw no complaint about itself, so it does not know of the probation.
	loaded := j.round < j.probationEnds && j.own.cost() < loadLimit*j.period && (cause == unwell.Work || cause == unwell.Answers)
	if next == "" || loaded || cause != unwell.Unreachable && j.excuses() {
		return "", ""
	}
	return next, cause
}

// giveWay hands the lead over, and then rests. It runs beside the rounds.
func (m *Monitor) giveWay(ctx context.Context, member Member, next raft.ServerID, cause unwell.Cause) {
	defer m.givingWay.Store(false)
	m.logger.Warn("this leader is unwell, and too few voters run to depose it, so it hands over leadership",
		"to", cluster.Name(next), "cause", cause.Text())
	rest := amnesty * m.period
	if _, err := member.Transfer(ctx, cluster.Name(next)); err != nil {
		m.logger.Warn("leadership could not be handed over; this member will try again", "error", err)
		rest = patience * m.period
	}
	_ = wait.For(ctx, rest) // it fails only when the member stops
}
