package node

import (
	"cmp"
	"context"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/spare"
	"github.com/ballastdb/ballast/internal/unwell"
	"github.com/ballastdb/ballast/internal/version"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/health"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/status"
)

// leadership hands the lead to another member.
type leadership struct {
	*consensus
	proposing *proposing
	memory    *memoryWatch

	peers     *cluster.StatusPeers
	transfers *leader.Transfers
	handovers *leader.Handovers
	// fitness exists before the transport, which asks it. It runs as a part of the monitoring.
	fitness *health.Monitor
}

func (ls *leadership) openFitness() error {
	ls.fitness = health.NewMonitor(ls.id, ls.Config.HeartbeatTimeout, ls.Logger.Named("fitness"))
	return nil
}

func (ls *leadership) openTransfers(facts func() status.Facts) error {
	ls.peers = cluster.NewStatusPeers(ls.Host.dialOptions(grpc.WithTransportCredentials(ls.security.AnyPeer()))...)
	ls.undo.pushClose("close connections to other members' operator services", func() error {
		ls.peers.Close()
		return nil
	})
	ls.transfers = leader.NewTransfers(leader.TransfersConfig{
		Raft: ls.raft, LocalID: ls.id, Roster: ls.machine, Peers: ls.peers, Settings: ls.machine.Upkeep,
		Pauser: ls.proposing.coalescer, Stored: ls.asyncLog.Stored, Succession: ls.transport, Logger: ls.Logger.Named("transfer"),
		Doubts: func(id raft.ServerID) bool { return ls.fitness.Verdict().Doubts(id) },
		Own: func() spare.Voter {
			own, now := &ballastv1.StatusResponse{}, facts()
			status.Show(own, &now)
			return spare.VoterOf("", own)
		},
	})
	ls.handovers = leader.NewHandovers(leader.HandoversConfig{
		Transfers: ls.transfers, Version: version.String(), Chosen: ls.transport.Chosen,
		GivesWay: func(term uint64) unwell.Cause { return ls.fitness.Verdict().GivesWay(ls.id, term) },
	})
	return nil
}

// startHandovers needs the monitoring, because it reads this member's status.
func (ls *leadership) startHandovers() error {
	ls.spawn("end the watch for reasons to hand over", ls.handovers.Run)
	return nil
}

func (ls *leadership) verdict() health.Verdict {
	_, id := ls.raft.LeaderWithID()
	return ls.fitness.Verdict().Under(id)
}

// writeProblem returns why a write would not pass, if this member leads. Otherwise it returns "".
func (ls *leadership) writeProblem() string {
	if !ls.leading() {
		return ""
	}
	if refusal := cmp.Or(ls.gate.PassWrite(), ls.proposing.clock.PassWrite()); refusal != nil {
		return refusal.Message
	}
	return ls.fitness.Stall()
}

// startRoom makes a leader watch the voters' disks.
func (ls *leadership) startRoom() error {
	room := leader.NewDiskMonitor(leader.DiskMonitorConfig{
		Raft: ls.raft, LocalID: ls.id, Roster: ls.machine, Peers: ls.peers, Gate: ls.gate, Memory: ls.memory.limiter,
		Own: func() resources.Level { return ls.room.Space.State().Level }, Logger: ls.Logger.Named("disk"),
	})
	ls.spawn("end the watch over the voters' disks", room.Run)
	return nil
}

// handOverElections is how many election timeouts a hand-over may take. A running successor needs
// much less. If all members are stopped at the same time, there is no successor, and waiting is
// useless.
const handOverElections = 4

// handOver hands leadership to another member if this one leads. It takes at most half of the
// shutdown's time. It closes the gate once it has chosen that member. If it fails, the others elect
// a leader once this member is gone.
func (ls *leadership) handOver(ctx context.Context) {
	if !ls.leading() {
		return
	}
	limit := min(ls.Config.ShutdownTimeout/2, handOverElections*ls.Config.ElectionTimeout)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := ls.transfers.BeforeStop(ctx, ls.gate.Close); err != nil {
		ls.Logger.Warn("leadership could not be handed over; the others will elect a leader", "error", err)
	}
}
