package webhook

import (
	"context"
	"time"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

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
func (d *delivery) follow(ctx context.Context) {
	ctx, stop := context.WithCancel(ctx)
	w, after := &watch{parts: make(chan *ballastv1.WatchResponse), failure: make(chan error, 1), stop: stop}, d.read
	d.watch = w
	d.workers.Go(func() {
		defer stop()
		for part, err := range d.cluster.Follow(ctx, after) {
			if err != nil {
				w.failure <- err
				return
			}
			select {
			case w.parts <- part:
			case <-ctx.Done():
				return
			}
		}
	})
}

// leaveStalledMember starts another watch if this one gets no further. A member that hears its
// leader but stores nothing keeps sending heartbeats, and so does an older one that is cut off.
// Only the leader's answers to saves show that.
func (d *delivery) leaveStalledMember(ctx context.Context) {
	switch w := d.watch; {
	case d.read.Sequence >= d.status.Newest, d.queue.size >= maxPending:
		w.stalledSince = time.Time{}
	case w.stalledSince.IsZero(), w.stalledAt != d.read.Sequence:
		w.stalledSince, w.stalledAt = time.Now(), d.read.Sequence
	case time.Since(w.stalledSince) >= stallTimeout:
		d.Logger.Warn("the member that sends the feed lacks the newest entries, so another one is asked", "after_entry", d.read.Sequence)
		w.stop()
		d.follow(ctx)
	}
}
