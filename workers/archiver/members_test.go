package archiver

import (
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestADeposedLeaderDoesNotSayWhereTheLogEnds(t *testing.T) {
	var three []*ballastv1.Member
	for _, name := range []string{"a", "b", "c"} {
		three = append(three, &ballastv1.Member{Name: name, Role: ballastv1.Role_ROLE_VOTER})
	}
	leader := &ballastv1.StatusResponse{Name: "a", Members: three, LastLogIndex: 5, RaftState: ballastv1.RaftState_RAFT_STATE_LEADER}
	ahead := &ballastv1.StatusResponse{Name: "b", Members: three, LastLogIndex: 9}
	behind := &ballastv1.StatusResponse{Name: "c", Members: three, LastLogIndex: 3}
	for name, test := range map[string]struct {
		answers []*ballastv1.StatusResponse
		want    uint64
	}{
		"nobody answers":      {nil, 0},
		"nobody leads":        {[]*ballastv1.StatusResponse{ahead, behind}, 0},
		"the leader is alone": {[]*ballastv1.StatusResponse{leader}, 0},
		"a follower has more": {[]*ballastv1.StatusResponse{leader, ahead}, 9},
		"most voters answer":  {[]*ballastv1.StatusResponse{leader, behind}, 5},
	} {
		if got := logEnd(test.answers); got != test.want {
			t.Errorf("%s: the log ends at %d, want %d", name, got, test.want)
		}
	}
}
