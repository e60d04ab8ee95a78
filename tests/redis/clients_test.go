// Package redis tests a cluster with real clients of the Redis protocol. Each case runs with each
// client. docs/guides/redis.md says what they may expect.
package redis

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
)

// TestClients runs its parts in turn on one cluster. With -v it prints a summary for each client.
func TestClients(t *testing.T) {
	t.Parallel()
	all, summary := libraries(t), map[string]string{}
	cluster, direct := startCluster(t)
	part := func(name string, run func(*bank)) {
		t.Run(name, func(t *testing.T) {
			b := &bank{t: t, cluster: cluster, direct: direct, libraries: all, summary: summary}
			b.begin()
			run(b)
		})
	}
	part("quiet", casesInQuiet)
	part("late", casesWithLateReplies)
	part("plain", plainWrites)
	part("killed", casesWhileLeaderIsKilled)
	part("crowd", crowdWhileLeaderIsKilled)
	part("no-majority", noMajority)
	for _, l := range all {
		t.Log(l.name + summary[l.name])
	}
}

// play runs one round of a case. If that is disturbed it starts anew, up to five rounds in all.
func (b *bank) play(name string, in surroundings, c, rival *caller) error {
	for n := 1; ; n++ {
		r := b.newRound(name, in, c)
		r.rival = rival
		if cases[name](r); !errors.Is(r.err, errDisturbed) || n == 5 {
			return r.err
		}
		b.t.Log(r.err)
	}
}

// playAll runs each case once with each library.
func (b *bank) playAll(in surroundings, s settings) {
	for _, l := range b.libraries {
		for name := range cases {
			c, rival := b.connect(l, s, b.follower), b.connect(l, s, b.leader)
			b.start(func() error { return b.play(name, in, c, rival) })
		}
	}
	b.finish()
}

func casesInQuiet(b *bank) {
	b.playAll(quiet, patient)
	for _, l := range b.libraries {
		b.note(l, "%d cases", len(cases))
	}
}

func casesWithLateReplies(b *bank) {
	b.playAll(allLate, hasty)
	for _, l := range b.libraries {
		b.note(l, "%d cases; each call timed out and was sent again", len(cases))
	}
}

// casesWhileLeaderIsKilled runs each case in two ways. At the leader, the reply to its main call
// dies with the leader. At a follower it runs round after round, so the kill may hit any step.
func casesWhileLeaderIsKilled(b *bank) {
	var atLeader, atFollower []*caller
	var over atomic.Bool
	rounds := make([]atomic.Int64, len(b.libraries))
	for i, l := range b.libraries {
		rival := b.connect(l, patient, b.follower)
		for name := range cases {
			waiting, busy := b.connect(l, patient, b.leader), b.connect(l, patient, b.follower)
			atLeader, atFollower = append(atLeader, waiting), append(atFollower, busy)
			b.start(func() error { return b.play(name, mainLate, waiting, rival) })
			b.start(func() (err error) {
				for err == nil && !over.Load() {
					err = b.play(name, unsteady, busy, rival)
					rounds[i].Add(1)
				}
				return err
			})
		}
	}
	for _, c := range atLeader {
		b.await(c.library.name+" waits for the leader", c.holding)
	}
	for _, c := range atFollower {
		b.await(c.library.name+" calls the follower", func(context.Context) error {
			if c.count(":"+c.library.name).sent == 0 {
				return errors.New("no call has come")
			}
			return nil
		})
	}
	b.killLeader()
	over.Store(true)
	b.finish()
	for i, l := range b.libraries {
		b.note(l, "%d cases lost a reply with the leader; %d more rounds at a follower", len(cases), rounds[i].Load())
	}
}
