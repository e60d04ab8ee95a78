package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/config"
)

// A candidate is refused while its timeout is extended. It must ask again soon after its disk has
// recovered.
//
// Guard "election-timer".
func TestARunningElectionTimerIsShortened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const configured = 500 * time.Millisecond
		_, own := raft.NewInmemTransport("a")
		_, voter := raft.NewInmemTransport("b")
		own.Connect("b", voter)
		refuse := func() {
			request := <-voter.Consumer()
			request.Respond(&raft.RequestPreVoteResponse{}, nil)
			synctest.Wait()
		}
		store := raft.NewInmemStore()
		rc := raftConfig(config.Config{HeartbeatTimeout: configured, ElectionTimeout: configured}, "a", hclog.NewNullLogger())
		r, err := raft.NewRaft(rc, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), own)
		must(t, err)
		defer func() { must(t, r.Shutdown().Error()) }()
		before := r.ReloadableConfig()
		must(t, setElectionTimeout(r, 12*time.Second, configured))
		must(t, r.BootstrapCluster(pair).Error())
		refuse()

		recovered := time.Now()
		must(t, setElectionTimeout(r, configured, configured))
		refuse()
		if took := time.Since(recovered); took > 2*configured {
			t.Errorf("the candidate asked again after %v", took)
		}
		if now := r.ReloadableConfig(); now != before {
			t.Errorf("raft is left with %+v, want %+v", now, before)
		}
	})
}
