package spare

import (
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// briefLag is how far in log time a voter may be behind and still count. During a bulk load,
// healthy followers often lack more entries than a serving member may.
const briefLag = time.Second

// Voter is what the rule knows about one voter.
type Voter struct {
	Name string
	// Problem says why writes cannot rely on the voter, in words that follow its name. It is empty
	// if the voter has reported no such problem.
	Problem string

	// unreached names the voters that it cannot connect to. Members older than 0.9.0 name none.
	unreached []string
	// observed has the problems that it finds in voters, by their names.
	observed                         map[string]string
	hasLeader, hasRoom, blocksWrites bool
}

// VoterOf reads a voter's status, which is nil if the voter has not answered.
func VoterOf(name string, s *ballastv1.StatusResponse) Voter {
	v := Voter{
		Name: name, Problem: problemOf(s), observed: map[string]string{},
		hasLeader: s.GetLeader() != "", hasRoom: s != nil && !lowDisk(s), blocksWrites: s.GetWriteProblem() != "",
	}
	for _, m := range s.GetUnwell() {
		if unwell.Cause(m.GetCause()) != unwell.Unreachable { // the complaint outlasts a restart
			v.observed[m.GetName()] = "is unwell"
		}
	}
	for _, c := range s.GetConditions() {
		switch c.GetName() {
		case conditions.NotReplicating.Name:
			v.observed[c.GetMember()] = "does not keep up with the leader's log"
		case conditions.Unreachable.Name:
			v.unreached = append(v.unreached, c.GetMember())
		}
	}
	return v
}

func lowDisk(s *ballastv1.StatusResponse) bool {
	return s.GetDisk().GetRoom() >= ballastv1.DiskRoom_DISK_ROOM_LOW
}

func problemOf(s *ballastv1.StatusResponse) string {
	switch {
	case s == nil:
		return "does not answer"
	case s.GetDisk().GetProblem() != "":
		return "cannot write to its disk"
	case lowDisk(s):
		return "is low on disk space"
	case conditions.Halted(s):
		return "has stopped writing"
	case s.GetPhase() == ballastv1.Phase_PHASE_DIVERGED, s.GetDigestVerdict() == ballastv1.DigestVerdict_DIGEST_VERDICT_OUTVOTED:
		return "has a different state than the others"
	}
	switch s.GetPhase() {
	case ballastv1.Phase_PHASE_UNSPECIFIED, ballastv1.Phase_PHASE_SERVING, ballastv1.Phase_PHASE_BACKFILLING_JOURNAL:
		return ""
	case ballastv1.Phase_PHASE_BLANK:
		return "has no data"
	case ballastv1.Phase_PHASE_STARTING, ballastv1.Phase_PHASE_REPAIRING:
		return "is starting"
	case ballastv1.Phase_PHASE_STOPPING:
		return "is shutting down"
	case ballastv1.Phase_PHASE_NO_LEADER, ballastv1.Phase_PHASE_ALONE:
		return "has no leader"
	case ballastv1.Phase_PHASE_CATCHING_UP_FROM_LOG:
		if lag := s.GetLag().GetTime().AsDuration(); lag > 0 && lag < briefLag {
			return ""
		}
	}
	return "is catching up"
}
