package status

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/stopwatch"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/health"
	"github.com/ballastdb/ballast/server/leader"
)

// Facts are what a member knows about itself at one moment: the numbers of raft and the state
// machine, and what each part reports. server/node collects them, and the status and the metrics
// show them. A nil part does not exist in this member or has nothing to report yet.
type Facts struct {
	Raft RaftFacts
	Load LoadFacts
	// Up is when the member had started all its parts, or zero.
	Up time.Time
	// Workers, Rivals and EndingTokens are functions, because they are not always needed. They are
	// nil while the member starts. Tokens end at Unix nanoseconds.
	Rivals       func() []conditions.Condition
	Workers      func() []*ballastv1.Worker
	EndingTokens func() map[string]int64
	// ClockAhead is how far this member's clock is ahead of the median of the voters' clocks.
	ClockAhead time.Duration
	// CertificateEnds is when the first link of this member's chain expires, or zero without TLS.
	CertificateEnds time.Time
	// EndingAuthority names that link, if it is a certificate authority.
	EndingAuthority string
	// CertificateLife is how long that link is valid in all.
	CertificateLife time.Duration
	Progress        ProgressFacts
	Log             *LogFacts
	Snapshots       *SnapshotFacts
	Install         *InstallFacts
	// Refusal is why this member refuses the leader's snapshot, which it needs. nil: it does not.
	Refusal   error
	Transfers []TransferFacts
	// Sent is what this member has sent to members that catch up since its process started.
	Sent    SentFacts
	Journal *JournalFacts
	History HistoryFacts
	// Verdict is the result of the latest comparison of digests.
	Verdict *leader.Verdict
	Scrub   []ScrubFacts
	Disk    *DiskFacts
	Memory  *resources.MemoryUsage
	Counts  []resources.Count
	// QuotaExceeded means that writes wait for a disk quota.
	QuotaExceeded bool
	Connections   []connlimit.Stats
	// Blank is what a blank member waits for.
	Blank string
	// AwaitsVote means that the member has joined by itself and does not vote yet.
	AwaitsVote bool
	// DroppedLines counts the log lines that standard error did not take.
	DroppedLines uint64
	// Panics are those that the member has survived.
	Panics panics.Summary
	// Replaced is when this member took the place of one whose volume was lost, or zero.
	Replaced time.Time
	// AwaitsCopy means that a restored or recovered member is the only voter, and another one is
	// joining. Joining has the addresses of those that have answered.
	AwaitsCopy bool
	Joining    []string
	Dispute    DisputeFacts
	// Precautions are those of restores and recoveries.
	Precautions roster.Precautions
	// UnservedVersion is, on a leader, the cluster version if it is too old for operations.
	// Otherwise it is 0.
	UnservedVersion uint32
	// NumbersInDoubt means that new entries still get numbers that a lost history may have had.
	NumbersInDoubt bool
	// RefusedLostNumber means that a call has named such a number without made_by in the last hour.
	RefusedLostNumber bool
	// PricedTopUpsWait means, on a leader, that a top-up with a price is due and no worker asks for
	// it.
	PricedTopUpsWait bool
	// RenewalsOverdue is the age of the oldest renewal or end of a grant that has no entry yet.
	RenewalsOverdue time.Duration
	// Fitness says which members can serve callers.
	Fitness health.Verdict
	// WriteProblem is why a write would not pass, on a leader. Otherwise it is empty.
	WriteProblem string
	// Drift has the configuration keys whose values have changed since the last good run.
	Drift []string
	// Conditions are those that the member's parts report.
	Conditions []conditions.Condition
	// Calls says for how long callers have waited or failed at this member.
	Calls   stopwatch.Totals
	Callers CallerFacts
}

// SentFacts has the bytes of pages with records, of manifests, and of the journal.
type SentFacts struct{ Pages, Manifests, Journal uint64 }

// RaftFacts has raft's numbers.
type RaftFacts struct {
	State raft.RaftState
	Term  uint64
	// LeaderKnown: there is a leader, possibly this member.
	LeaderKnown bool
	// Commit is the latest committed index that this member knows, Last the end of its log, Applied
	// the last index in its state.
	Commit, Last, Applied uint64
	// SinceContact is the time since this member heard from a leader. 0: it leads. Negative: never
	// since it started.
	SinceContact time.Duration
	// Voters and NonVoters count the members of the latest configuration. Member: it includes this
	// member. Voter: this member votes.
	Voters, NonVoters int
	Member, Voter     bool
}

// LoadFacts describe what waits to be written.
type LoadFacts struct {
	// Operations and Bytes measure the queue. Proposals counts those that raft is working on.
	Operations, Bytes, Proposals int
}

// LogFacts describe the raft log.
type LogFacts struct {
	// Kind is the kind of store: "boltdb" or "wal".
	Kind string
	// First and Last are its first and last index, or 0 if the log is empty.
	First, Last uint64
	// Bytes is the size of the entries between them.
	Bytes uint64
	// Age is the age of the oldest entry, or 0 if it is unknown.
	Age time.Duration
	// Pins counts the pins that keep log entries for members that are catching up.
	Pins int
	// Writes has the durations of writes, until they were on disk.
	Writes Distribution
}

// Distribution is a distribution of durations.
type Distribution struct {
	// Count is the number of durations, and Sum is their total.
	Count uint64
	Sum   time.Duration
	// Below counts the durations below each bound.
	Below map[time.Duration]uint64
}

// SnapshotFacts describe this member's latest snapshot, and the snapshots taken since the process
// started.
type SnapshotFacts struct {
	// Index and Term identify the snapshot. They are 0 if there is none.
	Index, Term uint64
	// Pages counts the state's pages, and Bytes is their size on disk. Packs counts the packs that
	// contain them, and PackBytes is their total size.
	Pages, Packs     int
	Bytes, PackBytes uint64
	// At is when it was published, or zero if that is not known.
	At time.Time
	// Taken and Failed count snapshots. Skipped counts marks without a snapshot, because the last
	// one was still being written or another one was being installed.
	Taken, Skipped, Failed uint64
	// FailedInARow counts the failures since the last success, and Cause is the newest of them.
	FailedInARow uint64
	Cause        error
	// Delay is how long writes have waited for snapshots in all.
	Delay time.Duration
	// Reloads counts how often the member has freed its state to load a leader's snapshot.
	Reloads uint64
	// Took is how long writing the last one took, and Written the size of its pack in bytes.
	Took    time.Duration
	Written uint64
	// Writing is the index of the snapshot being written, or 0. WritingPages of WritingOf pages are
	// done.
	Writing, WritingPages, WritingOf uint64
}

// InstallFacts describe a snapshot that is being transferred to this member or, in TransferFacts,
// to another one.
type InstallFacts struct {
	// Index is the log index of the snapshot.
	Index uint64
	// Step is the current step, in a word or two.
	Step string
	// PagesTotal counts the snapshot's pages. PagesDone of them were received or reused, and
	// PagesReused of those were already there.
	PagesTotal, PagesDone, PagesReused uint64
	// Bytes received, by source. BytesManifest came from the leader too, but are counted
	// separately.
	BytesLeader, BytesOthers, BytesManifest uint64
	// Sources are the members that send pages.
	Sources []string
	// Since is when it began.
	Since time.Time
}

// Bytes returns all bytes received.
func (i InstallFacts) Bytes() uint64 { return i.BytesLeader + i.BytesOthers + i.BytesManifest }

// TransferFacts describe a snapshot that this member, the leader, sends.
type TransferFacts struct {
	// To is the receiver's name.
	To string
	// Waiting means that the transfer waits for its turn. Otherwise it is running.
	Waiting bool
	InstallFacts
}

// JournalFacts describe the journal.
type JournalFacts struct {
	// Entries and Bytes measure the journal up to its end, including holes.
	Entries, Bytes uint64
	// Expired is the newest entry that the retention has removed.
	Expired uint64
	// Missing says where the holes are.
	Missing copies.Ranges
	// Holes are missing ranges, with MissingEntries and MissingBytes in total.
	Holes                        int
	MissingEntries, MissingBytes uint64
	// Source is the member from which a hole is being filled, or empty.
	Source string
	// Filled is how many bytes of the current hole have been filled.
	Filled uint64
	// Unindexed counts the entries that are here, but not in the index of operation ids.
	// IndexProblem says why the index cannot be kept up to date, or is empty.
	Unindexed    uint64
	IndexProblem string
	// FilterBytes is the part of that index that should stay cached. Rereads is how many of its
	// pages are read from the disk each second because they do not, or 0.
	FilterBytes uint64
	Rereads     float64
}

// ScrubFacts describe the background check of one kind of data.
type ScrubFacts struct {
	// Part is what is checked, in one word.
	Part string
	// Bytes is how much the current pass has read.
	Bytes uint64
	// Passes counts the completed passes. The time of the last one is zero if there was none.
	Passes uint64
	Last   time.Time
	// Damaged counts the damaged places found in the current pass or, if there are none so far, in
	// the last one.
	Damaged uint64
}

// DiskFacts describe the volume of the data directory that has the worst level.
type DiskFacts struct {
	// Volume is its name, or empty if there is only one volume.
	Volume string
	// Free is how many bytes are free for this process, out of Size.
	Free, Size uint64
	// Writable: the last trial write succeeded, and not too long ago. Untried: the first one still
	// has time. Otherwise, Problem says what is wrong.
	Writable, Untried bool
	Problem           string
	// Err is the error behind Problem, or nil if there is none, as when a write hangs.
	Err error
	// Took is how long the last trial write took.
	Took time.Duration
	// Room is the level of free space, Low the number of free bytes below which the disk is low.
	Room resources.Level
	Low  uint64
	// Reserved is the size of the reserve file in bytes, out of ReserveWanted.
	Reserved, ReserveWanted uint64
	// Growth says when history will have filled the disk.
	Growth GrowthFacts
}

// GrowthFacts describe how history fills a disk.
type GrowthFacts struct {
	// PerDay is the growth in bytes.
	PerDay uint64
	// Fills means that the disk will be low after Left. If there are several, Volume names it.
	Fills  bool
	Left   time.Duration
	Volume string
}

// ReadRaft returns raft's numbers, with the state machine's applied index.
func ReadRaft(r cluster.Raft, self raft.ServerID, applied uint64) RaftFacts {
	_, leader := r.LeaderWithID()
	f := RaftFacts{
		State: r.State(), Term: r.CurrentTerm(), LeaderKnown: leader != "",
		Commit: r.CommitIndex(), Last: r.LastIndex(), Applied: applied, SinceContact: -1,
	}
	if contact := r.LastContact(); f.State == raft.Leader {
		f.SinceContact = 0
	} else if !contact.IsZero() {
		f.SinceContact = max(time.Since(contact), 0)
	}
	configuration, _, err := cluster.Latest(r)
	if err != nil { // raft is shut down
		return f
	}
	for _, s := range configuration.Servers {
		f.Member = f.Member || s.ID == self
		if s.Suffrage == raft.Voter {
			f.Voter = f.Voter || s.ID == self
			f.Voters++
		} else {
			f.NonVoters++
		}
	}
	return f
}

// Now returns the time of day by the voters' clocks.
func (f *Facts) Now() time.Time { return time.Now().Add(-f.ClockAhead) }
