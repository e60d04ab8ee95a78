package logstore

import (
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Guard "vote-once". Without it, a term can have two leaders after members have swapped addresses.
func TestOneVoteInATerm(t *testing.T) {
	address, voter := raft.NewInmemTransport("voter")
	_, candidates := raft.NewInmemTransport("shared")
	candidates.Connect(address, voter)
	store := raft.NewInmemStore()
	log := NewAsyncLogStore(NewCache(monotonic{store}, CacheBytes), store.StoreLogs)
	defer log.Close()
	config := raft.DefaultConfig()
	config.LocalID, config.Logger = "voter", hclog.NewNullLogger()
	r, err := raft.NewRaft(config, &raft.MockFSM{}, log, log.Stable(store), raft.NewInmemSnapshotStore(), voter)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		id      string
		term    uint64
		granted bool
	}{{"a", 5, true}, {"b", 5, false}, {"b", 6, true}} {
		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(tt.id), Addr: []byte("shared")}
		var answer raft.RequestVoteResponse
		err := candidates.RequestVote("voter", address, &raft.RequestVoteRequest{RPCHeader: header, Term: tt.term}, &answer)
		if err != nil || answer.Granted != tt.granted {
			t.Errorf("%s in term %d: granted is %t, %v", tt.id, tt.term, answer.Granted, err)
		}
	}
	if err := r.Shutdown().Error(); err != nil {
		t.Error(err)
	}
}
