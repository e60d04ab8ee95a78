package clusterplan

import (
	"errors"
	"testing"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestASilentMemberIsNotBlank(t *testing.T) {
	blank := client.MemberStatus{Status: &ballastv1.StatusResponse{Phase: ballastv1.Phase_PHASE_BLANK}}
	_, err := blankMembers([]client.MemberStatus{blank, blank, {Endpoint: "c", Err: errors.New("timeout")}})
	wantError(t, err, "c does not answer")
}

// A script that rebuilds one host after the other must not go on while one lacks the history.
func TestFormWaitsUntilMembersAreReady(t *testing.T) {
	s := &ballastv1.StatusResponse{
		Id: "a/1", Name: "a", Leader: "a", RaftState: ballastv1.RaftState_RAFT_STATE_LEADER, Ready: new(false), State: "copies the history",
		Members: []*ballastv1.Member{{Id: "a/1", Role: ballastv1.Role_ROLE_VOTER, ClientAddress: "a:7401"}},
	}
	answers := []client.MemberStatus{{Status: s}, {Endpoint: "replaced"}}
	_, err := leaderOfAll(answers)
	wantError(t, err, "a copies the history")
	s.Ready = new(true)
	_, err = leaderOfAll(answers)
	must(t, err)
}
