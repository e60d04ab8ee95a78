package client

import (
	"context"
	"fmt"
	"iter"
	"time"

	"google.golang.org/grpc"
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

// WithHeartbeat sets the longest time without a part: 100 ms to 60 s, default 5 s. It does not
// decide how soon the watch leaves a silent member.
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
	// maxPulse is the longest heartbeat that a member is asked for, so that its silence shows soon.
	maxPulse = 250 * time.Millisecond
	// silences is how many of the caller's heartbeats a member may miss although it answers probes.
	silences = 3
)

// watchSession is one watch, served by one member after the other.
type watchSession struct {
	client      *Client
	request     *ballastv1.WatchRequest
	heartbeat   time.Duration
	pulse       time.Duration // the member's heartbeat, an even part of the caller's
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
		err := checkHeartbeat(w.heartbeat)
		if err == nil {
			w.pulse = w.heartbeat / ((w.heartbeat + maxPulse - 1) / maxPulse)
			w.request.Heartbeat = int64(w.pulse)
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
		c.directory.doubt()
		w.interrupted(f.asError())
		if w.idle++; w.idle == 1 {
			pauses = backoff{}
		}
		if !f.moved() && !sleep(ctx, c.closing, pauses.next(f.retryAfter), time.Now().Add(time.Hour)) {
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
	silence := silences * w.heartbeat
	stuck := time.AfterFunc(silence, func() { cancel(fmt.Errorf("the member was silent for %s", silence)) })
	defer stuck.Stop()
	began, started := time.Now(), l.forAny.watch(cancel)
	stream, err := l.money.Watch(ctx, w.request)
	var r *ballastv1.WatchResponse
	if err == nil {
		r, err = stream.Recv()
	}
	started()
	if err == nil {
		l.forAny.heard(time.Since(began))
		w.client.noteTry(l, nil)
		w.client.scout.start()
	}
	for yielded := (time.Time{}); err == nil; r, err = w.next(l.forAny, stream, cancel) {
		stuck.Stop()
		if err = w.follows(r); err != nil {
			return &failure{endpoint: endpoint, code: codes.DataLoss, message: err.Error(), cause: err}, false
		}
		w.idle = 0
		w.request.FromNow, w.request.AfterSequence, w.request.AfterLink = false, r.GetSequence(), r.GetLink()
		if len(r.GetEntries()) > 0 || w.pulse == w.heartbeat || time.Since(yielded) > w.heartbeat-w.pulse/2 {
			yielded = time.Now()
			if !yield(r, nil) {
				return nil, true
			}
		}
		stuck.Reset(silence)
	}
	f = failureOf(ctx, endpoint, causeIfMoved(ctx, err))
	w.client.noteTry(l, f)
	if cause := context.Cause(ctx); cause != nil && !f.fromMember && !f.moved() {
		f.message, f.cause = cause.Error(), cause
	}
	return f, false
}

// next receives a part. The watch counts as waiting only after the member's heartbeat was due.
func (w *watchSession) next(
	dog *watchdog, stream grpc.ServerStreamingClient[ballastv1.WatchResponse], cancel context.CancelCauseFunc,
) (*ballastv1.WatchResponse, error) {
	defer dog.onMove(cancel)()
	due := time.AfterFunc(w.pulse, dog.begin)
	r, err := stream.Recv()
	if !due.Stop() {
		dog.end()
	}
	if err == nil {
		dog.answered.Store(true)
	}
	return r, err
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
