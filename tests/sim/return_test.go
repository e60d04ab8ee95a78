package sim

import (
	"testing"
	"time"
)

// longAbsence is enough for raft's pause between two failed appends to reach its 10 s.
const longAbsence = 73 * time.Second

// A member that returns must be a spare at once: here the other follower fails a second later.
func TestAMemberThatReturnsGetsTheLogWithinASecond(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(w *world) (away *host, back func()){
		"killed": func(w *world) (*host, func()) {
			h := w.followers()[0]
			return h, h.down(kill)
		},
		// The new leader has never had a pipeline to it.
		"former-leader": func(w *world) (*host, func()) {
			h := w.leader()
			return h, h.down(kill)
		},
		"cut-off": func(w *world) (*host, func()) {
			h := w.followers()[0]
			return h, w.isolate(h)
		},
	} {
		t.Run(name, func(t *testing.T) {
			scene(t, three, func(w *world) {
				away, back := leave(w)
				time.Sleep(longAbsence)
				index := w.status(w.leader()).GetCommitIndex()
				back()
				w.say("the log took %v", w.timeToApply(away, index, time.Second))
				for _, other := range w.followers() {
					if other != away {
						defer other.down(kill)()
					}
				}
				began := time.Now()
				w.credit()
				w.want(time.Since(began) < time.Second, "the next write took %v", time.Since(began))
			})
		})
	}
}
