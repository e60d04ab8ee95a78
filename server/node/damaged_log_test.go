package node

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/testing/slow"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/offline"
)

// zeroInWAL overwrites a stopped member's wal with zeros, wherever it has a text.
func zeroInWAL(t *testing.T, c config.Config, text string, length int) {
	t.Helper()
	segments, err := filepath.Glob(filepath.Join(c.DataDir, "raft", "wal", "*.wal"))
	must(t, err)
	file, err := os.OpenFile(segments[len(segments)-1], os.O_RDWR, 0)
	must(t, err)
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, 1<<20))
	must(t, err)
	if !bytes.Contains(data, []byte(text)) {
		t.Fatalf("%q is not in the raft log", text)
	}
	for at := range data {
		if bytes.HasPrefix(data[at:], []byte(text)) {
			clear(data[at : at+length])
		}
	}
	_, err = file.WriteAt(data, 0)
	must(t, err)
}

// The newest configuration that can still be read lists the first member alone.
func TestFirstMemberLosesTheEntriesThatAddedAnother(t *testing.T) {
	c := initialised(t, loopback(236))
	other := at(c, 237)
	other.DataDir = filepath.Join(t.TempDir(), "data")
	_, err := offline.Init(other.DataDir, offline.NewMember{ClusterID: clusterOf(t, c), Name: "node-2"}, "wal", hclog.NewNullLogger())
	must(t, err)
	c.Name, other.Name = "node-1", "node-2"
	first, second := start(t, c), start(t, other)
	defer second.end(t)
	first.status(t)
	operator, added := ballastv1.NewOperatorServiceClient(first.conn), second.status(t)
	_, err = operator.Bootstrap(t.Context(), &ballastv1.BootstrapRequest{})
	must(t, err)
	eventually(t, "the second member is added", func() bool {
		_, err := operator.AddMember(t.Context(), &ballastv1.AddMemberRequest{
			Id: added.GetId(), ClusterId: added.GetClusterId(),
			MemberAddress: other.MemberAddress, ClientAddress: other.ClientAddress, OperatorAddress: other.OperatorAddress,
		})
		return err == nil
	})
	eventually(t, "the second member is promoted", func() bool {
		_, err := operator.PromoteMember(t.Context(), &ballastv1.PromoteMemberRequest{Name: other.Name, AtOnce: true})
		return err == nil
	})
	// A leader hands over as it stops, and its successor then writes entries that may not commit.
	eventually(t, "the second member leads", func() bool {
		_, _ = operator.TransferLeadership(t.Context(), &ballastv1.TransferLeadershipRequest{}) // the next line checks the result
		return recorded(t, first, second) == second
	})
	second.do(t, &ballastv1.Operation{
		Kind: &ballastv1.Operation_CreateLedger{CreateLedger: &ballastv1.CreateLedger{Name: "usd", Asset: "USD", Scale: 2}},
	})
	// The second member is no majority, so its snapshot can cover only what it has applied by now.
	eventually(t, "the second member has applied the whole log", func() bool {
		return second.status(t).GetAppliedIndex() >= first.status(t).GetLog().GetLastIndex()
	})
	first.end(t)
	zeroInWAL(t, c, added.GetId(), 1)
	first = start(t, c)
	defer first.end(t)
	first.awaitRaft(t)
	recorded(t, first, second)
}

// awaitStart waits for a status of a member that may still be starting, and fails if it ends.
func (r *running) awaitStart(t *testing.T, what string, is func(*ballastv1.StatusResponse) bool) {
	t.Helper()
	eventually(t, what, func() bool {
		if len(r.ended) > 0 {
			err := <-r.ended
			r.ended <- nil
			t.Fatalf("%s ended: %v", r.config.Name, err)
		}
		s, _ := ballastv1.NewOperatorServiceClient(r.conn).Status(t.Context(), &ballastv1.StatusRequest{WhileStarting: true})
		return is(s)
	})
}

func (r *running) awaitRaft(t *testing.T) {
	t.Helper()
	r.awaitStart(t, "raft runs", func(s *ballastv1.StatusResponse) bool {
		return s.GetRaftState() != ballastv1.RaftState_RAFT_STATE_UNSPECIFIED
	})
}

// Nothing in the log itself shows these losses. The member must wait for every voter all the same,
// and then come back by itself.
func TestLogIsLostWithoutATrace(t *testing.T) {
	slow.Test(t)
	for _, loss := range []struct {
		store    string
		allFiles bool
	}{{"wal", false}, {"wal", true}, {"boltdb", true}} {
		c := withPeers(t)
		var members []*running
		for i := range c {
			c[i].LogStore = loss.store
			members = append(members, start(t, c[i]))
		}
		recorded(t, members...).do(t, &ballastv1.Operation{
			Kind: &ballastv1.Operation_CreateLedger{CreateLedger: &ballastv1.CreateLedger{Name: "last-ledger", Asset: "USD", Scale: 6}},
		})
		applied := recorded(t, members...).status(t).GetAppliedIndex()
		eventually(t, "the write is applied", func() bool { return members[0].status(t).GetAppliedIndex() >= applied })
		raftDir := filepath.Join(c[0].DataDir, "raft")
		meta := filepath.Join(raftDir, "wal", "wal-meta.db")
		crashed, _ := os.ReadFile(meta) // a stop records the end of the log there, but a crash does not
		members[0].end(t)
		members[1].end(t)
		if loss.allFiles {
			must(t, errors.Join(os.RemoveAll(raftDir), os.Mkdir(raftDir, 0o700)))
		} else {
			must(t, os.WriteFile(meta, crashed, 0o600))
			zeroInWAL(t, c[0], "last-ledger", 64<<10)
		}

		if report, err := offline.LookAt(c[0].DataDir, true); err != nil || report.Log == nil {
			t.Errorf("%+v: the check finds no damage in the log: %v", loss, err)
		}
		join, err := offline.PlanJoin([]string{c[0].DataDir, c[1].DataDir}, hclog.NewNullLogger())
		must(t, err)
		if join.Doubt == "" {
			t.Errorf("%+v: a join without the third member claims to have every write", loss)
		}
		must(t, errors.Join(join.Write(filepath.Join(t.TempDir(), "joined"), join.Phrase()), join.Close()))

		members[0] = start(t, c[0])
		members[0].awaitStart(t, "it waits for the other voter", func(s *ballastv1.StatusResponse) bool {
			return slices.ContainsFunc(s.GetConditions(), func(c *ballastv1.Condition) bool { return c.GetName() == "log-incomplete" })
		})
		members[1] = start(t, c[1])
		members[0].awaitRaft(t)
		recorded(t, members...)
		if got := members[0].status(t).GetAppliedIndex(); got < applied {
			t.Errorf("%+v: it has applied index %d, but had applied %d", loss, got, applied)
		}
		for _, r := range members {
			r.end(t)
		}
	}
}
