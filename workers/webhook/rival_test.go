package webhook

import (
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

var otherRoute = workers.Route{Addresses: []string{"https://crm.example/events"}}

// crash leaves a holder in the record that renews nothing.
func (w *world) crash() {
	holder := w.start(0)
	time.Sleep(time.Second)
	w.locked(func() { holder.cutOff = true })
	holder.stop()
}

func TestAfterACrashTheSameTargetGoesFirst(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.crash()
		rival := w.startWith(0, otherRoute)
		time.Sleep(w.lease / 2)
		w.start(0)
		w.add("a")
		time.Sleep(3 * w.lease)
		w.wantDone()
		w.locked(func() {
			if rival.sent > 0 {
				t.Error("the event went to the other target")
			}
		})
	})
}

func TestAnotherTargetTakesOverInTime(t *testing.T) {
	for name, c := range map[string]struct {
		left   func(holder string) string
		leases time.Duration
	}{
		"after a stop":               {func(string) string { return "" }, 0},
		"after a stop with a rival":  {workerkind.OnlyRoute, 1},
		"after the holder's failure": {func(holder string) string { return holder }, 2},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(_ *testing.T, w *world) {
				w.crash()
				w.edit(func(s *ballastv1.Sink) { s.Holder = c.left(s.GetHolder()) })
				w.add("a")
				w.startWith(0, otherRoute)
				time.Sleep(c.leases * w.lease)
				w.wantAccepted()
				time.Sleep(3 * time.Second)
				w.wantDone()
			})
		})
	}
}
