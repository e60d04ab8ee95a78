package access

import (
	"maps"
	"sync"
	"time"

	"github.com/ballastdb/ballast/fsm/tokens"
)

const (
	// notice is how long before its end a token is reported, but only in its last quarter.
	notice = 14 * 24 * time.Hour
	// recently is how long a replaced or expired secret is reported after a caller has sent it.
	recently = 15 * time.Minute
)

// TokenWatch remembers which outdated secrets this member still gets. The zero value is ready for
// use.
type TokenWatch struct {
	mu   sync.Mutex
	used map[[32]byte]time.Time
}

func outdated(t *tokens.Token, now time.Time) bool { return t.Replaced || t.Expires <= now.UnixNano() }

// Recorder returns a function that notes a use of a secret, or nil if its use does not matter.
func (w *TokenWatch) Recorder(t *tokens.Token, now time.Time) func() {
	if !outdated(t, now) {
		return nil
	}
	hash := t.Hash
	return func() { w.record(hash, now) }
}

func (w *TokenWatch) record(hash [32]byte, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.used == nil {
		w.used = map[[32]byte]time.Time{}
	}
	if _, known := w.used[hash]; !known {
		maps.DeleteFunc(w.used, func(_ [32]byte, at time.Time) bool { return now.Sub(at) >= recently })
	}
	w.used[hash] = now
}

// Ending returns the tokens that need an operator, by name, each with the Unix nanosecond from
// which a caller is refused. Sessions of the console are meant to end, and are left out.
func (w *TokenWatch) Ending(secrets []tokens.Token, now time.Time) map[string]int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	ending := map[string]int64{}
	for _, t := range secrets {
		left := time.Unix(0, t.Expires).Sub(now)
		due := left < time.Duration(t.Expires-t.Created)/4
		if outdated(&t, now) {
			due = now.Sub(w.used[t.Hash]) < recently
		}
		if !due || left >= notice || IsSession(t) {
			continue
		}
		if other, found := ending[t.Name]; !found || t.Expires < other {
			ending[t.Name] = t.Expires
		}
	}
	return ending
}
