package cluster

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/fsm/roster"
)

// busyCluster commits an entry each millisecond in term 5. Its follower applies each one late.
type busyCluster struct {
	Raft
	followerTerm uint64
	late         time.Duration
}

func (busyCluster) CurrentTerm() uint64 { return 5 }
func (busyCluster) CommitIndex() uint64 { return uint64(time.Now().UnixMilli()) }

func (c busyCluster) Progress(context.Context, roster.Member) (Progress, error) {
	applied := c.CommitIndex() - uint64(c.late.Milliseconds())
	return Progress{ID: "b/1", Term: c.followerTerm, LastIndex: applied, Applied: applied}, nil
}

func TestAMemberMayBeASecondBehind(t *testing.T) {
	for c, want := range map[busyCluster]bool{
		{followerTerm: 5}:                                true,
		{followerTerm: 5, late: time.Second}:             true,
		{followerTerm: 5, late: 1050 * time.Millisecond}: false,
		{followerTerm: 4}:                                false,
	} {
		synctest.Test(t, func(t *testing.T) {
			if err := CaughtUp(t.Context(), c, c, roster.Member{ID: "b/1"}); (err == nil) != want {
				t.Errorf("a member in term %d that is %v behind: %v", c.followerTerm, c.late, err)
			}
		})
	}
}
