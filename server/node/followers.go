package node

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/snapshots/marks"
	"github.com/ballastdb/ballast/transport"
)

// followerStatus returns what this member reports to its leader with every answer to an append.
func (sn *snapshotting) followerStatus() transport.FollowerStatus {
	return transport.FollowerStatus{Settled: sn.machine.Settled(), Outdated: sn.snapshotter.Outdated()}
}

// snapshotProgress returns what the leader knows about all members' snapshots of the same mark. It
// leaves out members that do not answer or whose log ends before the mark, because they will not
// have this snapshot soon.
func (sn *snapshotting) snapshotProgress(mark uint64) marks.Members {
	servers := sn.servers()
	term := sn.raft.CurrentTerm()
	now := time.Now()
	own := sn.followerStatus()
	found := marks.Members{Outdated: own.Outdated}
	voters, settled, writing := 0, 0, 0
	for _, s := range servers {
		told, follows := own, true
		if s.ID != sn.id {
			f := sn.transport.Follower(s.ID)
			told, follows = f.FollowerStatus, f.Follows(term, mark, now)
		}
		if follows {
			found.Outdated = max(found.Outdated, told.Outdated)
		}
		switch {
		case s.Suffrage != raft.Voter:
		case told.Settled >= mark:
			voters, settled = voters+1, settled+1
		case follows:
			voters, writing = voters+1, writing+1
		default:
			voters++
		}
	}
	found.Writing = writing > 0 && settled < voters/2+1
	return found
}
