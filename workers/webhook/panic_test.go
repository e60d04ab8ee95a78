package webhook

import (
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/panics"
)

func TestAPanicEndsTheSinkAndLosesNoEvent(t *testing.T) {
	for name, plant := range map[string]func(*world){
		"in the feed":  func(w *world) { w.onFollow = func() { panic("bug") } },
		"in a request": func(w *world) { w.answer(func(uint64) int { panic("bug") }) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) {
				w.add("a b a")
				plant(w)
				if err := <-w.start(0).done; !panics.Is(err) {
					t.Fatalf("the sink ended with %v", err)
				}
				w.onFollow = func() {}
				w.answer(rejecting())
				w.start(0)
				time.Sleep(2 * w.lease)
				w.wantDone()
			})
		})
	}
}
