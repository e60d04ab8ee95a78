package metrics

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/server/status"
)

// table lists every metric that is read at each scrape, part by part.
func table() []scrapedMetric {
	var rows []scrapedMetric
	for _, part := range [][]scrapedMetric{
		raftTable(), queueTable(), certificateTable(), logTable(), snapshotTable(), catchUpTable(), integrityTable(), memoryTable(),
		callerTable(),
		formingTable(), outputTable(), backgroundTable(),
		copiesTable(),
		disputeTable(), restoreTable(),
		fitnessTable(), limitsTable(),
	} {
		rows = append(rows, part...)
	}
	return rows
}

func gauge(name, help string, read func(f *status.Facts, tell emitFunc), labels ...string) scrapedMetric {
	return scrapedMetric{Definition: Definition{name, Gauge, labels, help}, read: read}
}

func counter(name, help string, read func(f *status.Facts, tell emitFunc), labels ...string) scrapedMetric {
	return scrapedMetric{Definition: Definition{name, Counter, labels, help}, read: read}
}

// raftTable is about raft and the position of the state machine in the log. Nothing of this is
// known before raft runs.
func raftTable() []scrapedMetric {
	rows := []scrapedMetric{
		gauge("ballast_raft_state", "Raft state of this member: 1 for the current state, 0 for the others.",
			func(f *status.Facts, tell emitFunc) {
				for _, s := range []raft.RaftState{raft.Follower, raft.Candidate, raft.Leader, raft.Shutdown} {
					tell(flag(f.Raft.State == s), stateName(s))
				}
			}, "state"),
		gauge("ballast_raft_term", "Current raft term. It rises with every election.", func(f *status.Facts, tell emitFunc) {
			tell(float64(f.Raft.Term))
		}),
		gauge("ballast_raft_leader_known", "1 if this member knows the current leader or is the leader, 0 if not.",
			func(f *status.Facts, tell emitFunc) {
				tell(flag(f.Raft.LeaderKnown))
			}),
		gauge("ballast_raft_last_contact_seconds", "Seconds since this member last heard from the leader; 0 on the leader. "+
			"Missing if it has not heard from one since it started.", func(f *status.Facts, tell emitFunc) {
			if f.Raft.SinceContact >= 0 {
				tell(f.Raft.SinceContact.Seconds())
			}
		}),
		gauge("ballast_raft_commit_index", "Highest log index that this member knows to be committed.", func(f *status.Facts, tell emitFunc) {
			tell(float64(f.Raft.Commit))
		}),
		gauge("ballast_raft_last_index", "Highest log index in this member's raft log.", func(f *status.Facts, tell emitFunc) {
			tell(float64(f.Raft.Last))
		}),
		gauge("ballast_applied_index", "Highest log index that this member has applied to its state.", func(f *status.Facts, tell emitFunc) {
			tell(float64(f.Raft.Applied))
		}),
		gauge("ballast_members", "Members of the cluster by role, according to this member's latest configuration.",
			func(f *status.Facts, tell emitFunc) {
				tell(float64(f.Raft.Voters), "voter")
				tell(float64(f.Raft.NonVoters), "non-voter")
			}, "role"),
	}
	for i := range rows {
		read := rows[i].read
		rows[i].read = func(f *status.Facts, tell emitFunc) {
			if !f.Progress.Phase.BeforeRaft() {
				read(f, tell)
			}
		}
	}
	return rows
}

// queueTable is about the program and its queues.
func queueTable() []scrapedMetric {
	return []scrapedMetric{
		gauge("ballast_build_info", "Always 1. The label has the version of the program.", func(_ *status.Facts, tell emitFunc) {
			tell(1, version.String())
		}, "version"),
		gauge("ballast_queue_operations", "Operations in this member's queue that are not proposed to raft yet.",
			func(f *status.Facts, tell emitFunc) {
				tell(float64(f.Load.Operations))
			}),
		gauge("ballast_queue_bytes", "Size in bytes of the operations in the queue.", func(f *status.Facts, tell emitFunc) {
			tell(float64(f.Load.Bytes))
		}),
		gauge("ballast_proposals_in_flight", "Proposals that are being built or that raft has not committed yet.",
			func(f *status.Facts, tell emitFunc) {
				tell(float64(f.Load.Proposals))
			}),
	}
}

func stateName(s raft.RaftState) string {
	switch s {
	case raft.Follower:
		return "follower"
	case raft.Candidate:
		return "candidate"
	case raft.Leader:
		return "leader"
	default:
		return "shutdown"
	}
}

// logTable is about the raft log.
func logTable() []scrapedMetric {
	of := func(value func(l *status.LogFacts) float64) func(*status.Facts, emitFunc) {
		return func(f *status.Facts, tell emitFunc) {
			if f.Log != nil {
				tell(value(f.Log))
			}
		}
	}
	return []scrapedMetric{
		gauge("ballast_log_first_index", "Lowest log index in this member's raft log; 0 if the log is empty.",
			of(func(l *status.LogFacts) float64 { return float64(l.First) })),
		gauge("ballast_log_bytes", "Size in bytes of the entries in the raft log.",
			of(func(l *status.LogFacts) float64 { return float64(l.Bytes) })),
		gauge("ballast_log_age_seconds", "Age in seconds of the oldest entry in the raft log; 0 if unknown. "+
			"A member that was away for less time can catch up without a snapshot.", of(func(l *status.LogFacts) float64 {
			return l.Age.Seconds()
		})),
		gauge("ballast_log_pins", "Members that are catching up, and for which this member keeps old log entries that it would "+
			"delete otherwise.", of(func(l *status.LogFacts) float64 { return float64(l.Pins) })),
		{
			Definition: Definition{"ballast_log_write_seconds", Histogram, nil, "Seconds that a write to the raft log took, including the fsync."},
			distribution: func(f *status.Facts) *status.Distribution {
				if f.Log == nil {
					return nil
				}
				return &f.Log.Writes
			},
		},
	}
}

// age returns the time since t in seconds; false if t is unknown.
func age(t time.Time) (float64, bool) {
	if t.IsZero() {
		return 0, false
	}
	return max(time.Since(t).Seconds(), 0), true
}
