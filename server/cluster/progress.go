package cluster

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/keepalive"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/spare"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// Progress is a member's own report of how far it is.
type Progress struct {
	ID raft.ServerID
	// Term is its current term, LastIndex the end of its log, Applied the last index in its state.
	Term, LastIndex, Applied uint64
	// Version is its program's version, NewestVersion the newest cluster version that the program
	// supports.
	Version       string
	NewestVersion uint32
	// Members lists the members in its configuration. None: it has not joined a cluster yet.
	Members []raft.ServerID
	// Unsearchable is how many entries of its history cannot be searched for operation ids.
	Unsearchable uint64
	// History says which entries of the journal it has.
	History copies.Holding
	// LowDisk: its disk is almost full, or worse.
	LowDisk bool
	// Leads and Campaigns are its state in raft.
	Leads, Campaigns bool
	// MemoryLimit is how much memory it may use in bytes, or 0 if it did not say.
	MemoryLimit uint64
	// Voter is what decides whether it can lead, and whether another member may leave.
	Voter spare.Voter
}

// Peers asks other members for their progress.
type Peers interface {
	Progress(ctx context.Context, member roster.Member) (Progress, error)
}

const (
	// AskTimeout bounds a request to one member.
	AskTimeout = time.Second
	// MaxLag is how many entries a caught-up member may be behind the commit index, because some
	// are always in transit. It is 16 MiB of full proposals.
	MaxLag = 64
	// MaxDelay is how long after its commit a caught-up member may apply an entry. Under load, a
	// member that keeps up can always be more than MaxLag entries behind.
	MaxDelay = time.Second
)

// CaughtUp asks a member for its progress and returns an error if it is not caught up. A member
// that lags is asked again for up to MaxDelay.
func CaughtUp(ctx context.Context, r Raft, peers Peers, member roster.Member) (err error) {
	for goal := range Goals(ctx, r) {
		brief, cancel := context.WithTimeout(ctx, AskTimeout)
		p, failure := peers.Progress(brief, member)
		cancel()
		switch {
		case failure != nil:
			return fmt.Errorf("%s does not report its progress: %w", Name(raft.ServerID(member.ID)), failure)
		case string(p.ID) != member.ID:
			return fmt.Errorf("%s was asked for its progress, but %s answered: the member at that address has another data directory",
				member.ID, p.ID)
		}
		lag := p.Lag(goal)
		if lag == "" {
			return nil
		}
		err = errors.New(Name(p.ID) + " " + lag)
	}
	return err
}

// Goal is where the leader was just before it asked a member for its progress.
type Goal struct {
	term, commit uint64
	// earlier is the commit index before the first question.
	earlier uint64
}

// Goals yields a goal for each question to members: the first at once, and the last after MaxDelay.
func Goals(ctx context.Context, r Raft) iter.Seq[Goal] {
	return func(yield func(Goal) bool) {
		earlier, end := r.CommitIndex(), time.Now().Add(MaxDelay)
		for {
			last := !time.Now().Before(end)
			if !yield(Goal{r.CurrentTerm(), r.CommitIndex(), earlier}) || last || wait.For(ctx, min(MaxDelay/10, time.Until(end))) != nil {
				return
			}
		}
	}
}

// Lag says how a member is behind a goal, in words that follow the member's name. It is empty if
// the member has caught up.
func (p Progress) Lag(goal Goal) string {
	switch commit := goal.commit; {
	case p.Term != goal.term:
		return fmt.Sprintf("is in term %d, the cluster in %d", p.Term, goal.term)
	case p.Applied >= goal.earlier:
		return ""
	case p.LastIndex+MaxLag < commit:
		return fmt.Sprintf("has received the log only up to entry %d of %d", p.LastIndex, commit)
	case p.Applied+MaxLag < commit:
		return fmt.Sprintf("has applied %d of %d entries", p.Applied, commit)
	}
	return ""
}

// Answer is one member's answer.
type Answer struct {
	Server   raft.Server
	Progress Progress
	Err      error
}

// Voter returns the voter that has given this answer, or has failed to.
func (a Answer) Voter() spare.Voter {
	if a.Err != nil {
		return spare.VoterOf(Name(a.Server.ID), nil)
	}
	v := a.Progress.Voter
	v.Name = Name(a.Server.ID)
	return v
}

// AskVoters asks all voters except self for their progress, in parallel, within AskTimeout.
func AskVoters(
	ctx context.Context, peers Peers, members Roster, configuration raft.Configuration, self raft.ServerID,
) []Answer {
	voters := raft.Configuration{}
	for _, s := range configuration.Servers {
		if s.Suffrage == raft.Voter {
			voters.Servers = append(voters.Servers, s)
		}
	}
	return AskOthers(ctx, peers, members, voters, self)
}

// AskOthers asks all members except self for their progress, in parallel, within AskTimeout.
func AskOthers(
	ctx context.Context, peers Peers, members Roster, configuration raft.Configuration, self raft.ServerID,
) []Answer {
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()
	var answers []Answer
	for _, s := range configuration.Servers {
		if s.ID != self {
			answers = append(answers, Answer{Server: s})
		}
	}
	var all sync.WaitGroup
	for i := range answers {
		a := &answers[i]
		all.Go(func() {
			a.Progress, a.Err = peers.Progress(ctx, KnownMember(members, a.Server))
			if a.Err == nil && a.Progress.ID != a.Server.ID {
				a.Err = fmt.Errorf("%s was asked for its progress, but %s answered at its address", a.Server.ID, a.Progress.ID)
			}
		})
	}
	all.Wait()
	return answers
}

// StatusPeers asks the members' operator services. Close it.
type StatusPeers struct {
	options []grpc.DialOption

	mu     sync.Mutex
	closed bool
	conns  map[string]*statusConn
}

type statusConn struct {
	*grpc.ClientConn
	usedAt time.Time
}

// unusedFor is how long a connection is kept without a request. Its member may have left or moved.
const unusedFor = time.Hour

// NewStatusPeers returns a StatusPeers that dials operator addresses with options.
func NewStatusPeers(options ...grpc.DialOption) *StatusPeers {
	return &StatusPeers{options: options, conns: map[string]*statusConn{}}
}

// Progress implements Peers. ctx must have a deadline.
func (p *StatusPeers) Progress(ctx context.Context, member roster.Member) (Progress, error) {
	s, err := p.Status(ctx, member)
	if err != nil {
		return Progress{}, err
	}
	progress := Progress{
		ID: raft.ServerID(s.GetId()), Term: s.GetTerm(), LastIndex: s.GetLastLogIndex(), Applied: s.GetAppliedIndex(),
		LowDisk: s.GetDisk().GetRoom() >= ballastv1.DiskRoom_DISK_ROOM_LOW, MemoryLimit: s.GetMemory().GetLimitBytes(),
		Version: s.GetVersion(), NewestVersion: s.GetNewestClusterVersion(), Unsearchable: s.GetUnsearchableEntries(),
		History: copies.Of(s), Voter: spare.VoterOf(s.GetName(), s),
	}
	progress.Leads = s.GetRaftState() == ballastv1.RaftState_RAFT_STATE_LEADER
	progress.Campaigns = s.GetRaftState() == ballastv1.RaftState_RAFT_STATE_CANDIDATE
	for _, m := range s.GetMembers() {
		progress.Members = append(progress.Members, raft.ServerID(m.GetId()))
	}
	return progress, nil
}

// Status asks a member for its status. ctx must have a deadline.
func (p *StatusPeers) Status(ctx context.Context, member roster.Member) (*ballastv1.StatusResponse, error) {
	conn, err := p.conn(member.OperatorAddress)
	if err != nil {
		return nil, err
	}
	return ballastv1.NewOperatorServiceClient(conn).Status(ctx, &ballastv1.StatusRequest{})
}

// reconnect shortens gRPC's pauses, which grow to two minutes. A member that is back would
// otherwise count as silent for that long, when leadership is handed over, a member is promoted, or
// the cluster version is raised.
func reconnect() grpc.ConnectParams {
	return grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: .2, MaxDelay: time.Second},
		MinConnectTimeout: AskTimeout,
	}
}

// conn returns the one connection to an address, and closes the unused ones.
func (p *StatusPeers) conn(address string) (*grpc.ClientConn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, outcome.Stopping()
	}
	if address == "" {
		return nil, fmt.Errorf("the member's operator address is not known: add the member again with all its addresses")
	}
	for other, conn := range p.conns {
		if time.Since(conn.usedAt) >= unusedFor {
			_ = conn.Close() // fails only if it is closed twice
			delete(p.conns, other)
		}
	}
	if conn, ok := p.conns[address]; ok {
		conn.usedAt = time.Now()
		return conn.ClientConn, nil
	}
	// A request that times out leaves the connection open, so only a ping detects a dead one.
	pings := grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second})
	conn, err := grpc.NewClient("passthrough:///"+address, append(slices.Clip(p.options), grpc.WithConnectParams(reconnect()), pings)...)
	if err != nil {
		return nil, fmt.Errorf("operator address %q: %w", address, err)
	}
	p.conns[address] = &statusConn{conn, time.Now()}
	return conn, nil
}

// Close closes all connections.
func (p *StatusPeers) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, conn := range p.conns {
		_ = conn.Close() // fails only if it is closed twice
	}
	p.conns = nil
}
