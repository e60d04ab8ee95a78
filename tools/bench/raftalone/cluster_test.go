package raftalone

import (
	"slices"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"
	"go.uber.org/goleak"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/logstore"
)

// What callers are told is done has been applied, and nothing runs after Close.
func TestClusterAppliesWhatItAnswers(t *testing.T) {
	defer goleak.VerifyNone(t)
	f, err := Open(t.Context(), t.TempDir(), logstore.Bolt, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	const callers, calls, operations = 8, 5, 3
	var wg sync.WaitGroup
	for range callers {
		wg.Go(func() {
			for range calls {
				if _, err := f.Submit(t.Context(), make([]*ballastv1.Operation, operations)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	leader := f.leader()
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if want := callers * calls * operations * OperationBytes; leader.machine.(*counter).bytes != want {
		t.Errorf("the leader applied %d bytes, want %d", leader.machine.(*counter).bytes, want)
	}
}

// leader is the member that proposals go to.
func (f *Cluster) leader() *member {
	i := slices.IndexFunc(f.members, func(m *member) bool { return m.raft == f.packer.leader })
	return f.members[i]
}
