package census

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/datadir"
)

// KnownPeers returns the other members as last recorded or, if none are recorded, those in the
// latest snapshot's configuration.
func KnownPeers(dir *datadir.Dir, self raft.ServerID, configuration raft.Configuration, logger hclog.Logger) (peers []raft.Server) {
	noted, err := dir.Peers()
	if err != nil {
		logger.Warn("the stored addresses of the other members cannot be read", "error", err)
	}
	known := map[raft.ServerID]bool{self: true}
	add := func(id raft.ServerID, address raft.ServerAddress) {
		if !known[id] {
			known[id] = true
			peers = append(peers, raft.Server{ID: id, Address: address})
		}
	}
	for _, p := range noted {
		add(raft.ServerID(p.ID), raft.ServerAddress(p.Address))
	}
	if len(noted) == 0 {
		for _, s := range configuration.Servers {
			add(s.ID, s.Address)
		}
	}
	return peers
}

// notePeriod is how often the recorded members are compared with the current ones.
const notePeriod = time.Second

// NotePeers keeps a record of the other members' addresses, for a start that finds everything else
// damaged.
func (ct *Taker) NotePeers(ctx context.Context) {
	noted, err := ct.cfg.Dir.Peers()
	if err != nil {
		noted = nil // damaged: write it again
	}
	ticker := time.NewTicker(notePeriod)
	defer ticker.Stop()
	for ended := false; ; {
		future := ct.raft.GetConfiguration()
		if err := future.Error(); err == nil {
			noted = ct.notePeersOf(future.Configuration(), noted)
		}
		if ended {
			return
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			ended = true // once more, to include a member that was just added
		}
	}
}

// notePeersOf records the other members of a configuration if they have changed, and returns those
// that are recorded.
func (ct *Taker) notePeersOf(configuration raft.Configuration, noted []datadir.Peer) []datadir.Peer {
	peers := others(configuration, ct.cfg.ID)
	if slices.Equal(peers, noted) {
		return noted
	}
	if err := ct.cfg.Dir.WritePeers(peers); err != nil {
		ct.cfg.Logger.Warn("the addresses of the other members could not be stored", "error", err)
		return noted
	}
	return peers
}

func others(configuration raft.Configuration, self raft.ServerID) (peers []datadir.Peer) {
	for _, s := range configuration.Servers {
		if s.ID != self {
			peers = append(peers, datadir.Peer{ID: string(s.ID), Address: string(s.Address)})
		}
	}
	return peers
}
