package sim

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/membership"
	"github.com/ballastdb/ballast/internal/testing/slow"
)

// slowLoad is longer than the leader keeps its log after a transfer.
const slowLoad = 80 * time.Second

// beginSlowReloads makes members fall behind the log, and returns while all of them load.
func (w *world) beginSlowReloads(hosts ...*host) {
	w.await("no snapshot is taken", repairLimit, w.takeSnapshot)
	time.Sleep(time.Second)
	var returns []func()
	for _, h := range hosts[1:] {
		returns = append(returns, h.down(terminate))
	}
	returns = append(returns, w.fallBehind(hosts[0]))
	for _, h := range hosts {
		h.reload.loadTime.Store(int64(slowLoad))
	}
	for _, back := range returns {
		back()
	}
	time.Sleep(commandLimit)
	for _, h := range hosts {
		w.awaitPage(h, "/readyz", http.StatusServiceUnavailable, "is starting")
		h.reload.loadTime.Store(0)
	}
}

func TestStopSignalAtEveryStepOfAReload(t *testing.T) {
	slow.Test(t)
	scene(t, oneState, func(w *world) {
		signal := mishap{"stop signal", func(p *process) func() {
			p.stop()
			return func() {
				w.want(isClosed(p.gone) && p.failure == nil, "the member did not stop in order: %v", p.failure)
				p.host.start()
			}
		}}
		for _, step := range reloadSteps {
			h := w.followers()[0]
			w.want(w.disturbReload(h, step, signal, 3*time.Second), "the member did not reach %q", step)
			w.awaitCaughtUp(h)
		}
		w.want(w.counted(reloadFailed) == 0, "a stop counts as a failed load")
	})
}

// The next leader has not pinned its log, so the member may have to load a second snapshot.
func TestLeaderChangesDuringAReload(t *testing.T) {
	scene(t, oneState, func(w *world) {
		followers := w.followers()
		w.beginSlowReloads(followers[0])
		w.transfer(followers[1].name)
		w.await("the others do not move on", repairLimit, w.flood)
		w.await("no snapshot is taken", repairLimit, w.takeSnapshot)
		time.Sleep(slowLoad)
		w.awaitCaughtUp(followers[0])
		w.want(w.counted(reloadLoaded) <= 2, "the member has loaded %d snapshots", w.counted(reloadLoaded))
	})
}

// Raft refuses all writes if a second transfer meets a target that has not answered the first.
func TestForcedTransfersToAReloadingMemberDoNotStopWrites(t *testing.T) {
	scene(t, oneState, func(w *world) {
		h := w.followers()[0]
		w.beginSlowReloads(h)
		for range 3 {
			err := within(commandLimit, func(ctx context.Context) error {
				_, err := w.client.Operator().ForceLeadership(ctx, h.name)
				return err
			})
			w.want(err != nil, "a member that is starting has become the leader")
			w.credit()
		}
		time.Sleep(slowLoad)
	})
}

func TestMajorityReturnsWithAReloadingMember(t *testing.T) {
	scene(t, oneState, func(w *world) {
		followers := w.followers()
		w.beginSlowReloads(followers[0])
		w.await("the others do not move on", repairLimit, w.flood)
		w.await("no snapshot is taken", repairLimit, w.takeSnapshot)
		defer followers[1].down(powerCut)()
		w.await("the member does not load", slowLoad, func(context.Context) error {
			if w.counted(reloadLoaded) == 0 {
				return errors.New("it is still loading")
			}
			return nil
		})
		w.demandWrites("a majority serves", time.Second, 10*time.Second)
	})
}

func TestTwoOfFiveMembersReloadTogether(t *testing.T) {
	slow.Test(t)
	five := oneState
	five.Members = 5
	scene(t, five, func(w *world) {
		behind := w.followers()[:2]
		w.beginSlowReloads(behind...)
		w.credit()
		time.Sleep(slowLoad)
		for _, h := range behind {
			w.awaitCaughtUp(h)
		}
		w.want(w.counted(reloadLoaded) == 2, "the members have loaded %d snapshots", w.counted(reloadLoaded))
	})
}

func TestMemberIsRemovedDuringItsReload(t *testing.T) {
	slow.Test(t)
	five := oneState
	five.Members = 5
	scene(t, five, func(w *world) {
		h := w.followers()[0]
		w.beginSlowReloads(h)
		h.dismiss()
		err := within(commandLimit, func(ctx context.Context) error {
			return membership.Remove(ctx, w.client.Operator(), h.name, false, membership.Silent)
		})
		w.want(err == nil, "the removal failed: %v", err)
		w.credit()
		time.Sleep(slowLoad + 2*time.Minute)
		s := w.status(w.leader())
		w.want(len(s.GetTransfers()) == 0 && s.GetLog().GetPins() == 0, "the leader still waits for the member: %v", s)
	})
}
