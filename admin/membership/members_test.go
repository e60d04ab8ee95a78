package membership

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// fakeCluster is a cluster of three, of which node-1 leads, and a member that waits at "o:4".
type fakeCluster struct {
	members []*ballastv1.Member
	leader  string
	nodes   map[string]*ballastv1.StatusResponse // by operator address
	done    []string
	fail    map[string]error // of the next step of that name
	// calls counts the calls so far; interrupt is told of each, before it is done and after it.
	calls     int
	interrupt func(call int, done bool)
}

func place(id, address string, role ballastv1.Role) *ballastv1.Member {
	name, _, _ := strings.Cut(id, "/")
	return &ballastv1.Member{
		Id: id, Name: name, Role: role, MemberAddress: "m:" + address, ClientAddress: "c:" + address, OperatorAddress: "o:" + address,
	}
}

func statusAt(m *ballastv1.Member) *ballastv1.StatusResponse {
	return &ballastv1.StatusResponse{
		Id: m.GetId(), Name: m.GetName(), ClusterId: "c", MemberAddress: m.GetMemberAddress(), ClientAddress: m.GetClientAddress(),
		OperatorAddress: m.GetOperatorAddress(), Phase: ballastv1.Phase_PHASE_SERVING, AppliedIndex: 7,
	}
}

func newCluster(waiting *ballastv1.Member) *fakeCluster {
	c := &fakeCluster{leader: "node-1", nodes: map[string]*ballastv1.StatusResponse{}, fail: map[string]error{}}
	for i := range 3 {
		m := place(fmt.Sprintf("node-%d/x", i+1), fmt.Sprint(i+1), ballastv1.Role_ROLE_VOTER)
		c.members = append(c.members, m)
		c.nodes[m.GetOperatorAddress()] = statusAt(m)
	}
	c.nodes[waiting.GetOperatorAddress()] = statusAt(waiting)
	return c
}

// call begins a call, and returns what ends it.
func (c *fakeCluster) call() (end func()) {
	c.calls++
	if c.interrupt == nil {
		return func() {}
	}
	number := c.calls
	c.interrupt(number, false)
	return func() { c.interrupt(number, true) }
}

func (c *fakeCluster) step(name string) error {
	if err := c.fail[name]; err != nil {
		delete(c.fail, name)
		return err
	}
	c.done = append(c.done, name)
	return nil
}

func (c *fakeCluster) Status(ctx context.Context, address string) (*ballastv1.StatusResponse, error) {
	defer c.call()()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	s := c.nodes[address]
	if s == nil {
		return nil, status(codes.Unavailable)
	}
	s.Members = c.members
	s.RaftState = ballastv1.RaftState_RAFT_STATE_FOLLOWER
	if s.GetName() == c.leader {
		s.RaftState = ballastv1.RaftState_RAFT_STATE_LEADER
	}
	return s, nil
}

func (c *fakeCluster) StatusOfAll(ctx context.Context) (all []client.MemberStatus) {
	for _, m := range c.members {
		s, err := c.Status(ctx, m.GetOperatorAddress())
		all = append(all, client.MemberStatus{Status: s, Err: err})
	}
	return all
}

func (c *fakeCluster) Bootstrap(context.Context, string) error { return nil }

// AddMember promotes at once, as a leader does by itself.
func (c *fakeCluster) AddMember(ctx context.Context, r *ballastv1.AddMemberRequest) (uint64, error) {
	defer c.call()()
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	name, _, _ := strings.Cut(r.GetId(), "/")
	if err := c.step("add " + r.GetId()); err != nil {
		return 0, err
	}
	for _, m := range c.members {
		if m.GetId() != r.GetId() && (m.GetName() == name || m.GetMemberAddress() == r.GetMemberAddress()) {
			return 0, status(codes.AlreadyExists)
		}
	}
	c.members = slices.DeleteFunc(c.members, func(m *ballastv1.Member) bool { return m.GetId() == r.GetId() })
	role := ballastv1.Role_ROLE_VOTER
	if r.GetStayNonVoter() {
		role = ballastv1.Role_ROLE_NON_VOTER
	}
	c.members = append(c.members, &ballastv1.Member{
		Id: r.GetId(), Name: name, Role: role, StayNonVoter: r.GetStayNonVoter(), MemberAddress: r.GetMemberAddress(),
		ClientAddress: r.GetClientAddress(), OperatorAddress: r.GetOperatorAddress(), Replaces: r.GetReplaces(),
	})
	return 7, nil
}

func (c *fakeCluster) PromoteMember(context.Context, string, bool) (uint64, error) { return 0, nil }

func (c *fakeCluster) RemoveMember(ctx context.Context, name string, _ bool) (uint64, error) {
	defer c.call()()
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	if name == c.leader {
		return 0, &client.StatusError{Code: codes.FailedPrecondition, Reason: ballastv1.Reason_REASON_MEMBER_LEADS, Message: "it leads"}
	}
	if err := c.step("remove " + name); err != nil {
		return 0, err
	}
	c.members = slices.DeleteFunc(c.members, func(m *ballastv1.Member) bool { return m.GetName() == name })
	return 8, nil
}

func (c *fakeCluster) TransferLeadership(ctx context.Context, _ string) (string, error) {
	defer c.call()()
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	c.leader = "node-3"
	return c.leader, c.step("transfer")
}

// A busy cluster may elect the member again that has just handed over.
func TestRemoveWhereLeadershipComesBack(t *testing.T) {
	c := newCluster(place("node-4/x", "4", ballastv1.Role_ROLE_VOTER))
	c.fail["remove node-1"] = &client.StatusError{
		Code: codes.FailedPrecondition, Reason: ballastv1.Reason_REASON_MEMBER_LEADS, Message: "it leads",
	}
	if err := Remove(t.Context(), c, "node-1", false, func(string) {}); err != nil {
		t.Fatal(err)
	}
	if want := []string{"transfer", "transfer", "remove node-1"}; !slices.Equal(c.done, want) {
		t.Errorf("%q, want %q", c.done, want)
	}
}
