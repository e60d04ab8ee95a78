package transport

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"

	"github.com/ballastdb/ballast/internal/guard"
)

// answerBacklog is how many appends may be sent before raft takes their answers. Raft takes answers
// whenever it runs.
const answerBacklog = 64

// pipeline sends appends back to back on one stream.
//
// The raft library's own pipeline can hang for ever. After a rejected append, raft takes no more
// answers, while its sender waits inside AppendEntries for an answer to be taken. Here, the end of
// the pipeline wakes everything that waits, and the goroutine that reads answers never waits for
// raft.
//
// Raft never sees an append that failed. It would count any answer, even a failed one, as a sign of
// life. It learns of the failure at its next send, at most its CommitTimeout later.
type pipeline struct {
	peer   *peer
	stream grpc.BidiStreamingClient[raftv1.AppendEntriesPipelineRequest, raftv1.AppendEntriesPipelineResponse]
	ctx    context.Context // the stream's; its cause is why the pipeline ended
	end    context.CancelCauseFunc
	// closed ends when raft wants no more answers. A pipeline that has ended still delivers the
	// answers that came before.
	closed context.Context
	close  context.CancelFunc
	// gathered is when the last append was sent. Only AppendEntries uses it, which raft calls from
	// one goroutine.
	gathered time.Time
	// notice is the last append if it had no entries, and noticed when it was sent. Only
	// AppendEntries uses them.
	notice  commitNotice
	noticed time.Time

	// An append occupies a place in flight until it is answered, and one in untaken until raft has
	// taken the answer. inFlight and answered have the same capacities, so sending to them never
	// blocks.
	flight   *flight
	untaken  chan struct{}
	inFlight chan *appendFuture // from sender to reader, in the order sent
	answered chan *appendFuture // from reader to deliverer
	taken    chan raft.AppendFuture
	behind   atomic.Int32 // answers that wait in the deliverer

	readerDone chan struct{}
	delivery   sync.WaitGroup
}

// appendFuture is one append of raft, sent as one or more messages.
type appendFuture struct {
	started time.Time
	request *raft.AppendEntriesRequest
	answer  *raft.AppendEntriesResponse
	parts   int
	bytes   int
	// logBytes is the count of the log's growth when the append was sent.
	logBytes int
	done     chan struct{}
	err      error
}

func (f *appendFuture) Error() error                          { <-f.done; return f.err }
func (f *appendFuture) Start() time.Time                      { return f.started }
func (f *appendFuture) Request() *raft.AppendEntriesRequest   { return f.request }
func (f *appendFuture) Response() *raft.AppendEntriesResponse { return f.answer }

func (f *appendFuture) finish(err error) {
	f.err = err
	close(f.done)
}

func openPipeline(p *peer) (*pipeline, error) {
	ctx, end := context.WithCancelCause(p.transport.calls)
	// The stream outlives the wait for its opening, so a timer bounds the wait, not the context.
	timer := time.AfterFunc(p.transport.config.Timeouts.Append, func() { end(errUnreachable) })
	stream, err := p.appends.client.AppendEntriesPipeline(ctx, grpc.WaitForReady(true))
	if !timer.Stop() && err == nil {
		err = errUnreachable
	}
	if err != nil {
		err = p.callError(ctx, "append pipeline", err)
		end(err)
		return nil, err
	}
	// This call turns off gRPC's transparent retry, which would wait for an absent member while it
	// holds a lock that Send needs. The pipeline fails instead, and raft goes on without it.
	stream.Context()
	l := &pipeline{
		peer: p, stream: stream, ctx: ctx, end: end,
		flight:   newFlight(p.window.roundTrip),
		untaken:  make(chan struct{}, answerBacklog),
		inFlight: make(chan *appendFuture, maxDepth),
		answered: make(chan *appendFuture, answerBacklog),
		taken:    make(chan raft.AppendFuture),

		readerDone: make(chan struct{}),
		gathered:   time.Now(),
	}
	l.closed, l.close = context.WithCancel(p.transport.calls)
	go l.readAnswers()
	l.delivery.Go(l.deliver)
	return l, nil
}

// AppendEntries sends an append once there is room in flight, and may add entries to args. If the
// pipeline has ended, it fails at once.
func (l *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if l.repeats(args) {
		f := &appendFuture{started: time.Now(), request: args, answer: resp, done: make(chan struct{})}
		f.finish(errRepeated)
		return f, nil
	}
	loaded := time.Now()
	if err := l.takePlace(); err != nil {
		return nil, err
	}
	t := l.peer.transport
	if isFull(args) || time.Since(loaded) > minSpacing { // later entries would wait for another sync
		t.config.extend(args, l.peer.window.bytes())
	}
	parts, err := t.config.split(args)
	if err != nil {
		<-l.untaken
		return nil, l.peer.failed("append", err)
	}
	f := &appendFuture{
		started: time.Now(), request: args, answer: resp, logBytes: t.growth.read(),
		parts: len(parts), bytes: appendBytes(args.Entries), done: make(chan struct{}),
	}
	if !l.peer.appends.socket.bursts.fits(f.bytes) {
		l.pace(f)
	}
	l.flight.launch(f.bytes)
	l.inFlight <- f // from here on, the reader bounds the time for sending
	for _, part := range parts {
		m := l.peer.appendMessage(part)
		m.LeaderCommitIndex = provenCommit(part)
		if err := l.stream.Send(&raftv1.AppendEntriesPipelineRequest{Request: m}); err != nil {
			if !errors.Is(err, io.EOF) { // EOF: the peer ended the stream, and the reader learns why
				l.end(err)
			}
			return nil, l.abandon(f)
		}
	}
	if l.ctx.Err() != nil { // if it ended before f was queued, nothing else would finish f
		return nil, l.abandon(f)
	}
	l.gather(args)
	return f, nil
}

// pace has an append written in bursts. On a wide link, one burst soon fits every append.
func (l *pipeline) pace(f *appendFuture) {
	end := l.peer.inBursts(f.request)
	go func() {
		defer end()
		select {
		case <-f.done:
		case <-l.ctx.Done():
		}
	}()
}

// commitNotice is the content of an append without entries.
type commitNotice struct{ term, last, committed uint64 }

// noticeEvery is how often an idle leader repeats its commit index. The repeat finds out whether
// the stream still works, and informs a member that has restarted. Heartbeats are separate.
const noticeEvery = 250 * time.Millisecond

var errRepeated = errors.New("the append was not sent, because it repeats the previous one")

// repeats reports whether an append need not be sent, because the member has just been told the
// same. Raft makes such an append after every CommitTimeout, and does not wait for its answer.
//
// During a transfer of leadership, raft makes them in a loop until the member has answered the last
// entry. Only the limit on appends in flight slows that loop, so none is dropped before the answer.
func (l *pipeline) repeats(r *raft.AppendEntriesRequest) bool {
	if len(r.Entries) > 0 || l.ctx.Err() != nil {
		return false
	}
	notice := commitNotice{r.Term, r.PrevLogEntry, r.LeaderCommitIndex}
	if notice == l.notice && l.flight.isEmpty() && time.Since(l.noticed) < noticeEvery {
		return true
	}
	l.notice, l.noticed = notice, time.Now()
	return false
}

// takePlace waits until raft will take the append's answer and the number in flight allows it. The
// reader's time limits bound the second wait.
func (l *pipeline) takePlace() error {
	var tooLong <-chan time.Time
	if len(l.untaken) == cap(l.untaken) { // only this goroutine fills it
		tooLong = time.After(l.peer.transport.config.Timeouts.Append)
	}
	select {
	case l.untaken <- struct{}{}:
	case <-tooLong:
		l.end(errConsumerBehind)
		return l.ended()
	case <-l.ctx.Done():
		return l.ended()
	}
	if !l.flight.awaitRoom(l.ctx) {
		return l.ended()
	}
	return nil
}

// abandon waits until the reader has stopped writing to f's answer, which belongs to the caller.
func (l *pipeline) abandon(f *appendFuture) error {
	select {
	case <-f.done:
	case <-l.readerDone:
	}
	return l.ended()
}

// Consumer returns the channel from which raft takes the answers, in the order sent.
func (l *pipeline) Consumer() <-chan raft.AppendFuture { return l.taken }

// Close ends the pipeline, fails what is in flight and waits for its goroutines.
func (l *pipeline) Close() error {
	l.end(raft.ErrPipelineShutdown)
	l.close()
	<-l.readerDone
	l.delivery.Wait()
	l.peer.window.reset()
	l.peer.appends.socket.bursts.reset()
	return nil
}

func (l *pipeline) ended() error {
	return l.peer.failed("append pipeline", context.Cause(l.ctx))
}

// readAnswers reads answers until the pipeline ends. If reading fails, it ends the pipeline.
func (l *pipeline) readAnswers() {
	defer close(l.readerDone)
	for {
		select {
		case f := <-l.inFlight:
			err := l.readAnswer(f)
			f.finish(err)
			if err == nil {
				l.hand(f)
			}
			l.flight.land(f.bytes, time.Since(f.started))
		case <-l.ctx.Done():
			l.failInFlight()
			return
		}
	}
}

// readAnswer waits for the answers to all parts of an append. Raft gets the last part's answer, or
// the first one that is a rejection.
func (l *pipeline) readAnswer(f *appendFuture) error {
	stop := l.peer.appends.onStall(l.peer.transport.config.Timeouts.forAppend(f.bytes), func() { l.end(errPipelineStalled) })
	defer stop()
	var last *raftv1.AppendEntriesResponse
	for range f.parts {
		m, err := l.stream.Recv()
		if err != nil {
			l.end(err)
			if errors.Is(context.Cause(l.ctx), errPipelineStalled) {
				l.peer.probe(l.peer.appends)
			}
			return l.ended()
		}
		last = m.GetResponse()
		*f.answer = appendAnswerFromWire(last)
		if !f.answer.Success {
			return nil
		}
	}
	stop() // the peer has done its part
	l.peer.window.adapt(len(f.request.Entries), f.bytes, time.Since(f.started), l.peer.transport.growth.read()-f.logBytes)
	l.peer.transport.followers.note(l.peer.id, f.request, last, time.Now())
	if err := l.peer.transport.storedHere(l.ctx, f.request, f.answer); err != nil {
		l.end(err)
		return l.ended()
	}
	return nil
}

// hand passes an answer to raft. A rejection ends the pipeline: appends sent after it cannot
// succeed, and raft takes no more answers. Without the guard, the pipeline continues and waits for
// raft to take each answer.
func (l *pipeline) hand(f *appendFuture) {
	if !guard.On("pipeline-rejection") {
		select {
		case l.taken <- f:
		case <-l.ctx.Done():
		}
		return
	}
	if l.behind.Load() == 0 { // raft usually waits for it: this saves waking the deliverer
		select {
		case l.taken <- f:
			<-l.untaken
		default:
			l.queue(f)
		}
	} else {
		l.queue(f)
	}
	if !f.answer.Success {
		l.end(errPipelineRejected)
	}
}

// queue leaves an answer to the deliverer.
func (l *pipeline) queue(f *appendFuture) {
	l.behind.Add(1)
	l.answered <- f
}

// deliver waits for raft to take answers, so that the reader does not have to.
func (l *pipeline) deliver() {
	for {
		select {
		case f := <-l.answered:
			select {
			case l.taken <- f:
				<-l.untaken
				l.behind.Add(-1)
			case <-l.closed.Done():
				return
			}
		case <-l.closed.Done():
			return
		}
	}
}

// failInFlight fails appends that were sent but not answered. Their places stay occupied, because
// nothing more is sent.
func (l *pipeline) failInFlight() {
	for {
		select {
		case f := <-l.inFlight:
			f.finish(l.ended())
		default:
			return
		}
	}
}
