package spare

import (
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A voter that is less than briefLag behind in log time still counts. During a bulk load, healthy
// followers often lack more entries than a serving member may. One that serves also counts if it
// lacks less than smallLag bytes, because the first entry after a pause looks like a long lag.
const (
	briefLag = time.Second
	smallLag = 128 << 10
)

// Voter is what the rule knows about one voter.
type Voter struct {
	Name string
	// Problem says why writes cannot rely on the voter, in words that follow its name. It is empty
	// if the voter has reported no such problem. A low disk is not among them.
	Problem string
	// Unreached names the voters at whose member addresses it gets no answer.
	Unreached []string
	// Doubtful and Narrow are the flaws that only the leader's own measurements show.
	Doubtful, Narrow bool

	history copies.Holding
	// These name the voters that do not keep up with its log, that it knows to be unwell, and that
	// it knows to give no answer at their client addresses.
	lagging, unwell, unanswered                           []string
	silent, hasLeader, lowDisk, badSnapshot, blocksWrites bool
}

// The problems that pass by themselves.
const catchingUp, leaderless = "is catching up", "has no leader"

// VoterOf reads a voter's status, which is nil if the voter has not answered.
func VoterOf(name string, s *ballastv1.StatusResponse) Voter {
	v := Voter{
		Name: name, Problem: problemOf(s), history: copies.Of(s), silent: s == nil, hasLeader: s.GetLeader() != "",
		lowDisk: s.GetDisk().GetRoom() >= ballastv1.DiskRoom_DISK_ROOM_LOW, blocksWrites: s.GetWriteProblem() != "",
	}
	v.history.Current = v.history.Current || v.Problem == ""
	for _, m := range s.GetUnwell() {
		if unwell.Cause(m.GetCause()) == unwell.Unreachable { // the complaint outlasts a restart
			v.unanswered = append(v.unanswered, m.GetName())
		} else {
			v.unwell = append(v.unwell, m.GetName())
		}
	}
	for _, c := range s.GetConditions() {
		switch c.GetName() {
		case conditions.NotReplicating.Name:
			v.lagging = append(v.lagging, c.GetMember())
		case conditions.Unreachable.Name:
			v.Unreached = append(v.Unreached, c.GetMember())
		case conditions.SnapshotUnreadable.Name:
			v.badSnapshot = true
		}
	}
	return v
}

// HasHoles reports whether the voter lacks history, which perhaps no other voter has either.
func (v Voter) HasHoles() bool { return v.history.Lacks() > 0 }

func problemOf(s *ballastv1.StatusResponse) string {
	switch {
	case s == nil:
		return "does not answer"
	case conditions.IsStarting(s):
		return "is starting"
	case s.GetDisk().GetProblem() != "":
		return "cannot write to its disk"
	case conditions.Halted(s):
		return "has stopped writing"
	case s.GetPhase() == ballastv1.Phase_PHASE_DIVERGED, s.GetDigestVerdict() == ballastv1.DigestVerdict_DIGEST_VERDICT_OUTVOTED:
		return "has a different state than the others"
	case slices.ContainsFunc(conditions.Of(s), conditions.SnapshotRefused.Is):
		return "refuses the leader's snapshot"
	}
	lag := s.GetLag().GetTime().AsDuration()
	switch s.GetPhase() {
	case ballastv1.Phase_PHASE_UNSPECIFIED, ballastv1.Phase_PHASE_SERVING, ballastv1.Phase_PHASE_BACKFILLING_JOURNAL:
		if lag < briefLag || s.GetLag().GetBytes() < smallLag {
			return ""
		}
	case ballastv1.Phase_PHASE_BLANK:
		return "has no data"
	case ballastv1.Phase_PHASE_STARTING, ballastv1.Phase_PHASE_REPAIRING:
		return "is starting"
	case ballastv1.Phase_PHASE_STOPPING:
		return "is shutting down"
	case ballastv1.Phase_PHASE_NO_LEADER, ballastv1.Phase_PHASE_ALONE:
		return leaderless
	case ballastv1.Phase_PHASE_CATCHING_UP_FROM_LOG:
		if lag > 0 && lag < briefLag {
			return ""
		}
	}
	return catchingUp
}
