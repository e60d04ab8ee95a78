package status

import (
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/health"
)

const (
	// readyLag is how far a ready member may be behind in log time. It tolerates a member that only
	// waits for its disk for a moment.
	readyLag = 10 * time.Second
	// readySilence is how long a follower may have heard nothing from its leader.
	readySilence = 5 * time.Second
)

// AdviceForJoiners says what to do if a member with the only copy waits for peers that cannot join.
const AdviceForJoiners = "if a peer does not join, its log says why; to serve alone, run systemctl stop ballastd on its host " +
	"(docs/runbooks/blank-member.md)"

// cannotForward describes a member whose doors cannot pass calls on.
const cannotForward = "it gets no answer at its leader's client address, so it cannot pass calls on"

// Ready reports whether a member would be ready for callers even if others were.
func Ready(f Facts) bool {
	f.Fitness.NoOtherReady = false
	return len(NotReady(&f)) == 0
}

// Standing returns what the checks of fitness need to know about this member.
func Standing(f Facts, roomForLog bool) health.Standing {
	return health.Standing{Ready: Ready(f), Hinders: f.Install != nil || f.Progress.CatchesUp() || !roomForLog}
}

// NotReady returns why callers should use other members for now, or nothing if this one is ready. A
// ready member is in the configuration, knows a leader and has recently heard from it, is caught up
// within readyLag, lacks no history that a ready member has, and can write to its disk. If no other
// voter is ready, its disk does not count, because it still answers reads.
func NotReady(f *Facts) (reasons []string) {
	if f.Progress.Phase.BeforeRaft() {
		return []string{"it " + Sentence(f)}
	}
	if f.Dispute.Halts() {
		return []string{"it " + Dispute(f.Dispute)}
	}
	no := func(format string, args ...any) { reasons = append(reasons, fmt.Sprintf(format, args...)) }
	switch f.Progress.Phase {
	case PhaseStopping, PhaseDiverged, PhaseAlone, PhasePages, PhaseTurn:
		no("it is %s", f.Progress.Phase)
	}
	switch {
	case !f.Raft.LeaderKnown:
		no("it knows no leader: a majority of the voters must run")
	case f.Raft.SinceContact < 0:
		no("it has not heard from its leader since it started")
	case f.Raft.SinceContact > readySilence:
		no("it has not heard from its leader for %s", f.Raft.SinceContact.Round(time.Millisecond))
	case !f.Progress.Known:
		no("its leader has not reported its progress yet")
	case f.Progress.LagEntries > cluster.MaxLag && f.Progress.Lag > readyLag:
		no("it is %d entries and %s of log time behind its leader", f.Progress.LagEntries, f.Progress.Lag.Round(time.Millisecond))
	}
	if f.AwaitsVote { // a rolling restart must not take the next voter away yet
		no("it has joined and does not vote yet")
	}
	if f.History.Holder != "" && guard.On("await-history") { // nor the next disk
		no("it %s; keep the disk of %s until that is done", copies.Progress(journalProto(f)), f.History.Holder)
	}
	if f.AwaitsCopy {
		no("it has the only copy of the data, until a second member has joined and votes")
	}
	if len(f.Joining) > 0 {
		no("it waits for %s; %s", strings.Join(f.Joining, " and "), AdviceForJoiners)
	}
	if f.Fitness.NoOtherReady && len(reasons) == 0 {
		return nil
	}
	if f.Fitness.CutOff {
		no("%s", conditions.CannotForward.New(cannotForward))
	}
	if f.Disk != nil && f.Disk.Untried {
		no("%s", conditions.AwaitsTrialWrite)
	} else if f.Disk != nil && !f.Disk.Writable {
		no("it cannot write to its disk: %s", f.Disk.Problem)
	}
	if f.Disk != nil && f.Disk.Room == resources.Full {
		no("its disk is full: it accepts no log entries until there is free space%s", render.OnVolume(f.Disk.Volume))
	}
	return reasons
}
