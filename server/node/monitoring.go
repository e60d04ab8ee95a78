package node

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/health"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/server/status"
)

// monitoring watches this member, and collects what the parts know for its status.
type monitoring struct {
	*consensus
	drift        *drift
	proposing    *proposing
	memory       *memoryWatch
	leadership   *leadership
	snapshotting *snapshotting
	parts        *parts

	up       time.Time // when the monitoring started, which is among the last parts
	progress *status.Progress
	alive    *health.Liveness
	disk     *health.DiskProbe
	counts   resources.CountMonitor
	workers  *operator.Workers
	tokens   access.TokenWatch
	// pricedTopUpsWait and refusedLostNumber are those of the money service.
	pricedTopUpsWait, refusedLostNumber func() bool

	reachability *status.Reachability
}

// startMonitoring starts the member's monitoring: its lag behind the leader, its liveness, and
// whether its disk can be written.
func (mo *monitoring) startMonitoring() error {
	mo.up = time.Now()
	mo.disk = health.NewDiskProbe(mo.dir.Root())
	mo.disk.BeforeWrite = mo.Host.BeforeLogWrite
	mo.spawn("end the trial writes", mo.disk.Run)
	mo.spawn("stop counting files and threads", func(ctx context.Context) {
		mo.counts.Run(ctx, mo.dir.Root(), mo.Host.Counts, mo.Logger.Named("limits"))
	})
	mo.spawn("end the log of shedding", func(ctx context.Context) { logShedding(ctx, &mo.security.Guard.Failures, mo.Logger) })
	mo.progress = status.NewProgress(status.ProgressConfig{
		Raft: mo.raft, LocalID: mo.id, Roster: mo.machine, Asker: mo.leadership.peers, Gate: mo.gate, Facts: mo.ownFacts, LogTime: mo.logTime,
		OperatorAddress: mo.parts.census.OperatorOf,
		Follows: func(id raft.ServerID, term, index uint64) bool {
			return mo.transport.Follower(id).Follows(term, index, time.Now())
		},
	})
	mo.spawn("end the comparison with the leader", mo.progress.Run)
	mo.spawn("end counting the copies of the history", mo.progress.CountCopies)
	mo.spawn("end following the leader's retention", func(ctx context.Context) {
		mo.parts.history.ExpireWithLeader(ctx, mo.progress.ExpiredAtLeader)
	})
	mo.reachability = &status.Reachability{Raft: mo.raft, Self: mo.id, Probe: mo.transport.Probe}
	mo.spawn("end the probes of the other voters", mo.reachability.Run)
	mo.alive = health.NewLiveness(&health.Pulse{Raft: mo.raft, Batches: mo.countingFSM.batches}, mo.Logger.Named("pulse"))
	mo.spawn("end the checks of the member's pulse", mo.alive.Run)
	return nil
}

// startFitness starts the checks whether work gets done through this member and the other voters.
func (mo *monitoring) startFitness() error {
	member := health.Member{
		Raft: mo.raft, Roster: mo.machine, Reads: mo.proposing.reads, Disk: mo.disk, LogWrites: mo.log.Writes,
		ProcessorTime: mo.Host.ProcessorTime, Calls: &mo.calls, DiskReads: &mo.diskReads, GiveWay: mo.leadership.handovers.Wake,
		DialOptions: mo.dialer().Options,
		HTTPAddress: mo.Config.HTTPAddress,
		Unreached:   mo.reachability.Unreached,
		DiskTimed:   mo.adaptElections,
		Queued: func() bool {
			operations, _, _ := mo.proposing.coalescer.Load()
			return operations > 0 && !mo.proposing.coalescer.Paused() // a handover is no slow work
		},
		Standing: func() health.Standing {
			return status.Standing(mo.progress.Facts(mo.ownFacts()), mo.room.RoomForLog() == nil)
		},
	}
	mo.spawn("end the checks of fitness", func(ctx context.Context) { mo.leadership.fitness.Run(ctx, member) })
	return nil
}

func (mo *monitoring) endingTokens() map[string]int64 {
	return mo.tokens.Ending(mo.machine.TokenSecrets(), mo.timeOfDay())
}

// uninformed returns why this member may not know which tokens are valid, or "". Tokens may have
// been made or revoked in entries that it has not applied.
func (mo *monitoring) uninformed() string {
	term, leads := cluster.Leads(mo.raft)
	applied, _ := mo.machine.Applied()
	switch {
	case leads && mo.machine.MarkerTerm() < term:
		return "was just elected"
	case leads:
		return ""
	case time.Since(mo.raft.LastContact()) > leaderSilence:
		return "has no contact with a leader"
	case !mo.progress.Current(applied):
		return "is catching up with its leader"
	}
	return ""
}

// leaderSilence is how long a member accepts tokens after it last heard from a leader. A token may
// have been revoked since then.
const leaderSilence = time.Second
