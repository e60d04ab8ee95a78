package operator_test

import (
	"testing"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// A permanent non-voter from before a restore is remembered until its successor has its role.
func TestAStandbyIsRememberedForItsSuccessor(t *testing.T) {
	m := servertest.New(t, nil)
	cfg := m.OperatorConfig
	cfg.Logger = hclog.NewNullLogger()
	o := operator.New(cfg)
	former := fakes.RosterMember(cluster.Name(fakes.IDB) + "/" + uuid.New().String())
	former.StayNonVoter = true
	for _, step := range []struct {
		announce roster.Member
		servers  []raft.Server
		kept     bool
	}{
		{former, []raft.Server{fakes.Voter(fakes.IDA)}, true},
		{former, []raft.Server{fakes.Voter(fakes.IDA), fakes.NonVoter(fakes.IDB)}, true},
		{fakes.RosterMember(fakes.IDB), []raft.Server{fakes.Voter(fakes.IDA), fakes.NonVoter(fakes.IDB)}, false},
	} {
		m.Servers(step.servers...)
		if err := cfg.Commands.Announce(fakes.Context(t), step.announce); err != nil {
			t.Fatal(err)
		}
		operator.ForgetGone(o, fakes.Context(t))
		if _, kept := m.Fsm.Member(former.ID); kept != step.kept {
			t.Fatalf("beside %v, the roster is %v", step.servers, m.Fsm.Members())
		}
	}
}

// After a recovery from a lost majority, the roster still has the members that were given up. Only
// the leader removes them.
func TestMembersThatAreGoneAreForgotten(t *testing.T) {
	m := servertest.New(t, nil)
	cfg := m.OperatorConfig
	cfg.Logger = hclog.NewNullLogger()
	o := operator.New(cfg)
	for _, id := range []string{fakes.IDB, fakes.IDC} {
		if err := cfg.Commands.Announce(fakes.Context(t), fakes.RosterMember(id)); err != nil {
			t.Fatal(err)
		}
	}
	m.Servers(fakes.Voter(fakes.IDA), fakes.NonVoter(fakes.IDC))
	m.Raft.With(func(r *fakes.Raft) { r.Role = raft.Follower })
	operator.ForgetGone(o, fakes.Context(t))
	if n := len(m.Fsm.Members()); n != 3 {
		t.Fatalf("a follower left %d of 3 members", n)
	}
	m.Raft.With(func(r *fakes.Raft) { r.Role = raft.Leader })
	for range 2 {
		operator.ForgetGone(o, fakes.Context(t))
		if _, known := m.Fsm.Member(fakes.IDB); known || len(m.Fsm.Members()) != 2 {
			t.Errorf("the roster is %v", m.Fsm.Members())
		}
	}
}
