package money

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/fair"
	"github.com/ballastdb/ballast/internal/pace"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

const (
	// longAfter is when a read that mostly waits for the disk counts as long.
	longAfter = 500 * time.Millisecond
	// pageSteps is the most checkpoints in the read of an ordinary page: about one an entry.
	pageSteps = 600
	// answerMargin is how long before its deadline a read ends at most, so that its caller still
	// learns why.
	answerMargin = 250 * time.Millisecond
)

// readPlaces bounds the reads of one kind. A read begins in short. It moves to long when it turns
// out to be long, so that a cheap read does not wait for the end of a long one.
type readPlaces struct{ short, long *fair.Pool }

// errNoLongPlace ends a read that cannot move. It waits without open files, and then starts again.
var errNoLongPlace = errors.New("all places for long reads are taken")

// readHistory runs a read that may be long, and makes it give way to writes. ctx must have a
// deadline. If the time runs out, the error is an *outcome.Failure with the advice.
func readHistory[T any](ctx context.Context, places readPlaces, advice string, read func(context.Context) (T, error)) (T, error) {
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithDeadline(ctx, deadline.Add(-min(time.Until(deadline)/10, answerMargin)))
	defer cancel()
	result, err := readPaced(ctx, places.short, places.long, read)
	if errors.Is(err, errNoLongPlace) {
		result, err = readPaced(ctx, places.long, nil, read)
	}
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		failure := outcome.NotDone(codes.DeadlineExceeded, "the time ran out while the history was being read: "+advice)
		failure.Reason = ballastv1.Reason_REASON_READ_TOO_LONG
		return result, failure
	}
	return result, err
}

// readPaced reads in a place of first. A long read moves to a place of next, unless that is nil.
func readPaced[T any](ctx context.Context, first, next *fair.Pool, read func(context.Context) (T, error)) (result T, err error) {
	release, err := first.Take(ctx, access.Caller(ctx))
	if err != nil {
		return result, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	paced := &pacedRead{ctx: ctx, cancel: cancel, read: pace.StartRead(), began: time.Now(), next: next, release: release}
	defer paced.end()
	result, err = read(pace.WithRest(ctx, paced.step))
	if cause := context.Cause(ctx); errors.Is(cause, errNoLongPlace) {
		return result, cause
	}
	return result, err
}

// pacedRead is a read of the history that gives way to writes.
type pacedRead struct {
	ctx     context.Context
	cancel  context.CancelCauseFunc
	read    *pace.Read
	began   time.Time
	steps   int
	next    *fair.Pool // nil: the read has a place for long reads
	release func()
}

// step runs at each checkpoint. It moves a read that has turned out to be long, and rests when the
// read has used up its slice.
func (r *pacedRead) step() {
	r.steps++
	if r.steps == pageSteps {
		r.read.MarkLong()
	}
	due := r.read.Due()
	isLong := due || time.Since(r.began) >= longAfter
	if isLong && r.next != nil {
		r.move()
	}
	if due {
		r.read.Rest(r.ctx)
	}
}

func (r *pacedRead) move() {
	release, ok := r.next.TryTake(access.Caller(r.ctx), 1)
	if !ok {
		r.cancel(errNoLongPlace)
		return
	}
	r.release()
	r.next, r.release = nil, release
}

func (r *pacedRead) end() {
	r.cancel(nil)
	r.read.Stop()
	r.release()
}
