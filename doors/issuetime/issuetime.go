// Package issuetime gives a time of issue to the calls that reach a door without one.
//
// A door takes that time from the median of the voters' clocks, but the leader judges it by log
// time. The door's time is ahead when most clocks step ahead. A refusal would then blame the caller
// for a time that it never sent. So the door sends such a call once more, with log time.
package issuetime

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// tolerance is how far a door's clock may be from log time and still count as right. It is half of
// what the cluster tolerates.
const tolerance = 30 * time.Second

// Submit is Client.Submit for a door. It corrects only the times that the door has given.
func Submit(ctx context.Context, c *client.Client, ops ...*ballastv1.Operation) ([]*ballastv1.Result, error) {
	return send(ctx, c, ops, func() ([]*ballastv1.Result, error) { return c.Submit(ctx, ops...) })
}

// Preview is Client.Preview for a door. It does not change the operations.
func Preview(ctx context.Context, c *client.Client, ops ...*ballastv1.Operation) (*ballastv1.PreviewResponse, error) {
	copies := make([]*ballastv1.Operation, len(ops))
	for i, op := range ops {
		copies[i] = proto.CloneOf(op)
	}
	var answer *ballastv1.PreviewResponse
	_, err := send(ctx, c, copies, func() (_ []*ballastv1.Result, err error) {
		answer, err = c.Preview(ctx, copies...)
		return answer.GetResults(), err
	})
	return answer, err
}

// clocks is the part of a client that tells the door's time and log time.
type clocks interface {
	Now() time.Time
	Clock(context.Context, ...client.ReadOption) (now time.Time, testClock bool, err error)
}

// send makes a call of ops, and repeats it with the same ids if the door's time was wrong.
func send(ctx context.Context, c clocks, ops []*ballastv1.Operation, call func() ([]*ballastv1.Result, error)) (
	[]*ballastv1.Result, error,
) {
	var timeless []*ballastv1.Operation
	for _, op := range ops {
		if _, hasTime := client.IssuedAt(op.GetId()); !hasTime && op.GetIssuedAt() == 0 {
			timeless = append(timeless, op)
		}
	}
	if len(timeless) == 0 {
		return call()
	}
	issued, began := c.Now(), time.Now()
	results, err := call()
	if !Refused(results, err) {
		return results, err
	}
	logTime, testClock, clockErr := c.Clock(ctx)
	switch {
	case clockErr != nil && err != nil:
		return nil, &client.NotDoneError{Cause: clockErr} // the caller may retry
	case clockErr != nil, testClock, (logTime.Sub(issued) - time.Since(began)).Abs() <= tolerance:
		return results, err
	}
	for _, op := range timeless {
		op.IssuedAt = logTime.UnixNano()
	}
	return call()
}

// Refused reports whether a call was refused because its time of issue lies ahead, and decided
// nothing else. If a part of it was decided, a repeat could apply its operations out of order.
//
// TOO_OLD does not count. If the clocks jump ahead during a call, an earlier try may have taken
// effect and its entry may have expired, so a repeat could apply the call twice.
func Refused(results []*ballastv1.Result, err error) bool {
	if err != nil {
		return errors.Is(err, client.ErrInvalid) && opinfo.IsFarAhead(err)
	}
	refused := false
	for _, r := range results {
		switch {
		case r.GetCode() == ballastv1.ResultCode_RESULT_CODE_TOO_EARLY:
			refused = true
		case !r.GetReplayed() && !opinfo.RefusedWithGroup(r):
			return false
		}
	}
	return refused
}
