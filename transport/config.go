package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"

	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/guard"
)

const (
	// DefaultMaxMessageBytes bounds one gRPC message in both directions. It is also gRPC's own
	// default.
	DefaultMaxMessageBytes = 4 << 20
	// defaultMaxAppendBytes bounds the entries of one append. Larger appends are split.
	defaultMaxAppendBytes = 1 << 20
	// messageOverhead is reserved in a message for everything except entries.
	messageOverhead = 64 << 10
	// chunkBytes is how much of a snapshot goes in one message.
	chunkBytes = 256 << 10
	// minMaxMessageBytes is enough for a chunk.
	minMaxMessageBytes = 2*chunkBytes + messageOverhead
	// connBuffer is how many bytes a connection reads or writes at a time: most of a proposal.
	connBuffer = 128 << 10
	// connWindow is how many bytes a member may send in answers, on a stream and on a connection,
	// before they are read. It fits what is in transit at 40 MB/s over a network of 100 ms. If it
	// is not set, gRPC estimates it and sends a ping for nearly every message.
	connWindow = 4 << 20
	// maxStreams bounds the concurrent calls on one connection. Members need only a few.
	maxStreams = 1024
	// keptHandlers is how many goroutines wait for calls. For a small call, such as a confirmation
	// of the term, a new goroutine with a growing stack would be a large part of the work.
	keptHandlers = 16
	// maxHeaderBytes bounds the headers of a call.
	maxHeaderBytes = 16 << 10
)

// Config configures a Transport.
type Config struct {
	Identity
	// LocalID is this member's raft id, as ServerID makes it from the name and
	// Identity.Incarnation.
	LocalID raft.ServerID
	// LocalAddress is where the other members reach this one.
	LocalAddress raft.ServerAddress
	// Logger is required.
	Logger hclog.Logger
	// CurrentTerm answers ConfirmTerm. It must not wait for raft's main loop. Required.
	CurrentTerm func() uint64
	// Leading reports whether this member still leads in a term that it has led. Default: yes,
	// while CurrentTerm returns that term.
	Leading func(term uint64) bool
	// LeaderTimeout is how long a leader may send nothing before an early election replaces it. It
	// should be raft's heartbeat timeout. 0: only raft's timers notice a silent leader.
	LeaderTimeout time.Duration
	// Position returns where raft stands on this member: see PositionOf. It must not wait. Default:
	// no leader is known, so there are no early elections.
	Position func() Position
	// Fitness knows the members that must not lead. Default: all may.
	Fitness Fitness
	// Writing reports whether a write of the raft log is under way. It must not wait. nil:
	// heartbeats wait for every write.
	Writing func() bool
	// Voters returns the voters of the latest configuration, including this member if it votes.
	// They are brought up to date first. It must not wait. Default: none.
	Voters func() []raft.ServerID
	// Servers returns all members of the latest configuration. Failed appends to them are retried,
	// so raft must be used through Wrap. It must not wait. Default: none.
	Servers func() []raft.Server
	// Tell returns what this member reports to its leader with every answer to an append. It must
	// not wait. Default: nothing.
	Tell func() FollowerStatus
	// Clock answers ReadClock. Default time.Now.
	Clock func() time.Time
	// Times returns the two times that a leader sends with its appends, and LeaderTimes gets them
	// on the other members: see AppendEntriesRequest. Neither may wait. Default: no times are sent.
	Times       func() (cluster, median int64)
	LeaderTimes func(cluster, median int64)
	// Checkpoints answers another member that compares its state with this one's, newest first.
	// Default: none.
	Checkpoints func() []Checkpoint
	// SearchHistory answers another member's SearchHistory. Default: an error.
	SearchHistory func(ctx context.Context, ids [][]byte, through uint64, holdEnds bool) ([][]byte, error)
	// Stager receives the snapshots that a leader offers. Required.
	Stager Stager
	// Pages and Journal serve the other members. nil: this member does not serve them.
	Pages   Pages
	Journal Journal
	// BeforeInstall is called before raft gets the token of a staged snapshot, outside raft's main
	// loop. The function that it returns is called after raft has answered. If it fails or ctx
	// ends, raft does not get the token. Default: nothing.
	BeforeInstall func(ctx context.Context) (after func(), err error)
	// Judge compares an offered snapshot, of this index and term, with this member's log and state.
	// It is called before staging, and again before raft gets the token. It must not wait for
	// raft's main loop. Default: Wanted.
	Judge func(index, term uint64) (Verdict, error)
	// Conflict is called when an offered snapshot is Conflicting. The log must then be cut from its
	// index on, with raft stopped. It must not wait. Default: nothing.
	Conflict func(index, term uint64)
	// Reload is called once, after the Stager has returned a *pull.ReloadError. The member must
	// then start again and load the snapshot. It must not wait. Only such a Stager needs it.
	Reload func(manifest []byte)
	// PinLog keeps this member's log from index on until release is called. Default: nothing.
	PinLog func(index uint64) (release func())
	// Outgrown is called on a leader when a member refused its snapshot as too old. The leader must
	// take a newer one. It must not wait. Default: nothing.
	Outgrown func()
	// SnapshotWanted is called when another member needs a snapshot of at least an index. It must
	// not wait. Default: nothing.
	SnapshotWanted func(index uint64)
	// Strain returns the current commit latency as a multiple of the usual one, as measured by this
	// member. Above 1.5, transfers to members that catch up slow down, here and on the followers.
	// Default: 1.
	Strain func() float64
	// Census answers a member that asks how this one sees it. nil: such questions are refused.
	Census func(ctx context.Context, report *raftv1.CensusRequest) *raftv1.CensusResponse
	// BeforeVote is called before this member asks a peer for its vote, and before it considers a
	// peer's request for one. If it returns an error, no vote is exchanged. Default: nil.
	BeforeVote func(ctx context.Context, id raft.ServerID, address raft.ServerAddress) error
	// BeforePreVote returns an error if this member exchanges no votes at all. Pre-votes that
	// succeed would raise the term at every election. Default: nil.
	BeforePreVote func() error
	// Opening is sent with this member's appends and snapshots. May be nil.
	Opening *raftv1.Opening
	// BeforeOffer is called before raft gets a leader's append or snapshot. If it returns an error,
	// the message is refused. Default: nil.
	BeforeOffer func(Offer) error
	// Misaddressed is called when messages from a member of this cluster are refused because it
	// expects another incarnation or recovery epoch of this one. It must not wait. Default:
	// nothing.
	Misaddressed func(from raft.ServerID, address raft.ServerAddress)
	// Credentials secure the connections to the member with this name, or to any member if it is
	// empty. nil: plain TCP.
	Credentials func(name string) credentials.TransportCredentials
	// Caller returns the name that a caller has proven, by its certificate. Messages that claim to
	// come from another member are refused. nil: names are not checked.
	Caller func(ctx context.Context) (string, error)
	// Dial opens a connection to a member's address. Default: TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// MaxTransfers is how many members are brought up to date at once. Others wait for their turn.
	// Default 1. SetMaxTransfers changes it.
	MaxTransfers int
	// TransferRate limits all snapshots, pages and journal entries that this member sends,
	// together, in bytes per second. Default 0: no limit. SetTransferRate changes it.
	TransferRate int
	// NewestSnapshot returns the index of this member's latest snapshot. If a newer one exists when
	// a snapshot's turn comes, the older is not sent. Default: 0, so every snapshot is sent.
	NewestSnapshot func() uint64
	// Room returns an error if the disk has no room for log entries. Appends without entries are
	// still answered. Default: nil.
	Room func() error
	// Covered returns index and term of this member's latest snapshot if it has no log, or if its
	// log begins after the entry previous. Otherwise it returns 0. Default: 0.
	Covered func(previous uint64) (index, term uint64)
	// GetLog reads an entry of raft's log, and LastIndex returns raft's last index. Set both or
	// neither. nil: appends carry only the entries that raft has loaded.
	GetLog    func(index uint64, entry *raft.Log) error
	LastIndex func() uint64
	// Gather is how long entries for non-voters are collected, at most, before the next append.
	// Stale reads from such a member can be older by up to twice this time. Default 50 ms.
	Gather time.Duration
	// Stored waits until this member's own disk has its log up to index, or ctx ends. Only then
	// does raft get another member's answer to an append. Default: do not wait.
	Stored func(ctx context.Context, index uint64) error
	// Timeouts that are zero get their defaults.
	Timeouts Timeouts
	// MaxMessageBytes bounds one message. It must be the same on all members. An entry must be at
	// least 64 KiB smaller. Default DefaultMaxMessageBytes.
	MaxMessageBytes int
	// MaxAppendBytes is the target size for the entries of one message. A single larger entry is
	// sent alone. Default 1 MiB.
	MaxAppendBytes int
}

// Timeouts bound every wait of the transport. Safety does not depend on them. The defaults
// that wait for a peer grow with Config.LeaderTimeout: see withDefaults.
type Timeouts struct {
	// Heartbeat bounds one heartbeat. Set it above the usual stall of the receiver's disk, because
	// heartbeats queue behind raft's writes. Default 1 s.
	Heartbeat time.Duration
	// Vote bounds a pre-vote and a transfer of leadership. A vote waits for the voter's disk, and
	// may take 12 times as long. Default 1 s.
	Vote time.Duration
	// Confirm bounds ConfirmTerm, in addition to its context. Default 1 s.
	Confirm time.Duration
	// Append bounds the time in which no bytes of an append move, including the wait for an
	// unreachable peer. AppendRate adds time for entries. Default 5 s.
	Append time.Duration
	// AppendRate is the slowest accepted rate at which a member writes an append, in bytes per
	// second. Default 1 MiB/s.
	AppendRate int
	// InstallTurn bounds how long a snapshot waits for other transfers to end. Raft tries again
	// after a growing pause. Default 10 min.
	InstallTurn time.Duration
	// InstallOthers bounds how long a snapshot, when its turn has come, waits for another member
	// that is still writing the same one. Default 30 s.
	InstallOthers time.Duration
	// InstallIdle ends a snapshot transfer that makes no progress for this time, on both sides.
	// Default 10 s.
	InstallIdle time.Duration
	// InstallAnswer bounds the time between a receiver's progress reports while it pulls, verifies
	// and installs. Default 30 s.
	InstallAnswer time.Duration
	// PinAfter is how long the log after a snapshot is kept once the snapshot was sent. Default 1
	// min.
	PinAfter time.Duration
	// Reach bounds the wait for a connection to a member that pages or journal entries are fetched
	// from. Default 500 ms.
	Reach time.Duration
	// Unreached is how long a member that could not be reached is not asked for pages. Default 10
	// s.
	Unreached time.Duration
	// Probe bounds the check of a peer that did not answer a call in time. If it fails, the
	// connection is replaced. Default 500 ms.
	Probe time.Duration
	// Connect bounds one attempt to connect. After a lost SYN, a new attempt is faster than
	// waiting. Default 1 s.
	Connect time.Duration
}

// unguardedHeartbeat is raft's heartbeat interval at timeouts of 1 s. It looks like a natural
// limit, but disks usually stall for longer.
const unguardedHeartbeat = 100 * time.Millisecond

// withDefaults fills in the limits that are zero. An operator who raises the leader's timeout
// expects longer pauses, and no limit may take such a pause for a dead connection.
func (t Timeouts) withDefaults(leaderTimeout time.Duration) Timeouts {
	pause := max(leaderTimeout, 500*time.Millisecond)
	set := func(d *time.Duration, value time.Duration) {
		if *d == 0 {
			*d = value
		}
	}
	set(&t.Heartbeat, 2*pause)
	set(&t.Vote, 2*pause)
	set(&t.Confirm, 2*pause)
	set(&t.Connect, 2*pause)
	set(&t.Append, 10*pause)
	set(&t.InstallTurn, 10*time.Minute)
	set(&t.InstallOthers, 30*time.Second)
	set(&t.InstallIdle, max(10*time.Second, 4*pause))
	set(&t.InstallAnswer, max(30*time.Second, 12*pause))
	set(&t.PinAfter, time.Minute)
	set(&t.Reach, pause)
	set(&t.Unreached, 10*time.Second)
	set(&t.Probe, pause)
	if t.AppendRate == 0 {
		t.AppendRate = 1 << 20
	}
	if !guard.On("heartbeat-in-stall") {
		t.Heartbeat = unguardedHeartbeat
	}
	return t
}

// forAppend returns the time limit of an append with this many bytes.
func (t Timeouts) forAppend(bytes int) time.Duration {
	return t.Append + time.Duration(float64(bytes)/float64(t.AppendRate)*float64(time.Second))
}

// complete fills in the defaults and refuses invalid settings.
func (c Config) complete() (Config, error) {
	c.Timeouts = c.Timeouts.withDefaults(c.LeaderTimeout)
	if c.MaxMessageBytes == 0 {
		c.MaxMessageBytes = DefaultMaxMessageBytes
	}
	if c.MaxAppendBytes == 0 {
		c.MaxAppendBytes = defaultMaxAppendBytes
	}
	if c.Gather == 0 {
		c.Gather = 50 * time.Millisecond
	}
	if c.Dial == nil {
		var dialer net.Dialer
		c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return dialer.DialContext(ctx, "tcp", address)
		}
	}
	if c.Logger == nil || c.CurrentTerm == nil || c.Stager == nil || c.LocalAddress == "" {
		return c, errors.New("transport: Logger, CurrentTerm, Stager and LocalAddress are required")
	}
	if c.MaxTransfers == 0 {
		c.MaxTransfers = 1
	}
	if err := c.checkPace(c.MaxTransfers, c.TransferRate); err != nil {
		return c, err
	}
	c.hooks()
	_, incarnation, err := ParseServerID(c.LocalID)
	if err != nil {
		return c, fmt.Errorf("transport: LocalID: %w", err)
	}
	if incarnation != c.Incarnation {
		return c, fmt.Errorf("transport: LocalID: expected incarnation %s, found %s", idText(c.Incarnation[:]), idText(incarnation[:]))
	}
	if c.MaxMessageBytes < minMaxMessageBytes || c.MaxAppendBytes < 1 || c.MaxAppendBytes > c.MaxMessageBytes-messageOverhead {
		return c, fmt.Errorf("transport: expected MaxMessageBytes of at least %d and MaxAppendBytes at least %d below MaxMessageBytes, "+
			"found %d and %d",
			minMaxMessageBytes, messageOverhead, c.MaxMessageBytes, c.MaxAppendBytes)
	}
	return c, nil
}

// hooks sets the defaults of missing functions.
func (c *Config) hooks() {
	if c.BeforeInstall == nil {
		c.BeforeInstall = func(context.Context) (func(), error) { return func() {}, nil }
	}
	if c.NewestSnapshot == nil {
		c.NewestSnapshot = func() uint64 { return 0 }
	}
	if c.Leading == nil {
		c.Leading = func(uint64) bool { return true }
	}
	if c.Clock == nil {
		c.Clock = time.Now
	}
	if c.Times == nil {
		c.Times = func() (cluster, median int64) { return 0, 0 }
	}
	if c.LeaderTimes == nil {
		c.LeaderTimes = func(int64, int64) {}
	}
	if c.Strain == nil {
		c.Strain = func() float64 { return 1 }
	}
	if c.Room == nil {
		c.Room = func() error { return nil }
	}
	if c.Stored == nil {
		c.Stored = func(context.Context, uint64) error { return nil }
	}
	if c.Position == nil {
		c.Position = func() Position { return Position{} }
	}
	if c.Fitness == nil {
		c.Fitness = allFit{}
	}
	if c.Voters == nil {
		c.Voters = func() []raft.ServerID { return nil }
	}
	if c.Servers == nil {
		c.Servers = func() []raft.Server { return nil }
	}
	if c.Tell == nil {
		c.Tell = func() FollowerStatus { return FollowerStatus{} }
	}
	if c.Covered == nil {
		c.Covered = func(uint64) (index, term uint64) { return 0, 0 }
	}
	if c.SearchHistory == nil {
		c.SearchHistory = func(context.Context, [][]byte, uint64, bool) ([][]byte, error) {
			return nil, errors.New("this member keeps no history")
		}
	}
	if c.Checkpoints == nil {
		c.Checkpoints = func() []Checkpoint { return nil }
	}
	if c.Judge == nil {
		c.Judge = func(uint64, uint64) (Verdict, error) { return Wanted, nil }
	}
	if c.Conflict == nil {
		c.Conflict = func(uint64, uint64) {}
	}
	if c.BeforeVote == nil {
		c.BeforeVote = func(context.Context, raft.ServerID, raft.ServerAddress) error { return nil }
	}
	if c.BeforePreVote == nil {
		c.BeforePreVote = func() error { return nil }
	}
	if c.BeforeOffer == nil {
		c.BeforeOffer = func(Offer) error { return nil }
	}
	if c.Misaddressed == nil {
		c.Misaddressed = func(raft.ServerID, raft.ServerAddress) {}
	}
	if c.SnapshotWanted == nil {
		c.SnapshotWanted = func(uint64) {}
	}
	if c.Outgrown == nil {
		c.Outgrown = func() {}
	}
	if c.PinLog == nil {
		c.PinLog = func(uint64) func() { return func() {} }
	}
}

// slowest returns the lowest useful transfer rate in bytes per second. Below it, a transfer would
// look stalled: with all transfers running, each must send a message within half of InstallIdle.
func (c *Config) slowest(transfers int) int {
	return int(float64(transfers*chunkBytes+maxServing*maxItemsBytes) / (c.Timeouts.InstallIdle.Seconds() / 2))
}

func (c *Config) checkPace(transfers, rate int) error {
	if slowest := c.slowest(transfers); transfers < 1 || rate < 0 || rate > 0 && rate < slowest {
		return fmt.Errorf("transport: expected MaxTransfers of at least 1 and TransferRate 0 or at least %d bytes a second, found %d and %d",
			slowest, transfers, rate)
	}
	return nil
}

// ServerOptions returns the options for the gRPC server that is passed to Transport.Register.
func ServerOptions(maxMessageBytes int) []grpc.ServerOption {
	if maxMessageBytes == 0 {
		maxMessageBytes = DefaultMaxMessageBytes
	}
	return append(
		connlimit.ServerOptions(),
		grpc.MaxRecvMsgSize(maxMessageBytes), grpc.MaxSendMsgSize(maxMessageBytes),
		grpc.MaxConcurrentStreams(maxStreams), grpc.MaxHeaderListSize(maxHeaderBytes),
		grpc.NumStreamWorkers(keptHandlers),
		grpc.ConnectionTimeout(10*time.Second),
		grpc.ReadBufferSize(connBuffer), grpc.WriteBufferSize(connBuffer),
		grpc.StaticStreamWindowSize(maxFlightBytes), grpc.StaticConnWindowSize(maxFlightBytes),
	)
}
