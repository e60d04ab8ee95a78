// Package transport carries hashicorp/raft's messages between the members of a cluster over gRPC.
//
// transport/README.md describes the design: one owner for each peer, a time limit for every
// wait, and protection against faults of the raft library. The package does not interpret log
// entries.
package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"

	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/pace"
)

// Transport is a raft.Transport. Call New, Register and raft.NewRaft to start, and StopCalls and
// raft's Shutdown, which calls Close, to stop.
type Transport struct {
	config      Config
	consumer    chan raft.RPC
	installs    installSlot     // incoming
	reloading   atomic.Bool     // this member is about to start again: see install_reload.go
	turns       installTurns    // outgoing
	pins        pins            // keep the log for outgoing snapshots
	transfers   transfers       // outgoing
	followers   followers       // what the others' answers say
	growth      logGrowth       // of the log, as sent
	sent        sent            // bytes of snapshots and journal sent so far
	serving     servingSlots    // of pages and journal, for others
	targets     transferTargets // of this member's transfers of leadership
	pace        *pace.Pace      // of all bulk data but the journal
	journalPace *pace.Pace      // of the journal, for members that lack it
	heard       reportedLatency // from the leader
	failover    failover
	elections   slowElections
	succession  succession

	// calls ends with StopCalls. That ends every call in progress, and every handler that still
	// waits for raft to take its message.
	calls     context.Context
	stopCalls context.CancelFunc
	// open ends with Close.
	open      context.Context
	stopOpen  context.CancelFunc
	closeOnce sync.Once
	closeErr  error

	// running counts handlers and their goroutines. It grows only while open, under mu.
	running sync.WaitGroup

	mu    sync.Mutex
	peers map[peerKey]*peer
	// moved has the addresses at which members were found, instead of those in its keys.
	moved map[peerKey]raft.ServerAddress
	// heartbeat is used only if its guard is off.
	heartbeat func(raft.RPC)
}

type peerKey struct {
	id      raft.ServerID
	address raft.ServerAddress
}

var (
	_ raft.Transport   = (*Transport)(nil)
	_ raft.WithPreVote = (*Transport)(nil)
	_ raft.WithClose   = (*Transport)(nil)
)

// New makes a transport. It does not open connections or serve calls yet.
func New(config Config) (*Transport, error) {
	config, err := config.complete()
	if err != nil {
		return nil, err
	}
	t := &Transport{
		config: config,
		// Unbuffered: raft answers every message that it has taken, and a message that still waits
		// is withdrawn with its call.
		consumer: make(chan raft.RPC),
		peers:    map[peerKey]*peer{},
		moved:    map[peerKey]raft.ServerAddress{},
		serving:  newServingSlots(),
	}
	slowest := float64(config.slowest(config.MaxTransfers))
	t.pace = pace.New(pace.Config{
		Busy: t.LatencyRatio, Limit: float64(config.TransferRate), Minimum: slowest, Share: paceShare,
		Start: paceStart, Growth: paceGrowth,
	})
	t.journalPace = pace.New(pace.Config{Busy: t.LatencyRatio, Minimum: journalLowest, Start: journalStart, Growth: paceGrowth})
	t.turns.most = config.MaxTransfers
	t.calls, t.stopCalls = context.WithCancel(context.Background())
	t.open, t.stopOpen = context.WithCancel(context.Background())
	return t, nil
}

// Register serves the members' calls on s, which must be made with ServerOptions. CurrentTerm must
// work before s starts to serve.
func (t *Transport) Register(s grpc.ServiceRegistrar) {
	raftv1.RegisterRaftServiceServer(s, &service{transport: t})
}

// StopCalls ends all calls to other members, refuses new ones, and answers the others' calls with
// UNAVAILABLE. Call it before raft.Shutdown, which waits for goroutines that wait for these calls.
// It does not wait.
func (t *Transport) StopCalls() {
	if guard.On("raft-shutdown") {
		t.stopCalls()
	}
}

// SetMaxTransfers changes how many members are brought up to date at once, at least 1. Current
// transfers continue.
func (t *Transport) SetMaxTransfers(most int) error {
	if most < 1 {
		return fmt.Errorf("transport: the limit on concurrent snapshot transfers must be at least 1, but is %d", most)
	}
	t.turns.set(most)
	return nil
}

// SetTransferRate limits all snapshots and pages that this member sends, together,
// in bytes per second. 0: no limit.
func (t *Transport) SetTransferRate(rate int) error {
	if err := t.config.checkPace(1, rate); err != nil {
		return err
	}
	t.pace.Set(float64(rate))
	return nil
}

// SetJournalRate limits the journal entries that this member sends to others that lack them, in
// bytes per second. 0: no limit.
func (t *Transport) SetJournalRate(rate int) error {
	if err := t.config.checkPace(1, rate); err != nil {
		return err
	}
	t.journalPace.Set(float64(rate))
	return nil
}

// Pace returns how fast this member may send to members that catch up.
func (t *Transport) Pace() pace.Status { return t.pace.Status() }

// Wait waits until the pace allows this many bytes. It is for bulk data that is sent outside the
// transport, because all of it shares one pace.
func (t *Transport) Wait(ctx context.Context, bytes int) error { return t.pace.Wait(ctx, bytes) }

// Close stops calls, closes all connections and waits for running handlers. Raft calls it at the
// end of its shutdown. The gRPC server's owner stops the server, before or after.
func (t *Transport) Close() error {
	t.closeOnce.Do(func() {
		t.stopCalls()
		t.mu.Lock()
		t.stopOpen()
		peers := t.peers
		t.peers = nil
		t.mu.Unlock()
		var errs []error
		for _, p := range peers {
			errs = append(errs, p.close())
		}
		t.running.Wait()
		t.pins.close()
		t.closeErr = errors.Join(errs...)
	})
	return t.closeErr
}

// enter counts one more running goroutine. It returns false if the transport is closed.
func (t *Transport) enter() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open.Err() != nil {
		return false
	}
	t.running.Add(1)
	return true
}

func (t *Transport) peer(id raft.ServerID, address raft.ServerAddress) (*peer, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.calls.Err() != nil {
		return nil, raft.ErrTransportShutdown
	}
	address = cmp.Or(t.moved[peerKey{id, address}], address)
	key := peerKey{id, address}
	if p := t.peers[key]; p != nil {
		p.usedAt = time.Now()
		return p, nil
	}
	for other, p := range t.peers {
		if p.abandoned() {
			_ = p.close() // fails only if it is closed twice
			delete(t.peers, other)
		}
	}
	p, err := newPeer(t, id, address)
	if err != nil {
		return nil, err
	}
	t.peers[key] = p
	return p, nil
}

// Consumer returns the channel from which raft takes the members' messages.
func (t *Transport) Consumer() <-chan raft.RPC { return t.consumer }

// LocalAddr returns this member's address.
func (t *Transport) LocalAddr() raft.ServerAddress { return t.config.LocalAddress }

// EncodePeer converts an address to bytes.
func (t *Transport) EncodePeer(_ raft.ServerID, address raft.ServerAddress) []byte {
	return []byte(address)
}

// DecodePeer reverses EncodePeer.
func (t *Transport) DecodePeer(b []byte) raft.ServerAddress { return raft.ServerAddress(b) }

// SetHeartbeatHandler does nothing. Raft's handler would change term and state in the caller's
// goroutine, in parallel with raft's main loop. Replicas could then commit different entries. Here,
// heartbeats go through the main loop like all messages.
func (t *Transport) SetHeartbeatHandler(handler func(raft.RPC)) {
	if guard.On("heartbeat-main-loop") {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heartbeat = handler
}

// AppendEntries sends one append and waits for its answer. If the entries do not fit in one
// message, it shortens args.Entries to those that it sends, because raft reads from args afterwards
// what was sent. An append that fails is retried, unless it is a heartbeat.
func (t *Transport) AppendEntries(
	id raft.ServerID, address raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	p, err := t.peer(id, address)
	if err != nil {
		return err
	}
	if isHeartbeat(args) {
		m, began := p.appendMessage(args), time.Now()
		answer, err := call(p, p.control, "heartbeat", t.config.Timeouts.Heartbeat, raftv1.RaftServiceClient.AppendEntries, m)
		t.followers.note(id, args, answer, time.Now())
		if err == nil {
			p.window.noteHeartbeat(time.Since(began))
		}
		return finish(resp, appendAnswerFromWire)(answer, err)
	}
	if err := t.config.shorten(args); err != nil {
		return p.failed("append", err)
	}
	answer, err := replication{t, id, address, args.Term}.deliverAppend(p, args)
	t.followers.note(id, args, answer, time.Now())
	if err := finish(resp, appendAnswerFromWire)(answer, err); err != nil {
		return err
	}
	return t.storedHere(t.calls, args, resp)
}

// storedHere waits until this member's own disk has the entries that another member has stored.
// Raft assumes that it has.
func (t *Transport) storedHere(ctx context.Context, r *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) error {
	if len(r.Entries) == 0 || !answer.Success || !guard.On("own-disk") {
		return nil
	}
	return t.config.Stored(ctx, r.Entries[len(r.Entries)-1].Index)
}

// isHeartbeat reports whether raft sent a request only as a sign of life.
func isHeartbeat(r *raft.AppendEntriesRequest) bool {
	return r.Term != 0 && r.PrevLogEntry == 0 && r.PrevLogTerm == 0 && len(r.Entries) == 0 && r.LeaderCommitIndex == 0
}

// finish copies a call's answer to raft's struct. On an error, the struct stays unchanged.
func finish[A, R any](to *R, from func(*A) R) func(*A, error) error {
	return func(answer *A, err error) error {
		if err == nil {
			*to = from(answer)
		}
		return err
	}
}

// RequestVote asks for a vote.
func (t *Transport) RequestVote(
	id raft.ServerID, address raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse,
) error {
	p, err := t.peer(id, address)
	if err != nil {
		return err
	}
	t.elections.backVoted(voteCandidacy(args))
	if err := t.config.BeforeVote(t.calls, id, p.address); err != nil {
		return err
	}
	m, asked := voteToWire(p.envelope(), args), time.Now()
	answer, err := call(p, p.control, "vote request", voteLimitFactor*t.config.Timeouts.Vote, raftv1.RaftServiceClient.RequestVote, m)
	if answer.GetGranted() {
		t.elections.noteVote(time.Since(asked))
	}
	return finish(resp, voteAnswerFromWire)(answer, err)
}

// RequestPreVote asks whether the peer would vote for this member. If the peer does not support
// pre-vote, the error contains "unexpected command", which raft counts as a yes.
func (t *Transport) RequestPreVote(
	id raft.ServerID, address raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	p, err := t.peer(id, address)
	if err != nil {
		return err
	}
	if err := t.config.BeforePreVote(); err != nil {
		return err
	}
	if !t.mayBack(preVoteCandidacy(args)) {
		return errBacksAnother
	}
	m := preVoteToWire(p.envelope(), args)
	answer, err := call(p, p.control, "pre-vote request", t.config.Timeouts.Vote, raftv1.RaftServiceClient.RequestPreVote, m)
	if answer.GetGranted() {
		t.back(preVoteCandidacy(args))
	}
	return preVoteError(finish(resp, preVoteAnswerFromWire)(answer, err))
}

// TimeoutNow makes the peer start an election, so that it becomes the next leader.
func (t *Transport) TimeoutNow(
	id raft.ServerID, address raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse,
) error {
	p, err := t.peer(id, address)
	if err != nil {
		return err
	}
	m := timeoutNowToWire(p.envelope(), args)
	m.ByOperator = t.succession.byOperator.Load()
	return finish(resp, timeoutNowAnswerFromWire)(call(p, p.control, "transfer of leadership", t.config.Timeouts.Vote,
		raftv1.RaftServiceClient.TimeoutNow, m))
}

// AppendEntriesPipeline opens a pipeline of appends. While the member still catches up, it refuses,
// and raft asks again after its next round of single appends.
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, address raft.ServerAddress) (raft.AppendPipeline, error) {
	p, err := t.peer(id, address)
	if err != nil {
		return nil, err
	}
	if !p.window.caughtUp() {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	return openPipeline(p)
}

// InstallSnapshot offers a snapshot, whose manifest is read from data. It waits until the peer has
// pulled what it lacks and its raft has installed the snapshot. If Config.MaxTransfers are already
// running, it first waits for its turn, without reading data. If the transfer fails, it closes data
// and waits until the peer can be reached.
func (t *Transport) InstallSnapshot(
	id raft.ServerID, address raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader,
) error {
	p, err := t.peer(id, address)
	if err != nil {
		return err
	}
	answer, err := p.sendSnapshot(args, data)
	if err != nil {
		replication{t, id, address, args.Term}.awaitMember(data)
	}
	return finish(resp, installAnswerFromWire)(answer, err)
}

// ConfirmTerm asks a member for its current term, as one vote in a read-index round. The member
// reads it after the question has arrived, without waiting for raft's main loop. It does not wait
// for an unreachable member.
func (t *Transport) ConfirmTerm(ctx context.Context, id raft.ServerID, address raft.ServerAddress) (uint64, error) {
	answer, err := t.confirm(ctx, id, address)
	return answer.GetTerm(), err
}

// ReadClock asks a member for the time of its clock, and for the first of its Config.Times. It does
// not wait for an unreachable member.
func (t *Transport) ReadClock(ctx context.Context, id raft.ServerID, address raft.ServerAddress) (own time.Time, stamp int64, _ error) {
	answer, err := t.confirm(ctx, id, address)
	return time.Unix(0, answer.GetClock()), answer.GetClusterTime(), err
}

func (t *Transport) confirm(ctx context.Context, id raft.ServerID, address raft.ServerAddress) (*raftv1.ConfirmTermResponse, error) {
	p, err := t.peer(id, address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, t.config.Timeouts.Confirm)
	defer cancel()
	defer context.AfterFunc(t.calls, cancel)()
	answer, err := p.control.client.ConfirmTerm(ctx, &raftv1.ConfirmTermRequest{Envelope: p.envelope()})
	if err != nil {
		return nil, p.callError(ctx, "confirmation of the term", err)
	}
	return answer, nil
}
