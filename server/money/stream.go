package money

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/stopwatch"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/commit"
	"github.com/ballastdb/ballast/server/outcome"
)

// submitStream is one SubmitStream. The handler's goroutine receives and checks requests. Each
// valid request has a goroutine that waits for its results and answers. Requests are queued in the
// order in which they arrived.
type submitStream struct {
	money  *Service
	stream grpc.BidiStreamingServer[ballastv1.SubmitStreamRequest, ballastv1.SubmitStreamResponse]
	caller string // see access.CallerName
	// requests and operations bound what is unanswered. At the limit, the stream is not read.
	requests, operations *semaphore.Weighted
	answers              sync.WaitGroup
	order                order

	send sync.Mutex // only one goroutine may call Send

	mu   sync.Mutex
	tags map[uint64]struct{} // of unanswered requests
}

// SubmitStream implements ballastv1.MoneyServiceServer.
func (m *Service) SubmitStream(
	stream grpc.BidiStreamingServer[ballastv1.SubmitStreamRequest, ballastv1.SubmitStreamResponse],
) error {
	s := &submitStream{
		money: m, stream: stream, caller: access.CallerName(stream.Context()), tags: map[uint64]struct{}{},
		requests:   semaphore.NewWeighted(m.cfg.StreamRequests),
		operations: semaphore.NewWeighted(m.cfg.StreamOperations),
	}
	defer s.answers.Wait()
	for {
		frame := &streamFrame{}
		err := stream.RecvMsg(frame)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		request, err := readStreamRequest(frame.data)
		if err != nil {
			return undecodable(err)
		}
		request.operations.borrowed.frame = frame.buffer
		if frame.refused != nil {
			if err := s.refuse(request.tag, frame.refused); err != nil {
				return err
			}
			continue
		}
		if err := s.begin(&request); err != nil {
			return err
		}
	}
}

// begin starts one request. An error ends the stream, and the outcome of its requests is then
// unknown to the caller.
func (s *submitStream) begin(request *streamRequest) error {
	tag, operations := request.tag, &request.operations
	if !s.claim(tag) {
		return invalidTag(tag)
	}
	if request.hasShed {
		s.money.countShed(s.stream.Context())
	}
	weight := min(int64(operations.count()), s.money.cfg.StreamOperations)
	if err := s.waitForPlace(weight); err != nil {
		return err
	}
	done := func() { s.requests.Release(1); s.operations.Release(weight) }
	if timeout := request.timeout; timeout < 0 {
		defer done()
		return s.refuse(tag, outcome.Invalid("timeout: want 0 or more nanoseconds, found %d", timeout))
	}
	ctx, cancel := s.money.withTimeout(s.stream.Context(), time.Duration(request.timeout))
	call := s.money.cfg.Calls.Start()
	waited := s.money.cfg.Coalescer.ProcessorWait()
	part, search, failure, err := s.check(ctx, operations)
	if err != nil || failure != nil {
		s.end(call, failure)
		defer done()
		defer cancel()
		if err != nil {
			return undecodable(err)
		}
		return s.refuse(tag, failure)
	}
	queue := s.queueInOrder(ctx, part, search)
	s.answers.Go(func() {
		defer done()
		defer cancel()
		var applied commit.Applied
		queued, failure := queue()
		if failure == nil {
			applied, failure = s.money.settle(queued)
		}
		s.end(call, failure) // before sending, which may wait for the caller
		applied.QueueDelay = max(applied.QueueDelay, s.money.cfg.Coalescer.ProcessorWait()-waited)
		// If sending fails, the stream is over. RecvMsg then fails too and ends the handler.
		if failure == nil {
			_ = s.answer(ctx, tag, applied, operations)
		} else if answer, err := failedAnswer(tag, failure); err == nil {
			_ = s.reply(tag, answer.withDelay(applied.QueueDelay))
		}
	})
	return nil
}

// end stops measuring a request. failure is nil after a success.
func (s *submitStream) end(call *stopwatch.Call, failure *outcome.Failure) {
	failure.End(call)
	if failure.IsShed() {
		s.money.countShed(s.stream.Context())
	}
	if count := s.money.cfg.Abandoned; count != nil && failure.IsAbandoned() {
		count(s.stream.Context())
	}
}

// answer sends the results of a request. It frees the request's memory first, because sending may
// wait for the caller.
func (s *submitStream) answer(ctx context.Context, tag uint64, applied commit.Applied, operations *wireOperations) error {
	answer, failure, err := s.encodeAnswer(ctx, tag, applied, operations)
	if failure != nil {
		answer, err = failedAnswer(tag, failure)
	}
	answer = answer.withDelay(applied.QueueDelay)
	applied.Release()
	operations.borrowed.giveBack()
	if err != nil {
		return err
	}
	return s.reply(tag, answer)
}

func (s *submitStream) encodeAnswer(
	ctx context.Context, tag uint64, applied commit.Applied, operations *wireOperations,
) (answer streamAnswer, failure *outcome.Failure, err error) {
	defer s.money.recover(&failure)
	if !operations.haveEffects && !slices.ContainsFunc(applied.Results, needsEntry) {
		return appliedAnswer(tag, applied, accountNamer{operations.account, s.money.refuserOf}), nil, nil
	}
	decoded, err := operations.decode()
	if err != nil {
		return streamAnswer{}, nil, err
	}
	response, failure := s.money.respond(ctx, applied, decoded)
	if failure == nil {
		answer, err = responseAnswer(tag, response)
	}
	return answer, failure, err
}

// check checks operations, encodes them, and reports whether they need a search of history. err:
// they cannot be decoded.
func (s *submitStream) check(
	ctx context.Context, operations *wireOperations,
) (_ commit.Part, search bool, failure *outcome.Failure, _ error) {
	defer s.money.recover(&failure)
	if failure := s.money.mayWrite(ctx); failure != nil {
		return commit.Part{}, false, failure, nil
	}
	if failure := s.money.awaitDecoding(ctx, operations.count()); failure != nil {
		return commit.Part{}, false, failure, nil
	}
	a := s.money.admission(ctx)
	encoded, failure, err := operations.encode(a)
	if err != nil || failure != nil {
		return commit.Part{}, false, failure, err
	}
	return commit.Part{Encoded: encoded, Count: operations.count(), Caller: s.caller}, a.mustSearch(), nil, nil
}

// queueInOrder queues a request after all earlier ones. The request's goroutine must call the
// returned function once. A search of history runs there, so that the disk reads of several
// requests overlap.
func (s *submitStream) queueInOrder(ctx context.Context, part commit.Part, search bool) func() (*submission, *outcome.Failure) {
	if !search && s.order.isFree() {
		queued, failure := s.money.queue(ctx, part, false)
		return func() (*submission, *outcome.Failure) { return queued, failure }
	}
	turn := s.order.join()
	return func() (*submission, *outcome.Failure) {
		defer turn.leave()
		proposed, failure := s.money.prepare(ctx, part, search)
		if failure != nil {
			return nil, failure
		}
		if err := turn.wait(ctx); err != nil {
			return nil, outcome.OfContext(err, ballastv1.Outcome_OUTCOME_NOT_DONE)
		}
		return s.money.admit(ctx, part, proposed)
	}
}

// waitForPlace waits until the request may begin. Flow control then slows the caller down.
func (s *submitStream) waitForPlace(weight int64) error {
	ctx := s.stream.Context()
	if err := s.requests.Acquire(ctx, 1); err != nil {
		return outcome.OfContext(context.Cause(ctx), ballastv1.Outcome_OUTCOME_UNKNOWN)
	}
	if err := s.operations.Acquire(ctx, weight); err != nil {
		s.requests.Release(1)
		return outcome.OfContext(context.Cause(ctx), ballastv1.Outcome_OUTCOME_UNKNOWN)
	}
	return nil
}

// claim reserves a tag. It returns false if an unanswered request has it.
func (s *submitStream) claim(tag uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, taken := s.tags[tag]; taken {
		return false
	}
	s.tags[tag] = struct{}{}
	return true
}

// refuse answers a request that failed.
func (s *submitStream) refuse(tag uint64, failure *outcome.Failure) error {
	if count := s.money.cfg.Denied; count != nil && failure.Code == codes.PermissionDenied {
		count(s.stream.Context())
	}
	answer, err := failedAnswer(tag, failure)
	if err != nil {
		return err
	}
	return s.reply(tag, answer)
}

// reply answers a request. It releases the tag first, so that the caller can reuse it as soon as
// the answer arrives.
func (s *submitStream) reply(tag uint64, answer streamAnswer) error {
	s.mu.Lock()
	delete(s.tags, tag)
	s.mu.Unlock()
	s.send.Lock()
	defer s.send.Unlock()
	return s.stream.SendMsg(answer)
}

// invalidTag ends a stream on which two requests have the same tag, because their answers could be
// confused.
func invalidTag(tag uint64) *outcome.Failure {
	f := outcome.Invalid("tag: %d is already used by an open request, so the stream was closed: give each open request its own tag", tag)
	f.Outcome = ballastv1.Outcome_OUTCOME_UNKNOWN
	return f
}
