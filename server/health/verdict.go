package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/unwell"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/cluster"
)

// Verdict is what a member concludes from its own checks and the others' reports. It never changes.
type Verdict struct {
	// Unwell has the voters that a majority complains about. This member may be one of them.
	Unwell map[raft.ServerID]unwell.Cause
	// CutOff means that this member gets no answer at its leader's client address.
	CutOff bool
	// NoOtherReady means that no other voter is ready for callers.
	NoOtherReady bool
	// Silent counts the other voters whose last check has failed, or is overdue.
	Silent int

	slowDisks []string
	passing   []raft.ServerID
	reign     reign
	amnesty   bool
	// banned is a leader that was just deposed, or empty.
	banned raft.ServerID
	// deposed means that a majority is willing to refuse the leader.
	deposed bool
}

// Under returns a copy for the present leader, which may have been elected since the last round.
func (v *Verdict) Under(leader raft.ServerID) Verdict {
	now := *v
	now.CutOff = v.CutOff && leader == v.reign.leader
	return now
}

// Deposes reports whether a leader must be replaced.
func (v *Verdict) Deposes(leader raft.ServerID, term uint64) bool {
	return v.reign == reign{leader, term} && v.deposed && !v.amnesty
}

// Bars reports whether a member must not be elected.
func (v *Verdict) Bars(id raft.ServerID) bool {
	isSuspect := v.Unwell[id] != "" || id == v.banned
	return isSuspect && !v.amnesty
}

// Passes reports whether another voter answers this member's checks, without a recent fault.
func (v *Verdict) Passes(id raft.ServerID) bool { return slices.Contains(v.passing, id) }

// opinion returns this member's complaints, as a part of its report. During an amnesty it names no
// term, so that no other member counts on it to depose the leader.
func (j *judge) opinion() *raftv1.CheckFitnessResponse {
	report := &raftv1.CheckFitnessResponse{
		Id: string(j.self), Leader: string(j.reign.leader), Term: j.reign.term, Complaints: map[string]string{},
	}
	if j.round < j.amnestyEnds {
		report.Term = 0
	}
	for id, r := range j.others {
		switch cause := string(cmp.Or(r.complaint, r.stutter)); {
		case cause == "":
		case id == j.reign.leader && j.needsLeader:
			report.Offer = cause
		default:
			report.Complaints[string(id)] = cause
		}
	}
	return report
}

// verdict counts the complaints of the voters that answer.
func (j *judge) verdict() *Verdict {
	v := &Verdict{Unwell: map[raft.ServerID]unwell.Cause{}, NoOtherReady: true, reign: j.reign, amnesty: j.round < j.amnestyEnds}
	v.slowDisks = j.disksAbove(stalled / slowFactor)
	// If the majority needs the deposed leader, no other voter may have a log that is long enough.
	if j.round < j.banEnds && len(j.witnesses(j.deposed.leader)) >= j.majority() {
		v.banned = j.deposed.leader
	}
	var reports []*raftv1.CheckFitnessResponse
	if j.votes {
		reports = append(reports, j.opinion())
	}
	for id, r := range j.others {
		if r.report.GetReady() || r.unknown() {
			v.NoOtherReady = false
		}
		if r.failed || r.roundTrip > j.period+slowFactor*r.distance {
			v.Silent++
		}
		if id == j.reign.leader {
			v.CutOff = r.complaint == unwell.Unreachable
		}
		if j.answers(r) {
			reports = append(reports, r.report)
		}
		if j.answers(r) && r.strikes == 0 && r.stalls.few() {
			v.passing = append(v.passing, id)
		}
	}
	v.count(reports, j.majority())
	return v
}

// count finds the members that a majority complains about.
func (v *Verdict) count(reports []*raftv1.CheckFitnessResponse, majority int) {
	against := 0
	causes := map[raft.ServerID][]unwell.Cause{}
	for _, report := range reports {
		theirs := reign{raft.ServerID(report.GetLeader()), report.GetTerm()}
		if theirs == v.reign && report.GetComplaints()[report.GetLeader()] != "" {
			against++
		}
		sameReign := theirs == v.reign || theirs == reign{leader: v.reign.leader}
		for accused, cause := range report.GetComplaints() {
			if id := raft.ServerID(accused); sameReign || id != v.reign.leader {
				causes[id] = append(causes[id], unwell.Cause(cause))
			}
		}
	}
	for id, list := range causes {
		if len(list) >= majority {
			v.Unwell[id] = slices.Min(list) // any would do, but all members should name the same
		}
	}
	v.deposed = against >= majority
}

// disksAbove returns the names of the members whose disks take longer than a limit, in order.
func (j *judge) disksAbove(limit time.Duration) (names []string) {
	if time.Duration(j.own.report.GetDisk()) > limit {
		names = append(names, cluster.Name(j.self))
	}
	for id, r := range j.others {
		if time.Duration(r.report.GetDisk()) > limit {
			names = append(names, cluster.Name(id))
		}
	}
	slices.Sort(names)
	return names
}
