package client

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// stalledTries are one caller's tries at leaders that answer probes, but commit nothing.
//
// A leader keeps a request until the caller's deadline, and only then answers "not done". A request
// cannot be withdrawn. So a stalled try stays open while its caller asks other members. If those
// name the same leader, the caller resumes the try and sends no copy.
type stalledTries []stalledTry

type stalledTry struct {
	link *link
	call *call
}

// take removes and returns the try at the member that a link reaches. If there is no such try, take
// returns the same link and no call.
func (s *stalledTries) take(to *link) (*link, *call) {
	for i, try := range *s {
		if try.link.destination() == to.destination() {
			*s = slices.Delete(*s, i, i+1)
			return try.link, try.call
		}
	}
	return to, nil
}

// end gives up the tries. It returns results that arrived meanwhile, or else track with the tries'
// failures added.
func (s *stalledTries) end(track outcome) ([]*ballastv1.Result, outcome) {
	var results []*ballastv1.Result
	for _, try := range *s {
		if f := try.link.lane.leave(try.call, nil); f != nil {
			track.note(f)
		} else if got, f := (<-try.call.done).open(try.link.endpoint); f != nil {
			track.note(f)
		} else {
			results = got
		}
	}
	if results != nil {
		return results, outcome{}
	}
	return nil, track
}

// isStalled reports whether a try's time is over, although its leader may still answer. The caller
// holds the lane's mutex.
func (l *lane) isStalled(c *call, now time.Time) bool {
	return l.leads && c.state == callSent && !l.endOf(c).After(now) && c.expires.After(now) && !l.silent(now)
}

// reportStall lets a call's caller ask other members. The caller holds the lane's mutex.
func (l *lane) reportStall(c *call) {
	c.stalls = time.Time{}
	c.done <- answer{failure: &failure{endpoint: l.endpoint, code: codes.DeadlineExceeded, message: "no answer in time", stalled: true}}
}

// resume waits for a stalled call until it is answered, or stalls again.
func (l *lane) resume(ctx context.Context, c *call, stalls time.Time) answer {
	l.mu.Lock()
	if c.state == callSent {
		c.stalls = earlier(stalls, l.silentFrom(c.in))
		l.alarm.by(l.endOf(c))
	}
	l.mu.Unlock()
	return l.await(ctx, c)
}
