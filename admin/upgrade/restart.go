package upgrade

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/spare"
)

// CheckHealth returns an error unless all members but the one called apart are healthy and ready,
// and follow one leader. It returns the leader's name.
func CheckHealth(answers []client.MemberStatus, apart string) (leader string, err error) {
	v, err := viewOf(answers)
	if err != nil {
		return "", err
	}
	var leaders []string
	for _, m := range v.members {
		if m.name == apart && len(v.members) > 1 {
			continue
		}
		if why := cmp.Or(m.healthProblem(), v.historyProblem(m)); why != "" {
			return "", fmt.Errorf("%s %s", m.name, why)
		}
		if m.status.Ready != nil && !m.status.GetReady() {
			return "", fmt.Errorf("%s is not ready: it %s", m.name, m.status.GetState())
		}
		leaders = append(leaders, m.status.GetLeader())
	}
	leaders = slices.Compact(leaders)
	if len(leaders) != 1 || leaders[0] == "" {
		return "", errors.New("the members do not agree on a leader yet")
	}
	return leaders[0], nil
}

// Voters returns the voters of the newest configuration in these answers, or none.
func Voters(answers []client.MemberStatus) spare.Voters {
	v, err := viewOf(answers)
	if err != nil {
		return nil
	}
	return v.voters
}
