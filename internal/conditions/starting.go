package conditions

import (
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// AwaitsTrialWrite describes a member that does not know yet whether it can write to its disk.
const AwaitsTrialWrite = "it is starting, and has not finished its first trial write"

// untriedDisk is what members of 0.11.0 and older report as their disk's problem in that case.
const untriedDisk = "no trial write has finished yet"

// IsStarting reports whether a member is starting. Raft may run already.
func IsStarting(s *ballastv1.StatusResponse) bool { return slices.ContainsFunc(Of(s), Starting.Is) }

// excuseUntriedDisk corrects an older member that blames a disk which it has not tried yet.
func excuseUntriedDisk(s *ballastv1.StatusResponse, list []Condition) {
	if i := slices.IndexFunc(list, IsDiskFault); i >= 0 && s.GetDisk().GetProblem() == untriedDisk {
		list[i] = Starting.New(AwaitsTrialWrite)
	}
}
