package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// LookAround asks all members for their status. A member that does not answer delays the others
// only briefly.
func LookAround(ctx context.Context, c *client.Client) []client.MemberStatus {
	ctx, cancel := context.WithTimeout(ctx, defaultTimeout)
	defer cancel()
	return c.Operator().StatusOfAll(ctx)
}

// LookForSource asks the members that ChooseSource may choose from. Unless a member is named, it
// does not wait for a silent one.
func LookForSource(ctx context.Context, c *client.Client, from string) []client.MemberStatus {
	if from != "" {
		return LookAround(ctx, c)
	}
	ctx, cancel := context.WithTimeout(ctx, defaultTimeout)
	defer cancel()
	return c.Operator().StatusOfResponsive(ctx)
}

// ChooseSource returns the member to copy from. That is the named one, or else a follower,
// preferably a non-voter that has all entries. It takes the leader only if no follower answers,
// as behind a balancer.
// ready returns why a member cannot be copied from yet. The error says what the command
// waits for.
func ChooseSource(
	answers []client.MemberStatus, from string, ready func(*ballastv1.StatusResponse) error,
) (found *ballastv1.StatusResponse, endpoint string, err error) {
	err = errors.New("no member answers. Check ballast status")
	if from != "" {
		err = fmt.Errorf("no member with the name %q answers", from)
	}
	best := 0
	follower := slices.ContainsFunc(answers, func(m client.MemberStatus) bool { return m.Status != nil && sourceRank(m.Status) > 0 })
	for _, m := range answers {
		s := m.Status
		if s == nil || from != "" && s.GetName() != from {
			continue
		}
		rank := sourceRank(s)
		if from == "" && rank == 0 && follower {
			continue
		}
		if err = ready(s); err != nil {
			continue
		}
		if found == nil || rank > best {
			found, endpoint, best = s, m.Endpoint, rank
		}
	}
	if found == nil {
		return nil, "", err
	}
	return found, endpoint, nil
}

// CheckMember returns a usage error if the members that answer know no member with this name.
// Waiting for it would make a healthy cluster look unavailable.
func CheckMember(answers []client.MemberStatus, name string) error {
	var names []string
	for _, answer := range answers {
		for _, member := range answer.Status.GetMembers() {
			names = append(names, member.GetName())
		}
	}
	if name == "" || names == nil || slices.Contains(names, name) {
		return nil
	}
	slices.Sort(names)
	return Usagef("The cluster has no member with the name %q. The members are: %s", name, strings.Join(slices.Compact(names), ", "))
}

// WholeJournal returns an error if a member lacks entries.
func WholeJournal(s *ballastv1.StatusResponse) error {
	if s.GetJournal().GetHoles() > 0 {
		return fmt.Errorf("%s is still fetching journal entries from other members; if ballast status shows 0 copies, "+
			"run ballast history fill first", s.GetName())
	}
	return nil
}

// Leads reports whether a member is the leader.
func Leads(s *ballastv1.StatusResponse) bool {
	return s.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER
}

// sourceRank says how suitable a member is as a source; 0 for a leader that has followers.
func sourceRank(s *ballastv1.StatusResponse) int {
	if Leads(s) && len(s.GetMembers()) > 1 {
		return 0
	}
	if WholeJournal(s) != nil {
		return 1
	}
	for _, m := range s.GetMembers() {
		if m.GetName() == s.GetName() && m.GetRole() == ballastv1.Role_ROLE_NON_VOTER {
			return 3
		}
	}
	return 2
}

// VersionInForce returns the cluster version by a linearizable read, which every writer and reader
// may make.
func VersionInForce(ctx context.Context, c *client.Client) (uint32, error) {
	answer, err := c.Operation(ctx, client.NewID())
	return answer.GetClusterVersion(), err
}

// EndingHeartbeat is how often a feed reports its position to a command that ends at the newest
// entry. It is short, so that the command ends soon.
const EndingHeartbeat = 200 * time.Millisecond

// AppliedNow returns a log index that covers everything acknowledged before. A member's newest
// entry may be older.
func (a *App) AppliedNow(ctx context.Context, c *client.Client) (index uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, a.Timeout)
	defer cancel()
	return c.CommittedIndex(ctx)
}
