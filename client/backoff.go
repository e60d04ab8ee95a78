package client

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"
)

// Pauses between the tries of one call.
const (
	firstPause   = 10 * time.Millisecond
	longestPause = 250 * time.Millisecond
)

// backoff makes the pauses of one call. They grow and vary at random, so that callers that failed
// together do not return together.
type backoff struct{ tries int }

// next returns the pause before the next try. The server asked for at least atLeast.
func (b *backoff) next(atLeast time.Duration) time.Duration {
	pause := longestPause
	if b.tries < 8 {
		pause = min(firstPause<<b.tries, longestPause)
	}
	b.tries++
	pause = pause/2 + rand.N(pause/2+1)
	if atLeast > 0 {
		pause = max(pause, atLeast+rand.N(atLeast/4+1))
	}
	return pause
}

// sleep waits for d and reports whether there is time left. If the wait would pass the deadline, it
// returns at once.
func sleep(ctx, closing context.Context, d time.Duration, deadline time.Time) bool {
	if d <= 0 {
		return true
	}
	if time.Until(deadline) <= d {
		return false
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	case <-closing.Done():
		return false
	}
}

// Bounds of one try.
const (
	shortestTry = time.Second
	longestTry  = 3 * time.Second
	// longestChange is for a change of the cluster, which gets no second try after a timeout. It is
	// longer than a leader tries to hand over.
	longestChange = 7 * time.Second
)

// lastTry returns until when a call that begins now may pause. A later try would hardly be answered
// in time, and would only turn "not done" into "unknown".
func lastTry(deadline time.Time) time.Time {
	return deadline.Add(-min(time.Until(deadline)/8, longestPause))
}

// tryTimeout returns how long one try may take: half of the remaining time, within bounds. If a
// member went silent, there is still time to ask another one. The lower bound gives a busy member a
// chance; the upper one keeps a patient caller from spending minutes on a member that is gone. A
// write stays longer at a member that makes progress: see lane.endOf.
func tryTimeout(left time.Duration) time.Duration {
	return min(left, max(left/2, shortestTry), longestTry)
}

// retryState is the path of one call from member to member. It follows a leader hint at once, but
// not in a circle: when members name each other, none of them knows the leader yet, so the call
// pauses first.
type retryState struct {
	backoff
	asked []string // members asked since the last pause, at most maxLearned
}

// isNewHint reports whether a hint leads to a member that was not asked since the last pause.
func (w *retryState) isNewHint(from, to string) bool {
	if !slices.Contains(w.asked, from) {
		w.asked = append(w.asked, from)
	}
	return len(w.asked) < maxLearned && !slices.Contains(w.asked, to)
}

// pause returns how long to wait before the next try. After it, every hint may be followed again.
func (w *retryState) pause(atLeast time.Duration) time.Duration {
	w.asked = w.asked[:0]
	return w.next(atLeast)
}
