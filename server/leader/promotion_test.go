package leader

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// TestPromotionByItself tells one story. A member that has kept up long enough is promoted. One
// that falls behind starts again. A permanent non-voter stays one. A new leader starts to watch
// from the beginning.
func TestPromotionByItself(t *testing.T) {
	r, peers := fakes.NewRaft(), &fakes.Peers{Known: map[string]func() (cluster.Progress, error){}}
	known := fakes.Roster{fakes.IDB: fakes.RosterMember(fakes.IDB)}
	var promoted []string
	var refuse error
	p := NewPromotion(PromotionConfig{
		Raft: r, Roster: known, Peers: peers, Logger: hclog.NewNullLogger(), Stable: time.Minute,
		Promote: func(_ context.Context, name string) error { promoted = append(promoted, name); return refuse },
	})
	r.With(func(r *fakes.Raft) {
		r.Configuration.Servers = append(r.Configuration.Servers, fakes.Voter(fakes.IDA), fakes.NonVoter(fakes.IDB), fakes.NonVoter(fakes.IDC))
		r.Commit = 1000
	})
	start := time.Now().Add(-time.Hour)
	look := func(after time.Duration, want ...string) {
		t.Helper()
		promoted = nil
		p.check(fakes.Context(t), start.Add(after))
		if !slices.Equal(promoted, want) {
			t.Fatalf("after %s: promoted %q, want %q", after, promoted, want)
		}
	}
	// The time counts up to now, and these checks were an hour ago, so one check is enough.
	look(0)
	peers.Says(fakes.IDB, 5, 10)
	look(time.Second)
	if err := p.Steady(fakes.IDB); err == nil || !strings.Contains(err.Error(), "not caught up") {
		t.Fatalf("a member that is behind is steady: %v", err)
	}
	p.note(fakes.IDB, time.Now(), nil)
	if err := p.Steady(fakes.IDB); err == nil || !strings.Contains(err.Error(), "of the required 1m") {
		t.Fatalf("a member that keeps up since a moment is steady: %v", err)
	}
	p.note(fakes.IDB, time.Now(), errors.New("behind"))
	peers.Says(fakes.IDB, 5, 1000)
	peers.Says(fakes.IDC, 5, 1000) // not in the roster yet: it is being added
	look(2*time.Second, "b")
	refuse = errors.New("another change is under way")
	look(3*time.Second, "b")
	if p.Steady(fakes.IDB) == nil {
		t.Fatal("a member whose promotion failed is not watched anew")
	}
	m := fakes.RosterMember(fakes.IDB)
	m.StayNonVoter = true
	known[fakes.IDB] = m
	look(4 * time.Second)
	if p.Steady(fakes.IDB) != nil {
		t.Fatal("a member that stays a non-voter is not watched")
	}
	r.With(func(r *fakes.Raft) { r.Term = 6 })
	peers.Says(fakes.IDB, 5, 1000)
	look(5 * time.Second)
	if p.Steady(fakes.IDB) == nil {
		t.Fatal("what the leader of an earlier term saw counts")
	}
}
