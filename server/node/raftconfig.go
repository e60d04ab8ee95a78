package node

import (
	"math"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/transport"
)

const (
	// maxAppendEntries bounds the entries that raft loads for one append, and the entries in one
	// batch for the state machine. Entries are proposals of up to 256 KiB, so this is up to 16 MiB.
	// Raft also allocates this many slots at every commit.
	maxAppendEntries = transport.RaftAppendEntries
	// unboundedAppendEntries is raft's own maximum.
	unboundedAppendEntries = 1024
	// commitTimeout is how soon followers learn the latest commit index when nothing more is
	// written. Each time costs an append to every follower. Writers never wait for it.
	commitTimeout = 50 * time.Millisecond
	// snapshotInterval never passes, because snapshots are taken at marks. Raft waits for up to
	// twice this time, which must not overflow. A huge threshold alone would not stop raft from
	// taking snapshots: it subtracts unsigned indexes, and the result can wrap.
	snapshotInterval = 10 * 365 * 24 * time.Hour
)

func raftConfig(c config.Config, id raft.ServerID, logger hclog.Logger) *raft.Config {
	rc := raft.DefaultConfig()
	rc.LocalID = id
	rc.Logger = logger
	rc.HeartbeatTimeout = c.HeartbeatTimeout
	rc.ElectionTimeout = c.ElectionTimeout
	rc.LeaderLeaseTimeout = c.HeartbeatTimeout
	rc.CommitTimeout = commitTimeout
	rc.MaxAppendEntries = unboundedAppendEntries
	if guard.On("max-append") {
		rc.MaxAppendEntries = maxAppendEntries
	}
	rc.BatchApplyCh = true
	rc.SnapshotInterval = snapshotInterval
	if !guard.On("snapshot-timer") {
		rc.SnapshotInterval = math.MaxInt64
	}
	rc.SnapshotThreshold = math.MaxUint64
	rc.TrailingLogs = math.MaxUint64 // the log store decides what to delete
	// A removed member continues to answer operators. If raft shut down by itself, it could collide
	// with a snapshot being taken.
	rc.ShutdownOnRemove = false
	// With pre-vote, a member that was cut off asks before it raises the term.
	rc.PreVoteDisabled = !guard.On("prevote-wired")
	rc.NoSnapshotRestoreOnStart = false
	rc.NoLegacyTelemetry = true
	return rc
}

// setElectionTimeout changes raft's election timeout. When the timeout returns to the configured
// one, a candidate also stops waiting for the longer one. No other change restarts a candidate's
// timer, because a timeout that changes often would then never pass.
func setElectionTimeout(r *raft.Raft, timeout, configured time.Duration) error {
	rc := r.ReloadableConfig()
	if timeout == rc.ElectionTimeout {
		return nil
	}
	if timeout == configured && guard.On("election-timer") {
		// Raft looks at a running timer only when the heartbeat timeout falls. So that timeout is a
		// nanosecond longer for a moment.
		longer := rc
		longer.HeartbeatTimeout++
		if err := r.ReloadConfig(longer); err != nil {
			return err
		}
	}
	rc.ElectionTimeout = timeout
	return r.ReloadConfig(rc)
}
