package leader

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// The report outlasts the lead, so the lead stays away until the snapshot can be read.
//
// Guard "readable-snapshot" (hashicorp/raft#522). Without it, a leader that cannot read its
// snapshot stays leader, and members that need it wait forever.
func TestLeaderThatCannotReadItsSnapshotHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, failure := newTrio(), errors.New("input/output error")
		checker := NewSnapshotChecker(SnapshotCheckerConfig{
			Raft: c.raft, Probe: func(context.Context) error { return failure }, Logger: hclog.NewNullLogger(),
		})
		checker.step(t.Context())
		for _, found := range checker.Conditions() {
			c.report("a", found.Check, "")
		}
		c.want(t, 2*time.Second, "b", "")

		c.raft.With(func(r *fakes.Raft) { r.Role = raft.Follower })
		if checker.step(t.Context()); len(checker.Conditions()) == 0 {
			t.Error("as a follower, it forgets the failure")
		}
		failure = nil
		if checker.step(t.Context()); len(checker.Conditions()) > 0 {
			t.Error("the report outlasts the failure")
		}
	})
}

// TestSnapshotCheckerSaysWhatIsWrong: it also never runs more than one probe.
func TestSnapshotCheckerSaysWhatIsWrong(t *testing.T) {
	r := fakes.NewRaft()
	begun, end := make(chan struct{}, 10), make(chan error)
	c := NewSnapshotChecker(SnapshotCheckerConfig{
		Raft: r, Logger: hclog.NewNullLogger(), Limit: time.Millisecond,
		Probe: func(context.Context) error { begun <- struct{}{}; return <-end },
	})
	for range 3 {
		c.step(t.Context())
	}
	if len(begun) != 1 {
		t.Errorf("%d probes under way", len(begun))
	}
	if notes := c.Conditions(); len(notes) != 1 || !strings.Contains(notes[0].What, "takes too long") {
		t.Errorf("says %q", notes)
	}
	c.cfg.Limit = fakes.Patience
	sent := make(chan struct{})
	go func() { end <- nil; close(sent) }()
	c.step(t.Context())
	<-sent
	if len(c.Conditions()) != 0 {
		t.Errorf("readable again: says %q", c.Conditions())
	}
}
