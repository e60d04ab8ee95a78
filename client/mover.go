package client

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"github.com/ballastdb/ballast/internal/clusterpin"
	"github.com/ballastdb/ballast/internal/moneywire"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// movePause is the time between two rounds of a mover's probes.
const movePause = time.Second

// devEndpoints are those of `ballast dev`. With --nodes 1 only the first answers, which is enough.
var devEndpoints = []string{"127.0.0.1:7401", "127.0.0.1:7402", "127.0.0.1:7403"}

// mover takes a client to the cluster that has its endpoints, if its own cluster is gone. That
// happens whenever a developer restarts `ballast dev --temp`. A client never leaves a cluster of
// which any member answers.
type mover struct {
	client  *Client
	running atomic.Bool
}

// suspect warns that another cluster has answered at an address, and finds out in the background
// whether h is gone.
func (m *mover) suspect(h *home, address string) {
	c := m.client
	if h != c.home() {
		return
	}
	if _, warned := h.warnedOf.LoadOrStore(address, true); !warned {
		c.config.logger.Warn("an address belongs to another cluster, or to a member from before a restore, so calls go to the other addresses",
			"address", address, "own_cluster", h.id())
	}
	if m.running.CompareAndSwap(false, true) {
		c.links.spawn(func() {
			defer m.running.Store(false)
			m.moveIfGone(h)
		})
	}
}

// moveIfGone makes two rounds of probes. It always pauses after the first, which limits the probes
// of a client that stays.
func (m *mover) moveIfGone(h *home) {
	c := m.client
	first := m.successor(h)
	if wait.For(c.closing, movePause) != nil || first == nil {
		return
	}
	second := m.successor(h)
	if second == nil || second.ClusterID != first.ClusterID || h != c.home() {
		return
	}
	c.config.logger.Warn("the client's cluster is gone, and another cluster has its addresses, so new work goes to that cluster",
		"old_cluster", h.id(), "new_cluster", second.ClusterID)
	next := &home{}
	next.learn(*second)
	c.directory.forget()
	c.clusterVersion.Store(0)
	c.clock.ahead.Store(0)
	c.links.moveTo(next)
	c.directory.doubt() // the scout learns the new members
}

// successor probes all known addresses. It returns the cluster that more than half of the endpoints
// belong to, or nil if there is none, or if any address may be a member of h.
func (m *mover) successor(h *home) *clusterpin.Pin {
	c := m.client
	ctx, cancel := context.WithTimeout(c.closing, scoutTimeout)
	defer cancel()
	addresses := c.directory.all()
	if voters := h.voters.Load(); voters != nil {
		addresses = append(addresses, *voters...)
	}
	addresses = slices.Compact(slices.Sorted(slices.Values(addresses)))
	sightings := make(chan sighting, len(addresses))
	for _, address := range addresses {
		c.links.spawn(func() { sightings <- m.probe(ctx, address) })
	}
	var found *clusterpin.Pin
	seeds, votes := c.directory.seeds, map[string]int{}
	for range addresses {
		var seen sighting
		select {
		case seen = <-sightings:
		case <-c.closing.Done():
			return nil
		}
		switch id := seen.status.GetClusterId(); {
		case seen.isUnanswered():
		case id == "" || id == h.id():
			return nil
		case slices.Contains(seeds, seen.address):
			if votes[id]++; votes[id] > len(seeds)/2 || slices.Equal(seeds, devEndpoints) {
				found = new(pinOf(seen.status))
			}
		}
	}
	return found
}

// probe asks for a member's status on a new connection. A member that is starting answers too.
func (m *mover) probe(ctx context.Context, address string) sighting {
	l := m.client.links.openUnlisted(address)
	if l == nil {
		return sighting{address: address, err: ErrClosed}
	}
	defer l.cancel()
	ctx = metadata.AppendToOutgoingContext(ctx, moneywire.BriefHeader, "1")
	answer, err := l.operator.Status(ctx, &ballastv1.StatusRequest{WhileStarting: true})
	return sighting{address, answer, err}
}

// isUnanswered reports whether no member has answered, not even with an error.
func (seen sighting) isUnanswered() bool {
	if seen.err == nil {
		return false
	}
	f := failureOf(context.Background(), seen.address, seen.err)
	return !f.fromMember && (f.code == codes.Unavailable || f.code == codes.DeadlineExceeded)
}
