package transport

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// Raft knows only whether heartbeats are answered. It keeps a leader that cannot serve, and gives
// up a good one if its followers' disks are slow. This file corrects both.

// Fitness knows the members that a majority finds unable to serve. Its methods must not wait.
type Fitness interface {
	// Deposes reports whether a leader must be replaced.
	Deposes(leader raft.ServerID, term uint64) bool
	// Bars reports whether a member must not be elected.
	Bars(id raft.ServerID) bool
}

type allFit struct{}

func (allFit) Deposes(raft.ServerID, uint64) bool { return false }
func (allFit) Bars(raft.ServerID) bool            { return false }

var errUnwell = errors.New("a majority of the voters finds the sender unwell, so the sender must not lead: ballast status names the cause")

// admitLeader refuses an append of a leader that must be replaced, and starts an early election.
func (t *Transport) admitLeader(m *raftv1.AppendEntriesRequest) error {
	if !t.config.Fitness.Deposes(raft.ServerID(m.GetHeader().GetId()), m.GetTerm()) {
		return nil
	}
	t.checkLeaderSoon()
	return raftError(errUnwell)
}

// heartbeatWait is how long a heartbeat waits for a raft that is writing its log.
const heartbeatWait = 100 * time.Millisecond

// answerAppend returns raft's answer to an append. While raft waits for its disk, a heartbeat of
// the current term is answered in its place. That changes no state here, and the leader uses the
// answer only to decide whether to step down.
func (t *Transport) answerAppend(ctx context.Context, r *raft.AppendEntriesRequest) (*raftv1.AppendEntriesResponse, error) {
	for t.config.Writing != nil && isHeartbeat(r) && r.Term == t.config.CurrentTerm() {
		brief, cancel := context.WithTimeout(ctx, heartbeatWait)
		answer, err := exchange(brief, t, r, appendAnswerToWire)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return answer, err
		}
		if t.config.Writing() && r.Term == t.config.CurrentTerm() {
			return appendAnswerToWire(&raft.AppendEntriesResponse{RPCHeader: t.raftHeader(), Term: r.Term, Success: true}), nil
		}
	}
	return exchange(ctx, t, r, appendAnswerToWire)
}
