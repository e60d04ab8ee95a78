package node

import (
	"context"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/diskspace"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/leader"
)

// leadership hands the lead to another member.
type leadership struct {
	*consensus
	proposing *proposing
	memory    *memoryWatch

	peers     *cluster.StatusPeers
	transfers *leader.Transfers
}

func (ls *leadership) openTransfers() error {
	ls.peers = cluster.NewStatusPeers(ls.Host.dialOptions(grpc.WithTransportCredentials(ls.security.anyPeer()))...)
	ls.undo.pushClose("close connections to other members' operator services", func() error {
		ls.peers.Close()
		return nil
	})
	ls.transfers = leader.NewTransfers(leader.TransfersConfig{
		Raft: ls.raft, LocalID: ls.id, Roster: ls.machine, Peers: ls.peers,
		Pauser: ls.proposing.coalescer, Logger: ls.Logger.Named("transfer"),
	})
	return nil
}

// startRoom makes a leader watch the voters' disks.
func (ls *leadership) startRoom() error {
	room := leader.NewDiskMonitor(leader.DiskMonitorConfig{
		Raft: ls.raft, LocalID: ls.id, Roster: ls.machine, Peers: ls.peers, Gate: ls.gate, HandOver: ls.toAnyOther, Memory: ls.memory.limiter,
		Own: func() diskspace.Level { return ls.room.space.State().Level }, Logger: ls.Logger.Named("disk"),
	})
	ls.spawn("end the watch over the voters' disks", room.Run)
	return nil
}

// toAnyOther hands leadership to any member that can take it.
func (ls *leadership) toAnyOther(ctx context.Context) error {
	_, err := ls.transfers.To(ctx, "")
	return err
}

// handOverElections is how many election timeouts a hand-over may take. A running successor needs
// much less. If all members are stopped at the same time, there is no successor, and waiting is
// useless.
const handOverElections = 4

// handOver hands leadership to another member if this one leads. It takes at most half of the
// shutdown's time. If it fails, the others elect a leader once this member is gone.
func (ls *leadership) handOver(ctx context.Context) {
	if !ls.leading() {
		return
	}
	limit := min(ls.Config.ShutdownTimeout/2, handOverElections*ls.Config.ElectionTimeout)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if name, err := ls.transfers.To(ctx, ""); err != nil {
		ls.Logger.Warn("leadership could not be handed over; the others will elect a leader", "error", err)
	} else {
		ls.Logger.Info("leadership is handed over", "to", name)
	}
}
