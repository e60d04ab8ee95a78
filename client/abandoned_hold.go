package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A hold whose id the library made is abandoned if no answer comes, and its caller will not retry
// it. The client then makes sure in the background that no money stays held.

// admitOwnHold is admitHold for such a hold. Close interrupts the call, and waits for the void.
//
// After a timeout, the caller of OpenHold retries with the error's id, so that hold stays: a second
// hold could overtake the void, and be refused or open a top-up. A meter takes no id to retry with.
func (c *Client) admitOwnHold(ctx context.Context, op *ballastv1.Operation, least int64, create createFunc) (*keptHold, error) {
	if !c.charges.enter() {
		return nil, &NotDoneError{Cause: ErrClosed}
	}
	defer c.charges.running.Done()
	call, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.charges.stopping, cancel)()
	var unanswered *ballastv1.Operation
	begunIn := cmp.Or(c.boundTo(ctx), c.home())
	kept, err := c.admitHold(call, op, least, func(ctx context.Context) (*ballastv1.Operation, error) {
		sent, err := create(ctx)
		if errors.Is(err, ErrUnknownOutcome) {
			unanswered = sent
		}
		return sent, err
	})
	if err == nil {
		kept.unanswered = unanswered
		return kept, nil
	}
	isAbandoned := errors.Is(call.Err(), context.Canceled) || strings.HasPrefix(op.GetId(), opid.Meter)
	if unknown, is := errors.AsType[*UnknownOutcomeError](err); is && isAbandoned {
		c.charges.running.Go(func() { c.voidAbandoned(c.bind(ctx, begunIn), unanswered) })
		// A caller may retry with the error's id, and its work must not run under the voided hold.
		unknown.IDs = []string{c.NewID()}
		unknown.Cause = fmt.Errorf("the client voids the hold %q, so the id to retry with is new: %w", unanswered.GetId(), unknown.Cause)
	}
	if ctx.Err() == nil && errors.Is(err, context.Canceled) {
		err = fmt.Errorf("%w: %w", ErrClosed, err)
	}
	return nil, err
}

// voidAbandoned voids a hold if it has taken effect, and otherwise keeps it from taking effect. It
// tries for as long as the hold lasts. After Close has begun, it has the client's timeout.
func (c *Client) voidAbandoned(ctx context.Context, hold *ballastv1.Operation) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), max(time.Duration(hold.GetHold().GetTimeout()), keptTimeout))
	defer cancel()
	defer context.AfterFunc(c.charges.stopping, func() {
		select {
		case <-time.After(c.config.timeout):
			cancel()
		case <-ctx.Done():
		}
	})()
	// A void could overtake the hold. Repeating the hold could create it, and open a top-up. So
	// a copy that is sure to be refused uses up the id. It gets CONFLICT if the hold has arrived.
	fence := proto.CloneOf(hold)
	fence.IfVersion = math.MaxInt64
	fence.RetryRefused = false
	_, err := c.do(ctx, fence)
	if err == nil || errors.Is(err, ErrConflict) {
		_, err = c.VoidHold(ctx, hold.GetId(), newRecord(hold, "", holdMade).details)
	}
	if err != nil && !errors.Is(err, ErrRefused) {
		c.config.logger.Warn("a hold that its caller gave up could not be voided, and will expire", "id", hold.GetId(), "error", err)
	}
}
