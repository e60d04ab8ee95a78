package health

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/spare"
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
	// doubtful has the voters that have recently failed this member's checks.
	doubtful []raft.ServerID
	// barred has the voters that must not be elected.
	barred  []raft.ServerID
	reign   reign
	amnesty bool
	// deposed means that a majority is willing to refuse the leader.
	deposed bool
	// offered is the cause for which this member should give way to its followers.
	offered unwell.Cause
	// excuse says why a slow leader stays.
	excuse string
}

// Under returns a copy for the present leader, which may have been elected since the last round.
func (v *Verdict) Under(leader raft.ServerID) Verdict {
	now := *v
	now.CutOff = v.CutOff && leader == v.reign.leader
	if leader != v.reign.leader {
		now.excuse = ""
	}
	return now
}

// Deposes reports whether a leader must be replaced.
func (v *Verdict) Deposes(leader raft.ServerID, term uint64) bool {
	return v.reign == reign{leader, term} && v.deposed && !v.amnesty
}

// Bars reports whether a member must not be elected.
func (v *Verdict) Bars(id raft.ServerID) bool { return slices.Contains(v.barred, id) && !v.amnesty }

// Doubts reports whether another voter has recently failed this member's checks.
func (v *Verdict) Doubts(id raft.ServerID) bool { return slices.Contains(v.doubtful, id) }

// GivesWay returns the cause for which this member should hand over in its term, or "".
func (v *Verdict) GivesWay(self raft.ServerID, term uint64) unwell.Cause {
	if v.reign != (reign{self, term}) {
		return ""
	}
	return v.offered
}

// Excuse returns why a slow leader stays, or "", in words that follow "because".
func (v *Verdict) Excuse() (leader raft.ServerID, why string) { return v.reign.leader, v.excuse }

// replaceable reports whether the other voters can elect one of themselves without this one.
func (j *judge) replaceable(suspect raft.ServerID) bool {
	var voters spare.Voters
	if j.votes {
		voters = append(voters, spare.Voter{Name: cluster.Name(j.self), Unreached: j.own.report.GetUnreached()})
	}
	for id, r := range j.others {
		v := spare.Voter{Name: cluster.Name(id), Unreached: r.report.GetUnreached()}
		if !j.answers(r) {
			v = spare.VoterOf(v.Name, nil)
		}
		voters = append(voters, v)
	}
	return voters.CanReplace(cluster.Name(suspect))
}

// doubts reports whether another voter has recently failed this member's checks. Without a majority
// to compare it with, the voter must be about as fast as this member's disk.
func (j *judge) doubts(id raft.ServerID, r *record) bool {
	if r.failed || r.strikes > 1 || !r.stalls.few() || j.round < r.doubtEnds {
		return true
	}
	if r.lateness > j.grace()+r.distance/2+j.own.peak() {
		return true // on a lossy link, a distant voter passes most checks
	}
	usual := max(r.distance, time.Duration(j.own.report.GetDisk()))
	return !j.hasWitnesses(id) && r.peak() > j.grace()+slowFactor*usual
}

// offer returns the cause for which the followers offer to take over from this member, or "". Every
// voter that answers must offer that, or complain.
func (j *judge) offer() (cause unwell.Cause) {
	if j.reign.leader != j.self {
		return ""
	}
	for _, r := range j.others {
		if !j.answers(r) {
			continue
		}
		objects := r.report.GetOffer() != "" || r.report.GetComplaints()[string(j.self)] != ""
		if !objects || j.reign != (reign{raft.ServerID(r.report.GetLeader()), r.report.GetTerm()}) {
			return ""
		}
		cause = max(cause, unwell.Cause(r.report.GetOffer())) // any would do, but it should not vary
	}
	if cause != "" && j.ownDiskIsSlow() {
		return unwell.Disk // whatever else the followers see, a successor must do without this disk
	}
	return cause
}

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
		case id == j.reign.leader && !j.replaceable(id):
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
		if j.doubts(id, r) {
			v.doubtful = append(v.doubtful, id)
		}
	}
	v.count(reports, j.majority())
	v.barred = j.barred(v)
	j.explain(v)
	return v
}

// barred returns the unwell voters and a leader that was just deposed, unless the majority needs
// them: no other voter may then have a log that is long enough.
func (j *judge) barred(v *Verdict) []raft.ServerID {
	suspects := slices.Collect(maps.Keys(v.Unwell))
	if j.round < j.banEnds {
		suspects = append(suspects, j.deposed.leader)
	}
	return slices.DeleteFunc(suspects, func(id raft.ServerID) bool { return !j.replaceable(id) })
}

// explain adds to a verdict whether this member gives way, or else why a slow leader stays.
func (j *judge) explain(v *Verdict) {
	v.excuse = j.excused.why
	if v.amnesty && v.Unwell[j.reign.leader] != "" {
		v.excuse = excuseAmnesty
	}
	if cause := j.offer(); cause != "" {
		v.excuse = j.ownExcuse(cause)
		if v.excuse == "" {
			v.offered = cause
		}
	}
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
