package upgrade

import (
	"testing"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestAMemberRestartsOnlyBesideAHealthyMajority(t *testing.T) {
	// Each letter is a member, and the first is to restart: a healthy Voter or Non-voter, or a
	// voter that is Down, Unready or Leaderless.
	for states, want := range map[string]string{
		"VVV": "yes", "DVV": "yes", "LVV": "yes", "NV": "yes", "V": "no", "VV": "no", "VVN": "no", "VVD": "wait", "VVU": "wait", "VVL": "wait",
	} {
		var members []*ballastv1.Member
		var answers []client.MemberStatus
		for i, state := range states {
			m := &ballastv1.Member{Id: string(rune('a' + i)), Name: string(rune('a' + i)), Role: ballastv1.Role_ROLE_VOTER}
			members = append(members, m)
			s := &ballastv1.StatusResponse{Id: m.Id, Leader: "b", Phase: ballastv1.Phase_PHASE_SERVING, Ready: new(state != 'U')}
			switch state {
			case 'N':
				m.Role = ballastv1.Role_ROLE_NON_VOTER
			case 'L':
				s.Leader = ""
			case 'D':
				continue
			}
			answers = append(answers, client.MemberStatus{Status: s})
		}
		answers[0].Status.Members = members
		_, err := CheckHealth(answers, "a")
		if majority := err == nil && Voters(answers).MayRestart("a") == nil; majority != (want == "yes") || (err != nil) != (want == "wait") {
			t.Errorf("%s: majority %v, %v; want %s", states, majority, err, want)
		}
	}
}
