package sim

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

// oneState is the shape of members without memory for two states.
var oneState = shape{Members: 3, Peers: true, LogStore: "wal", Small: true, OneState: true}

// counted returns how often the members have logged one of rarePaths.
func (w *world) counted(message string) int { return w.report().Counts[rarePaths[message]] }

// awaitCaughtUp waits until a member has applied all that the leader has applied by now.
func (w *world) awaitCaughtUp(h *host) {
	index := w.status(w.leader()).GetAppliedIndex()
	w.await(h.name+" does not catch up", time.Minute, func(context.Context) error {
		if applied := w.observer.look()[h].GetAppliedIndex(); applied < index {
			return fmt.Errorf("it has applied %d of %d entries", applied, index)
		}
		return nil
	})
}

// A load may take longer than the time between two snapshots, and than the leader keeps its log
// after a transfer. The member loads once all the same, and then follows the log. Meanwhile it
// passes the probe of liveness, and the others serve.
func TestSlowReloadHappensOnce(t *testing.T) {
	scene(t, oneState, func(w *world) {
		h := w.followers()[0]
		back := w.fallBehind(h)
		h.reload.loadTime.Store(int64(80 * time.Second))
		back()
		first, _ := h.state()
		time.Sleep(commandLimit)
		for range 5 {
			w.awaitPage(h, "/livez", http.StatusOK, "")
			w.awaitPage(h, "/readyz", http.StatusServiceUnavailable, "is starting")
			w.credit()
			w.want(within(commandLimit, w.takeSnapshot) == nil, "no snapshot was taken")
			time.Sleep(10 * time.Second)
		}
		w.want(w.counted(reloadLoaded) == 0, "the load was not slow")
		w.awaitCaughtUp(h)
		now, _ := h.state()
		w.want(now == first, "the member's process has ended")
		w.want(w.counted(reloadLoaded) == 1, "the member has loaded %d snapshots", w.counted(reloadLoaded))
		w.want(w.counted("Installed remote snapshot") == 0, "raft has installed a snapshot")
	})
}

// A member whose staged snapshot cannot be loaded starts with its own, and succeeds later.
func TestFailedReloadKeepsTheOldState(t *testing.T) {
	scene(t, oneState, func(w *world) {
		h := w.followers()[0]
		before := w.status(h).GetAppliedIndex()
		reached := w.disturbReload(h, reloadStopped, mishap{"damage", (*process).damageStaged}, 5*time.Second)
		w.want(reached, "the member did not start again")
		w.want(w.counted(reloadFailed) == 1 && w.counted(reloadLoaded) == 0, "the load did not fail, or was repeated at once")
		s := w.status(h)
		w.want(s.GetAppliedIndex() >= before && s.GetLeader() != "", "the member says %v", s)
		w.awaitCaughtUp(h)
		w.want(w.counted(reloadLoaded) == 1, "the member has loaded %d snapshots", w.counted(reloadLoaded))
	})
}

func TestMishapsAtEveryStepOfAReload(t *testing.T) {
	slow.Test(t)
	for i, m := range mishaps {
		t.Run(m.name, func(t *testing.T) {
			cluster := oneState
			cluster.LogStore = []string{"boltdb", "wal"}[i%2]
			scene(t, cluster, func(w *world) {
				for _, step := range reloadSteps {
					h := w.followers()[0]
					w.want(w.disturbReload(h, step, m, 3*time.Second), "the member did not reach %q", step)
					w.observer.awaitPayment(serveLimit)
					w.awaitCaughtUp(h)
					w.repair()
				}
			})
		})
	}
}
