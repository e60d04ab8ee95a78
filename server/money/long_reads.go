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
	// pageSteps is how often the read of an ordinary page calls Err at most: about once an entry.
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
	paced := &pacedContext{Context: ctx, cancel: cancel, read: pace.StartRead(), began: time.Now(), next: next, release: release}
	defer paced.end()
	result, err = read(paced)
	if cause := context.Cause(ctx); errors.Is(cause, errNoLongPlace) {
		return result, cause
	}
	return result, err
}

// pacedContext is the context of a read of the history. Every loop of such a read calls Err, so
// that is where the read rests. Only the reading goroutine may call Err, and only without a lock.
type pacedContext struct {
	context.Context
	cancel  context.CancelCauseFunc
	read    *pace.Read
	began   time.Time
	steps   int
	next    *fair.Pool // nil: the read has a place for long reads
	release func()
}

// Err implements context.Context.
func (c *pacedContext) Err() error {
	if err := c.Context.Err(); err != nil {
		return err
	}
	c.steps++
	if c.steps == pageSteps {
		c.read.MarkLong()
	}
	due := c.read.Due()
	if c.next != nil && (due || time.Since(c.began) >= longAfter) {
		c.move()
	}
	if due {
		c.read.Rest(c.Context)
	}
	return c.Context.Err()
}

func (c *pacedContext) move() {
	release, ok := c.next.TryTake(access.Caller(c.Context), 1)
	if !ok {
		c.cancel(errNoLongPlace)
		return
	}
	c.release()
	c.next, c.release = nil, release
}

func (c *pacedContext) end() {
	c.cancel(nil)
	c.read.Stop()
	c.release()
}
