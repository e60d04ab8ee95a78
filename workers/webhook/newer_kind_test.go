package webhook

import (
	"errors"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/opinfo"
)

func TestAnOutdatedSinkLeavesANewKindToItsStandby(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		w.add("a a a")
		w.entries[0].Kind = 9999
		old := w.start(0)
		time.Sleep(time.Minute)
		old.stop()
		if err := <-old.done; !errors.Is(err, opinfo.ErrNewerKind) || old.sent > 0 || w.stored().GetHolder() != "" {
			t.Fatalf("it sent %d events, left %v, and ended with %v", old.sent, w.stored(), err)
		}
		w.locked(func() { w.entries[0].Kind = 1 }) // the next program knows it
		w.start(0)
		time.Sleep(time.Second)
		w.wantAccepted(1, 2, 3)
	})
}
