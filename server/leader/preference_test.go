package leader

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/testing/bubble"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// preferring is a leader whose one follower is preferred, and loses the lead again at once.
type preferring struct {
	*Preference
	follower  cluster.Progress
	transfers int
}

func newPreferring(chosen bool) *preferring {
	p := &preferring{follower: cluster.Progress{ID: "b/1", Serving: true}}
	r := fakes.NewRaft()
	r.Configuration.Servers = []raft.Server{fakes.Voter("a/1"), fakes.Voter("b/1")}
	p.Preference = NewPreference(PreferenceConfig{
		Raft: r, LocalID: "a/1", Roster: fakes.Roster{}, Peers: p, Logger: hclog.NewNullLogger(),
		Settings: func() upkeep.Settings { return upkeep.Settings{PreferredLeader: upkeep.KeyOf("b")} },
		Chosen:   func(uint64) bool { return chosen },
		Passes:   func(raft.ServerID) bool { return true },
		Transfer: func(_ context.Context, name string) (string, error) {
			p.transfers++
			return name, nil
		},
	})
	return p
}

func (p *preferring) Progress(context.Context, roster.Member) (cluster.Progress, error) {
	return p.follower, nil
}

func (p *preferring) want(t *testing.T, after time.Duration, transfers int, note string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), after)
	defer cancel()
	p.Run(ctx)
	if p.transfers != transfers || !strings.Contains(fmt.Sprint(p.Conditions()), note) {
		t.Fatalf("%d transfers and %q, want %d and %q", p.transfers, p.Conditions(), transfers, note)
	}
}

func TestThePreferredLeaderWaitsForTheEndOfAnUpgrade(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := newPreferring(true)
		p.want(t, time.Minute, 0, "an operator has chosen")
		p.follower.Version = "older"
		p.want(t, time.Minute, 0, "the same version")
		p.follower.Version, p.follower.Serving = "", false
		p.want(t, time.Minute, 0, "has not caught up")
		p.follower.Serving = true
		p.want(t, 6*time.Second, 1, "takes over")
	})
}

func TestAPreferredLeaderThatKeepsGivingWayIsTriedSeldom(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		p := newPreferring(false)
		p.want(t, time.Minute, 3, "takes over in")
		p.want(t, time.Hour, 12, "takes over in")
	})
}
