package health

import (
	"context"
	"time"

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
		if r.stalls.few() && r.peak() <= j.grace()+slowFactor*r.distance && j.nearer(id, next) {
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

// nearer reports whether a voter is nearer than the best one so far, which may be "".
func (j *judge) nearer(id, best raft.ServerID) bool {
	return best == "" || j.others[id].distance < j.others[best].distance
}

// giveWay hands the lead over, and then rests. It runs beside the rounds.
func (m *Monitor) giveWay(ctx context.Context, member Member, next raft.ServerID, cause unwell.Cause) {
	defer m.givingWay.Store(false)
	if _, narrow := member.Link(next); narrow && (cause == unwell.Work || cause == unwell.Answers) {
		return // the link explains the delay, and the successor would need that link too
	}
	m.logger.Warn("this leader is unwell, and too few voters run to depose it, so it hands over leadership",
		"to", cluster.Name(next), "cause", cause.Text())
	m.handOver(ctx, member, next, amnesty*m.period)
}

// wholeSuccessor returns a voter that should lead because it has history which this leader lacks,
// or "". That voter must pass this member's checks.
func (j *judge) wholeSuccessor() (next raft.ServerID) {
	if j.reign.leader != j.self || len(j.standing.Holders) == 0 {
		return ""
	}
	v := j.verdict()
	for _, id := range j.standing.Holders {
		if v.Passes(id) && v.Unwell[id] == "" && j.nearer(id, next) {
			next = id
		}
	}
	return next
}

// giveWayToWhole is giveWay for a leader that lacks history. Its rest is short, because the
// successor has no such reason to hand the lead back.
func (m *Monitor) giveWayToWhole(ctx context.Context, member Member, next raft.ServerID) {
	defer m.givingWay.Store(false)
	m.logger.Info("this leader lacks a part of the history, so it hands over leadership", "to", cluster.Name(next))
	m.handOver(ctx, member, next, patience*m.period)
}

func (m *Monitor) handOver(ctx context.Context, member Member, next raft.ServerID, rest time.Duration) {
	if _, err := member.Transfer(ctx, cluster.Name(next)); err != nil {
		m.logger.Warn("leadership could not be handed over; this member will try again", "error", err)
		rest = patience * m.period
	}
	_ = wait.For(ctx, rest) // it fails only when the member stops
}
