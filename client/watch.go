package client

import (
	"context"
	"fmt"
	"iter"
	"time"

	"google.golang.org/grpc/codes"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Position is a place in the feed. Store both fields together with the effects of the entries, in
// one transaction: then each entry takes effect exactly once on your side. The zero Position is the
// beginning.
type Position struct {
	// Sequence is the number of the last entry that was sent or filtered out.
	Sequence uint64
	// Link is a check value of the history up to Sequence. 0: do not compare.
	Link uint64
}

// PositionOf returns the position after a part of the feed.
func PositionOf(r *ballastv1.WatchResponse) Position { return Position{r.GetSequence(), r.GetLink()} }

// WatchOption changes what a watch sends.
type WatchOption func(*watchSession)

// From starts after a position. Default: the beginning.
func From(p Position) WatchOption {
	return func(w *watchSession) { w.request.AfterSequence, w.request.AfterLink = p.Sequence, p.Link }
}

// FromNow starts after the newest entry. The first part, a heartbeat, says which one that was.
func FromNow() WatchOption { return func(w *watchSession) { w.request.FromNow = true } }

// WithFilter sends only what matches the filter.
func WithFilter(filter *ballastv1.WatchFilter) WatchOption {
	return func(w *watchSession) { w.request.Filter = filter }
}

// WithHeartbeat sets the longest time without a message: 100 ms to 60 s, default 5 s. If a member
// is silent for three times as long, the watch moves to another one.
func WithHeartbeat(d time.Duration) WatchOption {
	return func(w *watchSession) { w.heartbeat = d }
}

// OnInterruption calls fn when a member ends the watch or falls silent, before the watch resumes at
// another one.
func OnInterruption(fn func(error)) WatchOption { return func(w *watchSession) { w.interrupted = fn } }

const (
	// defaultHeartbeat applies unless WithHeartbeat sets another.
	defaultHeartbeat = 5 * time.Second
	minHeartbeat     = 100 * time.Millisecond
	maxHeartbeat     = time.Minute
	// silences is how many heartbeats a member may miss.
	silences = 3
)

// watchSession is one watch, served by one member after the other.
type watchSession struct {
	client      *Client
	request     *ballastv1.WatchRequest
	heartbeat   time.Duration
	interrupted func(error)
	idle        int // members in a row that sent nothing
}

// Watch yields the feed in parts: entries in order, each once, and heartbeats, which have no
// entries. Any member can serve it. If a member stops, Watch resumes after the last part at another
// one, until ctx ends or the caller stops iterating.
//
// It ends with an error if it cannot continue: a field is invalid, this caller is not allowed to
// watch, the position is from another cluster (a *StatusError with the member's Reason), or ctx has
// ended. A slow caller does not delay other callers: while it works on a part, only the
// connection's buffers fill.
func (c *Client) Watch(ctx context.Context, options ...WatchOption) iter.Seq2[*ballastv1.WatchResponse, error] {
	return func(yield func(*ballastv1.WatchResponse, error) bool) {
		w := &watchSession{client: c, request: &ballastv1.WatchRequest{}, heartbeat: defaultHeartbeat, interrupted: func(error) {}}
		for _, option := range options {
			option(w)
		}
		w.request.Heartbeat = int64(w.heartbeat)
		err := checkHeartbeat(w.heartbeat)
		if err == nil {
			err = w.run(ctx, yield)
		}
		if err != nil {
			yield(nil, err)
		}
	}
}

func checkHeartbeat(d time.Duration) error {
	if d < minHeartbeat || d > maxHeartbeat {
		return invalidf("heartbeat", "%s, expected %s to %s", d, minHeartbeat, maxHeartbeat)
	}
	return nil
}

// run serves the watch by one member after the other. It returns nil if the caller stopped
// iterating.
func (w *watchSession) run(ctx context.Context, yield func(*ballastv1.WatchResponse, error) bool) error {
	c := w.client
	var pauses backoff
	for {
		endpoint := c.directory.any()
		f, stopped := w.from(ctx, endpoint, yield)
		switch {
		case stopped:
			return nil
		case c.closing.Err() != nil || ctx.Err() != nil:
			return c.explain(ctx, f.asError())
		case f.final():
			return f.asError()
		}
		w.interrupted(f.asError())
		if w.idle++; w.idle == 1 {
			pauses = backoff{}
		}
		if !sleep(ctx, c.closing, pauses.next(f.retryAfter), time.Now().Add(time.Hour)) {
			return c.explain(ctx, f.asError())
		}
	}
}

// from serves the watch by one member until that ends.
func (w *watchSession) from(
	ctx context.Context, endpoint string, yield func(*ballastv1.WatchResponse, error) bool,
) (f *failure, stopped bool) {
	l, err := w.client.links.get(endpoint)
	if err != nil {
		return failureHere(endpoint, err), false
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(w.client.closing, func() { cancel(ErrClosed) })()
	// The keepalive detects a dead connection; this timer detects a member that hangs.
	silence := silences * w.heartbeat
	watchdog := time.AfterFunc(silence, func() { cancel(fmt.Errorf("the member was silent for %s", silence)) })
	defer watchdog.Stop()
	stream, err := l.money.Watch(ctx, w.request)
	for err == nil {
		var r *ballastv1.WatchResponse
		if r, err = stream.Recv(); err != nil {
			break
		}
		watchdog.Stop()
		if err = w.follows(r); err != nil {
			return &failure{endpoint: endpoint, code: codes.DataLoss, message: err.Error(), cause: err}, false
		}
		w.idle = 0
		w.request.FromNow, w.request.AfterSequence, w.request.AfterLink = false, r.GetSequence(), r.GetLink()
		if !yield(r, nil) {
			return nil, true
		}
		watchdog.Reset(silence)
	}
	f = failureOf(endpoint, err)
	if cause := context.Cause(ctx); cause != nil && !f.fromMember {
		f.message, f.cause = cause.Error(), cause
	}
	return f, false
}

// follows checks that a part continues where the last one ended: no entry twice and, without a
// filter, none missing.
func (w *watchSession) follows(r *ballastv1.WatchResponse) error {
	at := w.request.GetAfterSequence()
	if w.request.GetFromNow() {
		at = r.GetSequence() - uint64(len(r.GetEntries()))
	}
	if r.GetSequence() < at {
		return fmt.Errorf("position %d after %d: this member has a different history", r.GetSequence(), at)
	}
	whole := w.request.GetFilter() == nil
	for _, e := range r.GetEntries() {
		if e.GetSequence() <= at || whole && e.GetSequence() != at+1 || e.GetSequence() > r.GetSequence() {
			return fmt.Errorf("entry %d after %d in a part that ends at %d: this member skips entries", e.GetSequence(), at, r.GetSequence())
		}
		at = e.GetSequence()
	}
	if whole && at != r.GetSequence() {
		return fmt.Errorf("a part of the feed ends at entry %d, but says that it ends at %d", at, r.GetSequence())
	}
	return nil
}
