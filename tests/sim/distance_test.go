package sim

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// fillLog writes log entries, each with so many credits of about 130 bytes.
func (w *world) fillLog(entries, credits int) {
	reference := client.WithReference(strings.Repeat("x", 100))
	for range entries {
		ops := make([]*ballastv1.Operation, credits)
		for i := range ops {
			ops[i] = client.NewCredit(filler, 1, reference)
		}
		_, err := w.client.Submit(context.Background(), ops...)
		w.want(err == nil, "the credits failed: %v", err)
	}
}

// timeToApply returns how long a member takes to reach an index. It ends the scene after the limit.
func (w *world) timeToApply(h *host, index uint64, limit time.Duration) time.Duration {
	began := time.Now()
	for !w.hasApplied(h, index) {
		w.want(time.Since(began) < limit, "%s has not reached log entry %d within %v", h.name, index, limit)
		time.Sleep(limit / 50)
	}
	return time.Since(began)
}

// The link carries the backlog in about 20 s. A large entry takes eight heartbeat timeouts.
func TestANeededFollowerCatchesUpAsFastAsASpareOne(t *testing.T) {
	for name, credits := range map[string]int{"small-entries": 100, "large-entries": 1000} {
		t.Run(name, func(t *testing.T) {
			scene(t, three, func(w *world) {
				catchUp := func(needed bool) time.Duration {
					late, other := w.followers()[0], w.followers()[1]
					up := late.down(terminate)
					w.fillLog(5000/credits, credits)
					index := w.status(w.leader()).GetCommitIndex()
					defer w.network.impose(rule{from: ipsOf(w.hosts), to: []string{late.ip}, rate: 32_000})()
					up()
					time.Sleep(3 * time.Second)
					if needed {
						defer other.down(kill)()
					}
					return w.timeToApply(late, index, 50*time.Second)
				}
				leader := w.leader()
				term := w.status(leader).GetTerm()
				spare := catchUp(false)
				needed := catchUp(true)
				w.say("the follower took %v as a spare, and %v when it was needed", spare, needed)
				w.want(needed < spare+spare/5, "the follower was slower when it was needed")
				w.want(w.status(leader).GetTerm() == term, "the appends have crowded out the heartbeats")
			})
		})
	}
}
