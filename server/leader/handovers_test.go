package leader

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/spare"
	"github.com/ballastdb/ballast/internal/unwell"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// trio is the leader a with the followers b and c. After each handover, a leads again at once.
type trio struct {
	*Handovers
	transfers *Transfers
	raft      *fakes.Raft
	log       bytes.Buffer

	// statuses has nil for a member that does not answer.
	statuses          map[string]*ballastv1.StatusResponse
	preferred, narrow string
	doubtful          string
	unwell            unwell.Cause
	chosen            bool
	// winner is elected in place of the target, unless it is empty.
	winner string

	// asked has the targets since the last call of want. paused is for how long writes were held.
	asked  []string
	paused time.Duration
}

func newTrio() *trio {
	c := &trio{raft: fakes.NewRaft(), statuses: map[string]*ballastv1.StatusResponse{}}
	c.raft.Configuration.Servers = nil
	for _, name := range []string{"a", "b", "c"} {
		c.raft.Configuration.Servers = append(c.raft.Configuration.Servers, fakes.Voter(name+"/1"))
		c.statuses[name] = &ballastv1.StatusResponse{Phase: ballastv1.Phase_PHASE_SERVING, JournalLength: 9}
	}
	c.raft.Change = c.elect
	c.transfers = NewTransfers(TransfersConfig{
		Raft: c.raft, LocalID: "a/1", Roster: fakes.Roster{}, Peers: c, Pauser: c, Succession: c,
		Logger:   hclog.New(&hclog.LoggerOptions{Output: &c.log}),
		Settings: func() upkeep.Settings { return upkeep.Settings{PreferredLeader: upkeep.KeyOf(c.preferred)} },
		Own:      func() spare.Voter { return spare.VoterOf("", c.statuses["a"]) },
		Doubts:   func(id raft.ServerID) bool { return cluster.Name(id) == c.doubtful },
	})
	c.Handovers = NewHandovers(HandoversConfig{
		Transfers: c.transfers, GivesWay: func(uint64) unwell.Cause { return c.unwell }, Chosen: func(uint64) bool { return c.chosen },
	})
	return c
}

func (c *trio) elect(_ string, target raft.ServerID) *fakes.Future {
	c.asked = append(c.asked, cluster.Name(target))
	if c.winner != "" {
		target = raft.ServerID(c.winner + "/1")
	}
	c.raft.With(func(r *fakes.Raft) { r.Term, r.Leader = r.Term+1, fakes.Voter(string(target)) })
	if target != "a/1" {
		c.raft.With(func(r *fakes.Raft) { r.Role = raft.Follower })
	}
	return fakes.Answered(nil)
}

func (c *trio) Progress(_ context.Context, m roster.Member) (cluster.Progress, error) {
	s := c.statuses[cluster.Name(raft.ServerID(m.ID))]
	if s == nil {
		return cluster.Progress{}, errors.New("silent")
	}
	last := c.raft.LastIndex()
	return cluster.Progress{
		ID: raft.ServerID(m.ID), Term: c.raft.CurrentTerm(), LastIndex: last, Applied: last, Version: s.GetVersion(), Voter: spare.VoterOf("", s),
	}, nil
}

func (c *trio) Pause() func() {
	began := time.Now()
	return func() {
		c.paused += time.Since(began)
		c.raft.With(func(r *fakes.Raft) { r.Role, r.Leader = raft.Leader, fakes.Voter("a/1") })
	}
}

func (c *trio) Idle(context.Context) error { return nil }
func (c *trio) ByOperator(bool)            {}
func (c *trio) Appoint(raft.Server) error  { return errors.New("the disk is not slow") }

func (c *trio) Link(id raft.ServerID) (time.Duration, bool) {
	return time.Millisecond, cluster.Name(id) == c.narrow
}

// report makes a member report a condition.
func (c *trio) report(name, condition, about string) {
	c.statuses[name].Conditions = append(c.statuses[name].Conditions, &ballastv1.Condition{Name: condition, Member: about})
}

func (c *trio) lowDisk(names ...string) {
	for _, name := range names {
		c.statuses[name].Disk = &ballastv1.DiskStatus{Room: ballastv1.DiskRoom_DISK_ROOM_LOW}
	}
}

func (c *trio) lacksHistory(names ...string) {
	for _, name := range names {
		c.statuses[name].Journal = &ballastv1.JournalStatus{Missing: []*ballastv1.EntryRange{{First: 1, Last: 3}}}
	}
}

func (c *trio) cannotReach(name string, others ...string) {
	for _, other := range others {
		c.report(name, conditions.Unreachable.Name, other)
	}
}

// want runs the loop for a time, and checks the targets of its handovers and its condition.
func (c *trio) want(t *testing.T, after time.Duration, targets, note string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), after-time.Millisecond)
	defer cancel()
	c.asked = nil
	c.Run(ctx)
	if got := strings.Join(c.asked, ""); got != targets || !strings.Contains(fmt.Sprint(c.Conditions()), note) {
		t.Fatalf("handovers to %q with %q, want %q with %q", got, c.Conditions(), targets, note)
	}
}

func TestWhereEachReasonTakesTheLead(t *testing.T) {
	for name, test := range map[string]struct {
		arrange      func(c *trio)
		target, note string
	}{
		"no reason":                   {arrange: func(c *trio) { c.lowDisk("b") }},
		"low disk":                    {func(c *trio) { c.lowDisk("a", "b") }, "c", ""},
		"low disk, poor voter":        {func(c *trio) { c.lowDisk("a", "b"); c.lacksHistory("c") }, "c", ""},
		"all disks low":               {func(c *trio) { c.lowDisk("a", "b", "c") }, "", "b is low on disk space, and c is low"},
		"low disk, isolated voter":    {func(c *trio) { c.lowDisk("a", "b"); c.cannotReach("c", "a", "b") }, "", "c cannot reach"},
		"missing history":             {func(c *trio) { c.lacksHistory("a", "b") }, "c", ""},
		"the holder's disk is low":    {func(c *trio) { c.lacksHistory("a", "b"); c.lowDisk("c") }, "", "lacks a part of the history"},
		"the holder is slow":          {func(c *trio) { c.lacksHistory("a", "b"); c.doubtful = "c" }, "", "c has recently been slow"},
		"all lack that history":       {arrange: func(c *trio) { c.lacksHistory("a", "b", "c") }},
		"unwell":                      {func(c *trio) { c.unwell, c.statuses["b"] = unwell.Work, nil }, "c", ""},
		"unwell, followers cut apart": {func(c *trio) { c.unwell = unwell.Work; c.cannotReach("b", "c"); c.cannotReach("c", "b") }, "b", ""},
		"slow disk, one way closed":   {func(c *trio) { c.unwell = unwell.Disk; c.cannotReach("b", "c") }, "c", ""},
		"slow disk, both ways closed": {func(c *trio) {
			c.unwell = unwell.Disk
			c.cannotReach("b", "c")
			c.cannotReach("c", "b")
		}, "", "b cannot reach the member address of c"},
		"lossy, one way closed": {func(c *trio) { c.unwell, c.doubtful = unwell.Answers, "c"; c.cannotReach("b", "c") }, "c", ""},
		"unwell, the only other slow": {func(c *trio) {
			c.unwell, c.statuses["b"], c.doubtful = unwell.Work, nil, "c"
		}, "", "c has recently been slow"},
		"unwell, the other behind": {func(c *trio) {
			c.unwell, c.statuses["b"], c.statuses["c"].Phase = unwell.Reads, nil, ballastv1.Phase_PHASE_CATCHING_UP_FROM_PAGES
		}, "", "c is catching up"},
		"slow beside a narrow link":   {func(c *trio) { c.unwell, c.statuses["b"], c.narrow = unwell.Work, nil, "c" }, "", "c has a narrow link"},
		"silent beside a narrow link": {func(c *trio) { c.unwell, c.statuses["b"], c.narrow = unwell.Unreachable, nil, "c" }, "c", ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newTrio()
				test.arrange(c)
				c.want(t, 2*time.Second, test.target, test.note)
				if moves := strings.Count(c.log.String(), "leadership is handed over, because it "); moves != len(test.target) {
					t.Errorf("the log is %q", c.log.String())
				}
			})
		})
	}
}

func TestThePreferredLeaderWaitsUntilItCanLead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio()
		c.preferred, c.chosen = "c", true
		c.want(t, time.Minute, "", "an operator has chosen")
		c.statuses["b"].Version = "older"
		c.want(t, time.Minute, "", "the same version")
		c.statuses["b"].Version = ""
		c.cannotReach("c", "a", "b")
		c.want(t, time.Minute, "", "c cannot reach the member address of a or b")
		if n := strings.Count(c.log.String(), "cannot reach"); n != 1 {
			t.Errorf("the obstacle was logged %d times", n)
		}
		c.statuses["c"].Conditions, c.doubtful = nil, "c"
		c.want(t, time.Minute, "", "c has recently been slow")
		c.doubtful = ""
		c.want(t, 4*time.Second, "", "must first be well")
		c.want(t, 3*time.Second, "c", "")
	})
}

func TestAPreferredLeaderThatKeepsGivingWayIsTriedSeldomAndDelaysNoLowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio()
		c.preferred = "c"
		c.want(t, time.Minute, "cc", "has lost the lead repeatedly")
		c.want(t, time.Hour, "cccccc", "has lost the lead repeatedly")
		c.lowDisk("a", "c")
		c.want(t, 2*time.Second, "b", "")
	})
}

func TestAFlawOfThePreferredLeaderIsNamedBeforeItsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio()
		c.preferred = "c"
		c.want(t, time.Minute, "cc", "gets it back at 2000-01-01 00:10:")
		c.cannotReach("c", "b")
		c.want(t, 2*time.Second, "", "c cannot reach the member address of b")
	})
}

// This member has seen both losses as a follower, and has made no handover itself.
func TestAPreferredLeaderThatHasLostTheLeadTwiceWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio()
		c.preferred = "c"
		for _, leader := range []string{"c", "b", "c"} {
			c.raft.With(func(r *fakes.Raft) { r.Role, r.Term, r.Leader = raft.Follower, r.Term+1, fakes.Voter(leader+"/1") })
			c.want(t, 2*time.Second, "", "")
		}
		c.raft.With(func(r *fakes.Raft) { r.Role, r.Term, r.Leader = raft.Leader, r.Term+1, fakes.Voter("a/1") })
		c.want(t, 9*time.Minute, "", "has lost the lead repeatedly")
		c.Release()
		c.want(t, 7*time.Second, "c", "")
	})
}

func TestAReasonRestsAfterATry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio()
		c.lowDisk("a")
		c.want(t, time.Minute, "bbbbb", "the next try")
	})
}

func TestATransferSucceedsOnlyIfItsTargetLeads(t *testing.T) {
	for _, winner := range []string{"a", "b"} {
		synctest.Test(t, func(t *testing.T) {
			c := newTrio()
			c.winner = winner
			_, err := c.transfers.ForOperator(t.Context(), "c", false)
			if err == nil || !strings.Contains(err.Error(), "c did not win the election, and "+winner+" leads") || c.paused > 0 {
				t.Errorf("%s won, writes were paused for %v, and the answer is %v", winner, c.paused, err)
			}
		})
	}
}

// A removal or an upgrade needs only that another member leads.
func TestATransferWithoutANameReturnsWhoLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio()
		c.winner = "c"
		if name, err := c.transfers.ForOperator(t.Context(), "", false); name != "c" || err != nil || c.asked[0] != "b" {
			t.Errorf("after a handover to %q, the answer is %q, %v", c.asked, name, err)
		}
		c.winner = "a"
		if name, err := c.transfers.ForOperator(t.Context(), "", false); err == nil {
			t.Errorf("the old leader has won, and the answer is %q", name)
		}
	})
}

func TestOnlyANamedTargetMustNotBePoor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTrio()
		c.cannotReach("b", "a", "c")
		c.lowDisk("c")
		for _, test := range []struct {
			name  string
			force bool
			want  string
		}{
			{"b", true, "b cannot be elected, because b cannot reach"},
			{"c", false, "c would lead badly, because c is low on disk space"},
			{"c", true, "c<nil>"},
			{"", false, "c<nil>"},
		} {
			name, err := c.transfers.ForOperator(t.Context(), test.name, test.force)
			if got := fmt.Sprintf("%s%v", name, err); !strings.Contains(got, test.want) {
				t.Errorf("%+v: %s", test, got)
			}
		}
		var chosen bool
		if err := c.transfers.BeforeStop(t.Context(), func() { chosen = true }); err != nil || !chosen || fmt.Sprint(c.asked) != "[c c c]" {
			t.Errorf("before a stop: %v, with handovers to %q", err, c.asked)
		}
	})
}
