package node

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"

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
	recorded(t, first, second)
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
