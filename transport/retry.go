package transport

import (
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// Raft doubles its pause after each failed append or snapshot, up to 10 s, and nothing interrupts
// that pause. A member that returns would wait as long for the log. So the transport retries by
// itself, and raft sees a failure only once it has something else to do.
//
// Only raft's goroutine for that one member waits meanwhile. Heartbeats have their own goroutine,
// and a retry is no contact, so the leader's lease is not affected.

const (
	// The pause between two tries doubles from firstRetry to maxRetry. A try itself waits for an
	// unreachable member, so the pause matters only if the member refuses.
	firstRetry = 10 * time.Millisecond
	maxRetry   = 250 * time.Millisecond
)

// replication is raft's work for one member in one term.
type replication struct {
	transport *Transport
	id        raft.ServerID
	address   raft.ServerAddress
	term      uint64
}

// mayRetry reports whether raft has nothing to do for the member but to try again.
func (r replication) mayRetry() bool {
	t := r.transport
	if !guard.On("retry") || t.calls.Err() != nil || t.leads(r.term) != nil {
		return false
	}
	if guard.On("retry-beside-transfer") && t.targets.has(r.id, r.term) {
		return false
	}
	return slices.ContainsFunc(t.config.Servers(), func(s raft.Server) bool { return s.ID == r.id && s.Address == r.address })
}

// retry calls try until it reports that it is done. As soon as mayRetry is false, retry ends the
// current try and returns.
func (r replication) retry(try func(context.Context, *peer) (done bool)) {
	ctx, cancel := context.WithCancel(r.transport.calls)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	watching.Go(func() {
		defer cancel()
		for wait.For(ctx, termCheck) == nil && r.mayRetry() {
		}
	})
	for pause := firstRetry; wait.For(ctx, pause) == nil; pause = min(2*pause, maxRetry) {
		p, err := r.transport.peer(r.id, r.address) // the member may have been redirected
		if err != nil || try(ctx, p) {
			return
		}
	}
}

// deliverAppend sends an append until the member answers it. It gives up when the entries have left
// the log, because raft must then send a snapshot.
func (r replication) deliverAppend(p *peer, args *raft.AppendEntriesRequest) (*raftv1.AppendEntriesResponse, error) {
	t := r.transport
	answer, err := p.sendAppend(t.calls, args)
	if err == nil || !r.mayRetry() {
		return answer, err
	}
	t.config.Logger.Warn("a member does not take log entries; retrying until it does", "peer", r.id, "error", err)
	r.retry(func(ctx context.Context, p *peer) bool {
		if !t.config.hasEntries(args) {
			return true
		}
		p.window.shorten(args)
		answer, err = p.sendAppend(ctx, args)
		return err == nil
	})
	if err == nil {
		t.config.Logger.Info("a member answers appends again", "peer", r.id)
	}
	return answer, err
}

// hasEntries reports whether the log still has the entries of an append.
func (c *Config) hasEntries(r *raft.AppendEntriesRequest) bool {
	return len(r.Entries) == 0 || c.GetLog == nil || c.GetLog(r.Entries[0].Index, new(raft.Log)) == nil
}

// awaitMember follows a snapshot that has failed, and waits until the member can be reached. Raft
// then offers its newest snapshot. awaitMember closes the failed one, whose files could otherwise
// not be deleted meanwhile.
func (r replication) awaitMember(snapshot io.Reader) {
	if !r.mayRetry() {
		return
	}
	if closer, ok := snapshot.(io.Closer); ok {
		_ = closer.Close() // it was only read, and raft closes it again
	}
	r.retry(func(ctx context.Context, p *peer) bool {
		ctx, cancel := context.WithTimeout(ctx, r.transport.config.Timeouts.Confirm)
		defer cancel()
		question := &raftv1.ConfirmTermRequest{Envelope: p.envelope()}
		_, err := callUntil(ctx, p, p.installs, "confirmation of the term", raftv1.RaftServiceClient.ConfirmTerm, question)
		return err == nil
	})
}

// Raft is a raft that tells its transport about transfers of leadership.
type Raft struct {
	*raft.Raft
	transport *Transport
}

// Wrap returns what a member with Config.Servers must use in place of r.
func (t *Transport) Wrap(r *raft.Raft) *Raft { return &Raft{r, t} }

// LeadershipTransferToServer is raft's method, but first ends the retries for the target.
//
// A transfer sends a request to raft's goroutine for the target. If that goroutine has not taken
// the request of an earlier transfer, raft refuses all writes until it does (hashicorp/raft#696).
// Raft does not show when that is, so there are no retries for the rest of the term.
func (r *Raft) LeadershipTransferToServer(id raft.ServerID, address raft.ServerAddress) raft.Future {
	r.transport.targets.add(id, r.CurrentTerm())
	return r.Raft.LeadershipTransferToServer(id, address)
}

// transferTargets has the last term in which this member has tried to hand the lead to each other
// member.
type transferTargets struct {
	mu    sync.Mutex
	terms map[raft.ServerID]uint64
}

func (t *transferTargets) add(id raft.ServerID, term uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.terms == nil {
		t.terms = map[raft.ServerID]uint64{}
	}
	t.terms[id] = term
}

func (t *transferTargets) has(id raft.ServerID, term uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.terms[id] == term
}
