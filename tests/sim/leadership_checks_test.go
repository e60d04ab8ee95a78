package sim

import (
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

// wantBroken plays a scene that must break a promise.
func wantBroken(t *testing.T, promise string, s shape, play func(*world)) {
	t.Helper()
	if isChild() {
		inhabit(t, *firstSeed, s, play)
	}
	t.Parallel()
	if broken := spawn(t, t.Name(), nil).Broken; len(broken) != 1 || !strings.HasPrefix(broken[0], promise) {
		t.Errorf("expected only %q, found %q", promise, broken)
	}
}

func TestALeadThatSwingsIsNoticed(t *testing.T) {
	wantBroken(t, "the lead swings: one fault has moved it 4 times", three, func(w *world) {
		for _, moves := range []int{3, 4} {
			w.watchLead(func() {
				for range moves {
					time.Sleep(2 * time.Second)
					w.transfer("")
				}
			})
		}
	})
}

// An operator's transfer keeps the preferred leader away.
func TestAPreferredLeaderThatStaysAwayIsNoticed(t *testing.T) {
	slow.Test(t)
	preferring := three
	preferring.Preferred = 2
	wantBroken(t, "the preferred leader does not return", preferring, func(w *world) {
		w.renewPreference()
		w.awaitPreferred()
		w.watchLead(func() { w.transfer("") })
	})
}
