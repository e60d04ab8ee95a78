package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/guard"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// service answers the other members.
type service struct {
	raftv1.UnimplementedRaftServiceServer
	transport *Transport

	mu       sync.Mutex
	refusals map[string]struct{} // already logged
}

// maxRefusalsLogged bounds how many refusals logRefusal remembers.
const maxRefusalsLogged = 64

// admit refuses a message that is not for this member.
func (s *service) admit(ctx context.Context, e *raftv1.Envelope, from *raftv1.Header) error {
	var id []byte
	if from != nil {
		id = from.GetId()
	}
	err := s.admitID(ctx, e, id)
	if err != nil && from != nil && string(e.GetClusterId()) == string(s.transport.config.ClusterID[:]) &&
		s.transport.config.checkCaller(ctx, id) == nil {
		s.transport.config.Misaddressed(raft.ServerID(id), raft.ServerAddress(from.GetAddr()))
	}
	return err
}

func (s *service) admitID(ctx context.Context, e *raftv1.Envelope, id []byte) error {
	err := s.transport.config.check(e, id)
	if err == nil {
		err = s.transport.config.checkCaller(ctx, id)
	}
	if err == nil {
		return nil
	}
	s.logRefusal(string(id), err)
	return refuse(err)
}

// logRefusal logs each refusal once. A refused member repeats its message many times a second.
func (s *service) logRefusal(from string, why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := from + why.Error()
	if _, said := s.refusals[key]; said {
		return
	}
	if s.refusals == nil || len(s.refusals) >= maxRefusalsLogged {
		s.refusals = map[string]struct{}{}
	}
	s.refusals[key] = struct{}{}
	s.transport.config.Logger.Warn("messages refused", "from", from, "reason", why)
}

// ask gives raft a message and waits for the answer, until the caller leaves or the transport
// stops.
func (t *Transport) ask(ctx context.Context, command any) (any, error) {
	answer := make(chan raft.RPCResponse, 1)
	if err := t.hand(ctx, raft.RPC{Command: command, RespChan: answer}); err != nil {
		return nil, err
	}
	select {
	case r := <-answer:
		if r.Error != nil {
			return nil, raftError(r.Error)
		}
		return r.Response, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-t.calls.Done():
		return nil, stopping()
	}
}

// hand waits until raft's main loop takes a message. Heartbeats wait like all others.
func (t *Transport) hand(ctx context.Context, rpc raft.RPC) error {
	if !guard.On("heartbeat-main-loop") && t.fastHeartbeat(rpc) {
		return nil
	}
	select {
	case t.consumer <- rpc:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-t.calls.Done():
		return stopping()
	}
}

// fastHeartbeat handles a heartbeat as the raft library does by default. It exists for the test
// that shows why this is unsafe.
func (t *Transport) fastHeartbeat(rpc raft.RPC) bool {
	r, ok := rpc.Command.(*raft.AppendEntriesRequest)
	if !ok || !isHeartbeat(r) {
		return false
	}
	t.mu.Lock()
	handler := t.heartbeat
	t.mu.Unlock()
	if handler == nil {
		return false
	}
	handler(rpc)
	return true
}

// exchange asks raft and converts the answer. It checks the answer's type, so that an error in raft
// cannot crash the handler.
func exchange[R, A any](ctx context.Context, t *Transport, command any, toWire func(*R) *A) (*A, error) {
	if !t.enter() {
		return nil, stopping()
	}
	defer t.running.Done()
	answer, err := t.ask(ctx, command)
	if err != nil {
		return nil, err
	}
	r, ok := answer.(*R)
	if !ok {
		return nil, raftError(fmt.Errorf("expected raft to answer with %T, found %T", r, answer))
	}
	return toWire(r), nil
}

// AppendEntries implements raftv1.RaftServiceServer.
func (s *service) AppendEntries(ctx context.Context, m *raftv1.AppendEntriesRequest) (*raftv1.AppendEntriesResponse, error) {
	if err := s.admit(ctx, m.GetEnvelope(), m.GetHeader()); err != nil {
		return nil, err
	}
	if err := s.transport.admitLeader(m); err != nil {
		return nil, err
	}
	s.transport.heard.note(m, time.Now())
	s.transport.watchSilence()
	if m.GetTerm() >= s.transport.config.CurrentTerm() { // a former leader may have slept
		s.transport.config.LeaderTimes(m.GetClusterTime(), m.GetMedianTime())
	}
	if len(m.GetEntries()) > 0 {
		if err := s.transport.config.Room(); err != nil {
			return nil, raftError(err)
		}
	}
	r, err := appendFromWire(m)
	if err != nil {
		return nil, invalid(err)
	}
	defer releaseAppend(r)
	if err := s.admitAppend(m.GetEnvelope(), r); err != nil {
		return nil, err
	}
	if index, term := s.transport.config.Covered(r.PrevLogEntry); index > 0 {
		skipCovered(r, index, term)
	}
	answer, err := s.transport.answerAppend(ctx, r)
	if err == nil {
		told := s.transport.config.Tell()
		answer.SettledMark, answer.DamagedSnapshot = told.Settled, told.Outdated
		answer.SendsJournal = s.transport.journalPace.Felt(0)
	}
	return answer, err
}

// RequestVote implements raftv1.RaftServiceServer.
func (s *service) RequestVote(ctx context.Context, m *raftv1.RequestVoteRequest) (*raftv1.RequestVoteResponse, error) {
	if err := s.admit(ctx, m.GetEnvelope(), m.GetHeader()); err != nil {
		return nil, err
	}
	r := voteFromWire(m)
	if err := s.transport.config.BeforeVote(ctx, raft.ServerID(r.ID), raft.ServerAddress(r.Addr)); err != nil {
		return nil, refuse(err)
	}
	s.transport.back(voteCandidacy(r)) // a pre-vote that waits behind this vote is answered first
	s.transport.unblockVote(r)
	answer, err := exchange(ctx, s.transport, r, voteAnswerToWire)
	if answer.GetGranted() {
		s.transport.elections.backVoted(voteCandidacy(r))
	}
	return answer, err
}

// RequestPreVote implements raftv1.RaftServiceServer.
func (s *service) RequestPreVote(ctx context.Context, m *raftv1.RequestPreVoteRequest) (*raftv1.RequestPreVoteResponse, error) {
	if err := s.admit(ctx, m.GetEnvelope(), m.GetHeader()); err != nil {
		return nil, err
	}
	if err := s.transport.config.BeforePreVote(); err != nil {
		return nil, refuse(err)
	}
	r := preVoteFromWire(m)
	if s.transport.config.Fitness.Bars(raft.ServerID(r.ID)) {
		return nil, raftError(errUnwell)
	}
	at := s.transport.config.Position()
	if s.transport.outranks(at, r) {
		return preVoteAnswerToWire(&raft.RequestPreVoteResponse{RPCHeader: s.transport.raftHeader(), Term: r.Term}), nil
	}
	s.transport.unblockPreVote(at, r)
	answer, err := exchange(ctx, s.transport, r, preVoteAnswerToWire)
	if err == nil && !answer.GetGranted() {
		s.transport.refusedPreVote()
	}
	if answer.GetGranted() {
		answer.Granted = s.transport.back(preVoteCandidacy(r))
	}
	return answer, err
}

// TimeoutNow implements raftv1.RaftServiceServer.
func (s *service) TimeoutNow(ctx context.Context, m *raftv1.TimeoutNowRequest) (*raftv1.TimeoutNowResponse, error) {
	if err := s.admit(ctx, m.GetEnvelope(), m.GetHeader()); err != nil {
		return nil, err
	}
	if m.GetByOperator() {
		s.transport.succession.chosenTerm.Store(s.transport.config.CurrentTerm() + 1)
	}
	return exchange(ctx, s.transport, timeoutNowFromWire(m), timeoutNowAnswerToWire)
}

// ConfirmTerm implements raftv1.RaftServiceServer. It must read the term after the question has
// arrived, as it does here.
func (s *service) ConfirmTerm(ctx context.Context, m *raftv1.ConfirmTermRequest) (*raftv1.ConfirmTermResponse, error) {
	if err := s.admitID(ctx, m.GetEnvelope(), nil); err != nil {
		return nil, err
	}
	config := &s.transport.config
	stamp, _ := config.Times()
	return &raftv1.ConfirmTermResponse{Term: config.CurrentTerm(), Clock: config.Clock().UnixNano(), ClusterTime: stamp}, nil
}

// AppendEntriesPipeline implements raftv1.RaftServiceServer. It answers appends one after the other
// until one is rejected. They are read in a separate goroutine, so that the handler can end when
// the transport stops. gRPC then ends the stream, and with it that goroutine.
func (s *service) AppendEntriesPipeline(stream raftv1.RaftService_AppendEntriesPipelineServer) error {
	t := s.transport
	if !t.enter() {
		return stopping()
	}
	defer t.running.Done()
	t.failover.pipelines.Add(1)
	defer t.failover.pipelines.Add(-1)
	served := make(chan error, 1)
	t.running.Go(func() { served <- s.serveAppends(stream) })
	select {
	case err := <-served:
		if err != nil && stream.Context().Err() != nil { // the other end has gone
			t.running.Go(t.checkLeaderInTurn)
		}
		return err
	case <-t.calls.Done():
		return stopping()
	}
}

func (s *service) serveAppends(stream raftv1.RaftService_AppendEntriesPipelineServer) error {
	for {
		m, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		answer, err := s.AppendEntries(stream.Context(), m.GetRequest())
		if err != nil {
			return err
		}
		if err := stream.Send(&raftv1.AppendEntriesPipelineResponse{Response: answer}); err != nil || !answer.GetSuccess() {
			return err
		}
	}
}

// skipCovered removes those entries from a leader's request that this member's snapshot, of index
// and term, contains. They are committed, so the leader has the same. Raft then compares the rest
// with the snapshot.
//
// This is for a member that took in a snapshot by itself and so lacks the older entries. A leader
// that still has its whole log would never find a common entry with it: raft only steps backwards
// from entry to entry, never forward to the snapshot.
func skipCovered(r *raft.AppendEntriesRequest, index, term uint64) {
	if isHeartbeat(r) || r.PrevLogEntry >= index {
		return
	}
	skip := min(index-r.PrevLogEntry, uint64(len(r.Entries)))
	if skip > 0 && r.Entries[skip-1].Index != r.PrevLogEntry+skip {
		return // raft refuses it
	}
	r.PrevLogEntry, r.PrevLogTerm, r.Entries = index, term, r.Entries[skip:]
	// Raft would commit its own later entries too, although the leader has not confirmed them.
	r.LeaderCommitIndex = min(r.LeaderCommitIndex, index+uint64(len(r.Entries)))
}

// received is one message of a stream, or the error that ended it.
type received[M any] struct {
	message *M
	err     error
}

// incoming is a stream of messages.
type incoming[M any] interface {
	Recv() (*M, error)
	Context() context.Context
}

// receive reads a stream in its own goroutine. The handler can then wait for other things too, and
// the next message is decoded while raft works on the current one. The goroutine ends with the
// handler, because gRPC then ends the stream's context, and Close waits for it. The handler must
// have called enter.
func receive[M any](t *Transport, stream incoming[M]) <-chan received[M] {
	messages := make(chan received[M])
	t.running.Go(func() {
		for {
			m, err := stream.Recv()
			select {
			case messages <- received[M]{m, err}:
			case <-stream.Context().Done():
				return
			}
			if err != nil {
				return
			}
		}
	})
	return messages
}
