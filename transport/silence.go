package transport

import (
	"time"

	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/wait"
)

// Raft looks for its leader's silence only at random times, one to two timeouts apart. This file
// notices the silence as soon as the timeout has passed. An early election then needs a majority
// that has heard nothing for so long, and by that time the leader has to step down anyway.

// watchSilence starts the watch for silent leaders, unless it already runs.
func (t *Transport) watchSilence() {
	t.failover.watching.Do(func() {
		timeout := t.config.LeaderTimeout
		if timeout == 0 || !t.enter() {
			return
		}
		go func() {
			defer t.running.Done()
			for pause := timeout / 2; wait.For(t.calls, pause) == nil; {
				if t.newlySilent(t.config.Position()) {
					t.checkLeaderInTurn()
				}
				pause = t.untilSilent(t.config.Position())
				if pause <= 0 {
					pause = timeout / 2 // soon enough for a leader that is heard meanwhile
				}
			}
		}()
	})
}

// untilSilent returns how long the leader may still send nothing. A message counts when it arrives,
// even if raft waits for its disk, and again when raft has handled it.
func (t *Transport) untilSilent(at Position) time.Duration {
	return t.config.LeaderTimeout - min(time.Since(t.heard.last()), time.Since(at.Contact))
}

// silent reports whether raft follows a leader that has sent nothing for the timeout.
func (t *Transport) silent(at Position) bool {
	return t.config.LeaderTimeout > 0 && t.follows(at) && t.untilSilent(at) <= 0 && guard.On("silent-leader")
}

// newlySilent reports whether it is time for an early election. Each silence gets only one, because
// the cause may be this member's own raft, which takes no messages while it installs a snapshot.
func (t *Transport) newlySilent(at Position) bool {
	return t.silent(at) && time.Since(at.Contact) < t.config.LeaderTimeout+earlyElectionTime
}
