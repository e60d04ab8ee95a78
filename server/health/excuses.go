package health

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/unwell"
)

// This file has the reasons why a fault does not count, because another leader would not help.
// Each excuse follows the word "because".
const (
	excuseBusy      = "it is overloaded, and the load would follow the lead"
	excuseProbation = "the last leader had the same fault, so the fault follows the lead"
	excuseHindered  = "it waits for a follower that takes no entries, as a successor would"
	excuseAmnesty   = "the last elections brought no healthy leader"
	excuseSlowVote  = "an election needs its vote, and its disk is too slow for that"
)

// These times are counted in rounds.
const (
	// loadLimit is the longest delay that load may explain.
	loadLimit = 20
	// settling is how long a leader must be fast to count as healthy.
	settling = 20
	// probationLimit is how long a steady fault is excused after it has followed the lead.
	probationLimit = 2400
	// leaderless is how long a majority may fail to elect one of its own. Then any voter may lead,
	// for the time of amnesty.
	leaderless, amnesty = 20, 240
)

// futileChanges is how many leaders in a row are deposed before the next gets an amnesty. The
// fault then comes with the lead, whatever it is.
const futileChanges = 3

// excuse returns what is left of a finding without the faults that do not count, and why they do
// not.
func (j *judge) excuse(id raft.ServerID, r *record, found finding) (left finding, why string) {
	leads, load := id == j.reign.leader, j.load(id, r)
	found.slowWork = found.slowWork && load == ""
	switch {
	case leads && j.standing.Hinders && found.cause == unwell.Work:
		why = excuseHindered
	case found.cause.MayBeLoad() && j.answers(r) && r.cost() < loadLimit*j.period:
		why = load
	}
	if why != "" {
		found.cause = ""
	}
	if why != "" && found.stutter != unwell.Reads {
		found.stutter = ""
	}
	if leads && j.probation.kind == forStalls && found.stutter != "" {
		found.stutter, why = "", excuseProbation
	}
	return found, why
}

// load returns the excuse of a voter that seems to be under load, or "".
func (j *judge) load(id raft.ServerID, r *record) string {
	switch {
	case r.report.GetBusy():
		return excuseBusy
	case id == j.reign.leader && j.probation.kind == forSlowness:
		return excuseProbation
	}
	return ""
}

// probation watches whether the fault for which a leader was replaced follows the lead. While it
// lasts, the same fault of the successor is excused. The zero value excuses nothing.
type probation struct {
	kind   probationKind
	former raft.ServerID
	// began is a round.
	began int
}

type probationKind int

const (
	forSlowness probationKind = iota + 1
	forStalls
)

// beginProbation looks at the leader that has just been replaced.
func (j *judge) beginProbation(former raft.ServerID) {
	switch r := j.others[former]; {
	case r == nil:
	case r.stutter != "":
		j.probation = probation{forStalls, former, j.round}
	case r.complaint.MayBeLoad():
		j.probation = probation{forSlowness, former, j.round}
	}
}

// probationIsOver reports whether the fault has turned out not to follow the lead.
func (j *judge) probationIsOver(leader *record) bool {
	p, age := j.probation, j.round-j.probation.began
	if p.kind == forSlowness {
		return j.fast >= settling || age >= probationLimit
	}
	if former := j.others[p.former]; age == stallWindow && former != nil && !former.stalls.few() {
		return true // it has kept stalling without the lead
	}
	return p.former == j.reign.leader || age > stallWindow && leader.stalls.few()
}

// reviewExcuses ends the probation and the amnesty when they have served their purpose. slow says
// whether the leader has failed this round's check, with or without an excuse.
func (j *judge) reviewExcuses(leader *record, slow bool) {
	j.fast++
	if slow {
		j.fast = 0
	}
	if j.fast >= settling {
		j.amnestyEnds, j.changes = 0, 0
	}
	if j.probationIsOver(leader) {
		j.probation = probation{}
	}
}

// noteVacancy begins an amnesty if the voters that are well elect no leader.
func (j *judge) noteVacancy(vacant bool) {
	j.vacant++
	if !vacant {
		j.vacant = 0
	}
	if j.vacant >= leaderless {
		j.amnestyEnds = j.round + amnesty
	}
}

// ownExcuse returns why this member keeps the lead although its followers offer to take over, or
// "". The former leader saw no complaint about itself, so only this member knows of a probation.
func (j *judge) ownExcuse(cause unwell.Cause) string {
	switch kind := j.probation.kind; {
	case j.ownDiskIsSlow() && !j.hasWitnesses(j.self):
		return excuseSlowVote
	case kind == forStalls && cause != unwell.Unreachable,
		kind == forSlowness && cause.MayBeLoad() && j.own.cost() < loadLimit*j.period:
		return excuseProbation
	}
	return ""
}

func (j *judge) ownDiskIsSlow() bool { return time.Duration(j.own.report.GetDisk()) > j.grace() }

// excused remembers why the leader's failed checks have not counted. Like a complaint, it needs
// patience to begin and to end.
type excused struct {
	rounds int
	why    string
}

func (e *excused) note(why string) {
	if why != "" {
		e.rounds = min(e.rounds+1, patience)
	} else {
		e.rounds = max(e.rounds-1, 0)
	}
	switch e.rounds {
	case patience:
		e.why = why
	case 0:
		e.why = ""
	}
}
