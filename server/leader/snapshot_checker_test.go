package leader

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// TestLeaderThatCannotReadItsSnapshotHandsOver: it does so if reading fails or hangs, and tries
// again if the first hand-over fails. A follower does nothing, and a leader that can read its
// snapshot again stays leader.
//
// Guard "readable-snapshot" (hashicorp/raft#522). Without it, a leader that cannot read its
// snapshot stays leader, and members that need it wait forever.
func TestLeaderThatCannotReadItsSnapshotHandsOver(t *testing.T) {
	failing := errors.New("input/output error")
	hang := make(chan struct{})
	for name, probe := range map[string]func(context.Context) error{
		"fails": func(context.Context) error { return failing },
		"hangs": func(context.Context) error { <-hang; return nil },
	} {
		t.Run(name, func(t *testing.T) {
			r := fakes.NewRaft()
			handed := make(chan struct{}, 100)
			tries := 0
			c := NewSnapshotChecker(SnapshotCheckerConfig{
				Raft: r, Probe: probe, Logger: hclog.NewNullLogger(), Period: time.Millisecond, Limit: 20 * time.Millisecond,
				HandOver: func(context.Context) error {
					if tries++; tries == 1 {
						return errors.New("nobody is caught up")
					}
					r.With(func(r *fakes.Raft) { r.Role = raft.Follower })
					handed <- struct{}{}
					return nil
				},
			})
			ctx, cancel := context.WithCancel(context.Background())
			var running sync.WaitGroup
			defer running.Wait()
			defer cancel()
			running.Go(func() { c.Run(ctx) })
			fakes.Receive(t, "a hand-over", handed)
			fakes.Eventually(t, "a follower has nothing to say", func() bool { return len(c.Conditions()) == 0 })
		})
	}
	close(hang)
}

// TestSnapshotCheckerSaysWhatIsWrong: it also never runs more than one probe.
func TestSnapshotCheckerSaysWhatIsWrong(t *testing.T) {
	r := fakes.NewRaft()
	begun, end := make(chan struct{}, 10), make(chan error)
	handed := 0
	c := NewSnapshotChecker(SnapshotCheckerConfig{
		Raft: r, Logger: hclog.NewNullLogger(), Limit: time.Millisecond,
		Probe:    func(context.Context) error { begun <- struct{}{}; return <-end },
		HandOver: func(context.Context) error { handed++; return nil },
	})
	for range 3 {
		c.step(t.Context())
	}
	if len(begun) != 1 || handed != 3 {
		t.Errorf("%d probes under way, handed over %d times", len(begun), handed)
	}
	if notes := c.Conditions(); len(notes) != 1 || !strings.Contains(notes[0].What, "takes too long") {
		t.Errorf("says %q", notes)
	}
	c.cfg.Limit = fakes.Patience
	sent := make(chan struct{})
	go func() { end <- nil; close(sent) }()
	c.step(t.Context())
	<-sent
	if handed != 3 || len(c.Conditions()) != 0 {
		t.Errorf("readable again: handed over %d times, says %q", handed, c.Conditions())
	}
}
