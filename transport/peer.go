package transport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"github.com/ballastdb/ballast/internal/guard"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// peer owns everything that goes to one member at one address: its connections, and a time limit
// for every wait.
type peer struct {
	transport   *Transport
	id          raft.ServerID
	address     raft.ServerAddress
	incarnation [16]byte

	// control carries small, urgent calls: heartbeats, votes, confirmations. appends carries
	// entries, installs carries a snapshot. Each has its own connection, so that none waits behind
	// another's data.
	control, appends, installs *link
	// usedAt is when it was last looked up. The transport's mutex guards it.
	usedAt time.Time
	window window
}

func newPeer(t *Transport, id raft.ServerID, address raft.ServerAddress) (*peer, error) {
	name, incarnation, err := ParseServerID(id)
	if err != nil {
		return nil, err
	}
	p := &peer{transport: t, id: id, address: address, incarnation: incarnation, usedAt: time.Now()}
	for _, l := range []**link{&p.control, &p.appends, &p.installs} {
		if *l, err = newLink(&t.config, name, string(address)); err != nil {
			return nil, errors.Join(fmt.Errorf("peer %s at %s: %w", id, address, err), p.close())
		}
	}
	return p, nil
}

// abandoned reports whether no call has begun for an hour and none is open, as happens when a
// member has left or moved.
func (p *peer) abandoned() bool {
	active := func(l *link) bool { return l.connection.GetState() != connectivity.Idle }
	return time.Since(p.usedAt) >= time.Hour && !slices.ContainsFunc([]*link{p.control, p.appends, p.installs}, active)
}

func (p *peer) close() error {
	var errs []error
	for _, l := range []*link{p.control, p.appends, p.installs} {
		if l != nil {
			errs = append(errs, l.connection.Close())
		}
	}
	return errors.Join(errs...)
}

func (p *peer) envelope() *raftv1.Envelope { return p.transport.config.envelope(p.incarnation) }

// method is one of RaftServiceClient's unary methods.
type method[Q, A any] func(raftv1.RaftServiceClient, context.Context, *Q, ...grpc.CallOption) (*A, error)

// call makes one call with a time limit. Within that limit, it waits for an unreachable peer. If it
// failed at once, raft would double its pause each time, and a peer that is back would wait for
// seconds.
func call[Q, A any](p *peer, l *link, what string, limit time.Duration, m method[Q, A], request *Q) (*A, error) {
	ctx, cancel := context.WithTimeout(p.transport.calls, limit)
	defer cancel()
	return callUntil(ctx, p, l, what, m, request)
}

// callUntil is call with a context that ends with the cause context.DeadlineExceeded.
func callUntil[Q, A any](ctx context.Context, p *peer, l *link, what string, m method[Q, A], request *Q) (*A, error) {
	answer, err := m(l.client, ctx, request, grpc.WaitForReady(guard.On("back-off")))
	if err == nil {
		return answer, nil
	}
	if errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
		p.probe(l)
	}
	return nil, p.callError(ctx, what, err)
}

// sendAppend sends one append in bursts, and waits for as long as its bytes move. If the peer
// catches up, the append is first fitted to the peer's window.
func (p *peer) sendAppend(ctx context.Context, r *raft.AppendEntriesRequest) (*raftv1.AppendEntriesResponse, error) {
	t := p.transport
	if catchesUp(r) {
		p.window.shorten(r)
	}
	if isFull(r) {
		t.config.extend(r, min(p.window.bytes(), t.config.MaxAppendBytes))
	}
	bytes := appendBytes(r.Entries)
	m := p.appendMessage(r)
	m.LeaderCommitIndex = provenCommit(r)
	began, before := time.Now(), t.growth.read()
	socket := p.appends.socket.get()
	if bytes > minBurst {
		defer p.inBursts(r)()
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer p.appends.onStall(t.config.Timeouts.forAppend(bytes), func() { cancel(context.DeadlineExceeded) })()
	answer, err := callUntil(ctx, p, p.appends, "append", raftv1.RaftServiceClient.AppendEntries, m)
	if !answer.GetSuccess() || socket != p.appends.socket.get() {
		p.appends.socket.bursts.reset()
		p.window.restart()
	} else {
		p.window.adapt(len(r.Entries), bytes, time.Since(began), t.growth.read()-before)
	}
	return answer, err
}

// probe runs after a call was not answered in time. It finds out whether the connection is dead or
// raft is merely busy: a peer can confirm its term without raft. A dead connection is closed, and
// gRPC opens another. Otherwise, after a partition, TCP would retransmit ever more slowly and delay
// every call.
func (p *peer) probe(l *link) {
	socket := l.socket.get()
	if socket == nil || p.transport.calls.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(p.transport.calls, p.transport.config.Timeouts.Probe)
	defer cancel()
	appended := p.appends.progress()
	_, err := l.client.ConfirmTerm(ctx, &raftv1.ConfirmTermRequest{Envelope: p.envelope()})
	if err == nil || !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return
	}
	p.transport.config.Logger.Info("replacing a connection on which the peer does not answer", "peer", p.id, "address", p.address)
	_ = socket.Close()
	// The append connection is then dead too, unless its data has crowded out the probe. Appends
	// have long time limits and would notice it late. A paced append is left to its own limit: a
	// proxy may hide its progress, and every repetition would end in the same way.
	if l != p.control || p.appends.socket.bursts.active() {
		return
	}
	if now := p.appends.progress(); now.socket != nil && !now.movedSince(appended) {
		_ = now.socket.Close()
	}
}
