package workers

import (
	"context"
	"iter"
	"slices"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Feed adapts the client library to a sink that sends the entries which pass a filter.
type Feed struct {
	*client.Client
	Filter *ballastv1.WatchFilter
	// Ledgers, unless it is empty, leaves out the entries of all other ledgers.
	Ledgers []string
	// Except has kinds that are left out although they pass the filter.
	Except []ballastv1.EntryKind
}

// Follow implements SinkCluster.
func (f Feed) Follow(ctx context.Context, after client.Position) iter.Seq2[*ballastv1.WatchResponse, error] {
	return func(yield func(*ballastv1.WatchResponse, error) bool) {
		for part, err := range f.Watch(ctx, client.From(after), client.WithFilter(f.Filter), client.WithHeartbeat(time.Second)) {
			if err == nil {
				part.Entries = slices.DeleteFunc(part.Entries, f.leavesOut)
			}
			if !yield(part, err) {
				return
			}
		}
	}
}

func (f Feed) leavesOut(e *ballastv1.Entry) bool {
	isOfOtherLedger := len(f.Ledgers) > 0 && !slices.Contains(f.Ledgers, e.GetLedger())
	return isOfOtherLedger || slices.Contains(f.Except, e.GetKind())
}

// stallTimeout is how long the feed may stand still while the leader has newer entries.
const stallTimeout = 10 * time.Second

// watch is one reading of the feed.
type watch struct {
	parts   chan *ballastv1.WatchResponse
	failure chan error
	stop    context.CancelFunc
	// stalledSince is when the feed was first seen to wait at the entry stalledAt, or zero.
	stalledSince time.Time
	stalledAt    uint64
}

// follow starts a watch after what was read.
func (t *Turn) follow(ctx context.Context) {
	ctx, stop := context.WithCancel(ctx)
	w, after := &watch{parts: make(chan *ballastv1.WatchResponse), failure: make(chan error, 1), stop: stop}, t.read
	t.watch = w
	t.watching.Go(func() {
		defer stop()
		if err := panics.Catch(func() error { return w.pass(ctx, t.Cluster.Follow(ctx, after)) }); err != nil {
			w.failure <- err
		}
	})
}

// pass sends the parts of the feed to the turn, until the feed fails or ctx ends.
func (w *watch) pass(ctx context.Context, feed iter.Seq2[*ballastv1.WatchResponse, error]) error {
	for part, err := range feed {
		if err != nil {
			return err
		}
		select {
		case w.parts <- part:
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

// leaveStalledMember starts another watch if this one gets no further. A member that hears its
// leader but stores nothing keeps sending heartbeats. Only the leader's answers to saves show that.
func (t *Turn) leaveStalledMember(ctx context.Context, full bool) {
	switch w := t.watch; {
	case t.read.Sequence >= t.Status.Newest, full:
		w.stalledSince = time.Time{}
	case w.stalledSince.IsZero(), w.stalledAt != t.read.Sequence:
		w.stalledSince, w.stalledAt = time.Now(), t.read.Sequence
	case time.Since(w.stalledSince) >= stallTimeout:
		t.Logger.Warn("the member that sends the feed lacks the newest entries; switching to "+
			"another member", "after_entry", t.read.Sequence)
		w.stop()
		t.follow(ctx)
	}
}
