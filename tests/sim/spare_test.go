package sim

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A rule that only counts the voters that replicate lets the leader stop in these scenes. The check
// must notice that, and must pass with the real rule.
func TestTheCheckFindsARuleThatOnlyCounts(t *testing.T) {
	for name, begin := range map[string]func(followers []*host) func(){
		"cut": func(f []*host) func() { return f[0].cutFrom(f[1]) },
		"low": func(f []*host) func() { return raise(&f[0].low) },
	} {
		play := func(w *world, onlyCounts bool) {
			hosts := append([]*host{w.leader()}, w.followers()...)
			defer begin(hosts[1:])()
			time.Sleep(noticeTime)
			answers := w.askAll()
			for _, a := range answers {
				if s := a.Status; s != nil && onlyCounts {
					s.Disk = nil
					s.Conditions = slices.DeleteFunc(s.Conditions, func(c *ballastv1.Condition) bool { return c.Name == conditions.Unreachable.Name })
				}
			}
			w.stopFirstAllowed(answers, hosts, terminate)
		}
		t.Run(name, func(t *testing.T) { scene(t, three, func(w *world) { play(w, false) }) })
		t.Run(name+"-counted", func(t *testing.T) {
			if isChild() {
				inhabit(t, 1, three, func(w *world) { play(w, true) })
			}
			t.Parallel()
			broken := spawn(t, t.Name(), nil).Broken
			if len(broken) == 0 || !strings.HasPrefix(broken[0], wronglyAllowed) {
				t.Fatalf("the check found %q", broken)
			}
			t.Log(broken[0])
		})
	}
}

func (w *world) hasApplied(h *host, index uint64) bool {
	return w.observer.look()[h].GetAppliedIndex() >= index
}

func TestAFollowerCatchesUpOverANarrowLink(t *testing.T) {
	scene(t, three, func(w *world) {
		behind := w.followers()[0]
		up := behind.down(terminate)
		w.want(within(commandLimit, w.flood) == nil, "the flood failed")
		index := w.status(w.leader()).GetCommitIndex()
		defer w.network.impose(rule{from: ipsOf(w.hosts), to: []string{behind.ip}, rate: megabit / 2})()
		up()
		w.await("it does not catch up", 45*time.Second, func(context.Context) error {
			if !w.hasApplied(behind, index) {
				return errors.New("it is still behind")
			}
			return nil
		})
	})
}

func TestCatchingUpLeavesRoomForCallers(t *testing.T) {
	scene(t, three, func(w *world) {
		leader, behind := w.leader(), w.followers()[0]
		up := behind.down(terminate)
		reference := client.WithReference(strings.Repeat("x", 64))
		for range 200 {
			ops := make([]*ballastv1.Operation, 100)
			for i := range ops {
				ops[i] = client.NewCredit(filler, 1, reference)
			}
			_, err := w.client.Submit(context.Background(), ops...)
			w.want(err == nil, "the credits failed: %v", err)
		}
		index := w.status(leader).GetCommitIndex()
		defer leader.narrowUplink(4 * megabit)()
		up()
		var slowest time.Duration
		for began := time.Now(); !w.hasApplied(behind, index); time.Sleep(50 * time.Millisecond) {
			asked := time.Now()
			w.credit()
			slowest = max(slowest, time.Since(asked))
			w.want(time.Since(began) < 20*time.Second, "it does not catch up")
		}
		w.say("the slowest write took %v", slowest)
		w.want(slowest < 300*time.Millisecond, "a write took %v", slowest)
	})
}
