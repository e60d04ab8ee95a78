package diskpolicy

import (
	"context"
	"testing"
)

// TestTheQueueIsWaitedFor: this ends when the queue is empty or the caller leaves.
//
// Guard "install-queue". Without it, raft's main loop waits for the state machine's queue, and
// answers no vote or heartbeat.
func TestTheQueueIsWaitedFor(t *testing.T) {
	left := 5
	empty := func() bool {
		left--
		return left == 0
	}
	if err := quiet(t.Context(), empty); err != nil || left != 0 {
		t.Errorf("%v, and %d left", err, left)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := quiet(ctx, func() bool { return false }); err == nil {
		t.Error("a queue that is never empty is empty")
	}
}

// TestOutgrownIsHeard: the need for a newer snapshot is recorded once.
func TestOutgrownIsHeard(t *testing.T) {
	offers := NewOffers(OffersConfig{})
	offers.NoteOutgrown()
	offers.NoteOutgrown() // does not wait
	select {
	case <-offers.outgrown:
	default:
		t.Error("nobody hears that a newer snapshot is needed")
	}
}
