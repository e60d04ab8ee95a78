package node

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/cluster"
)

// A leader that hangs, or whose machine has vanished, closes no connection. The client library
// waits up to 3 s for it. A door's member learns of the next leader sooner, and then closes the
// doors' connections to the former one. The library sends the same ids again, to the new leader.

// leaderPoll is how often a member looks whether the leader has changed, or a former one is back.
const leaderPoll = 50 * time.Millisecond

// watchLeaders checks each leader that is replaced, until ctx ends.
func (ds *doors) watchLeaders(ctx context.Context) {
	var checking sync.WaitGroup
	defer checking.Wait()
	var known raft.Server
	for wait.For(ctx, wait.UntilTick(leaderPoll)) == nil {
		former := known
		if address, id := ds.raft.LeaderWithID(); id != "" {
			known = raft.Server{ID: id, Address: address}
		}
		if former.ID != known.ID && former.ID != "" && former.ID != ds.id {
			checking.Go(func() { ds.avoidIfHung(ctx, former) })
		}
	}
}

// avoidIfHung keeps the doors away from a former leader while it does not answer. One that has
// handed over keeps its connections, because it still answers the requests that it has accepted.
func (ds *doors) avoidIfHung(ctx context.Context, former raft.Server) {
	ask := func() (timedOut bool, err error) {
		ctx, cancel := context.WithTimeout(ctx, ds.Config.HeartbeatTimeout/2)
		defer cancel()
		_, err = ds.transport.ConfirmTerm(ctx, former.ID, former.Address)
		return err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded), err
	}
	if timedOut, _ := ask(); !timedOut {
		return
	}
	address := cluster.KnownMember(ds.machine, former).ClientAddress
	ds.doorConns.block(address)
	defer ds.doorConns.unblock(address)
	ds.Logger.Info("the former leader does not answer: HTTP and Redis requests avoid it until it does", "member", cluster.Name(former.ID))
	for wait.For(ctx, leaderPoll) == nil {
		_, err := ask()
		_, leader := ds.raft.LeaderWithID()
		// Another member may get the address of one that was removed or has moved.
		unchanged := slices.ContainsFunc(ds.servers(), func(s raft.Server) bool { return s.ID == former.ID && s.Address == former.Address })
		if err == nil || leader == former.ID || !unchanged {
			return
		}
	}
}
