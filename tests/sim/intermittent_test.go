package sim

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/wait"
)

// The disk stalls for 1.5 s in every 5 s.
const stall, gap = 1500 * time.Millisecond, 3500 * time.Millisecond

// reports reports whether any member has a condition.
func (w *world) reports(kind *conditions.Kind) bool {
	for _, s := range w.observer.look() {
		if slices.ContainsFunc(conditions.Of(s), kind.Is) {
			return true
		}
	}
	return false
}

// keepWriting writes ten times a second, until stop is called.
func (w *world) keepWriting() (stop func()) {
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		for wait.For(ctx, 100*time.Millisecond) == nil {
			_, _ = w.client.Credit(ctx, filler, 1)
		}
	}()
	return stop
}

func TestALeaderThatStuttersOrCannotReadGivesWay(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for name, test := range map[string]struct {
		begin func(*host) func()
		cause string
		limit time.Duration
	}{
		"stutter":    {func(h *host) func() { return h.stutter(stalledWrites, stall, gap) }, "disk", 30 * time.Second},
		"reads hang": {stalledReads.begin, "reads", 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			scene(t, three, func(w *world) {
				sick := w.leader()
				defer test.begin(sick)()
				defer w.keepWriting()()
				time.Sleep(test.limit)
				w.want(w.leader() != sick, "%s still leads", sick.name)
				w.awaitPage(w.leader(), "/metrics", http.StatusOK, `ballast_member_unwell{cause="`+test.cause+`",member="`+sick.name+`"} 1`)
				w.keepsLeader(func() { w.demandService(time.Second) })
			})
		})
		t.Run(name+" while a follower is down", func(t *testing.T) {
			scene(t, three, func(w *world) {
				sick := w.leader()
				defer w.followers()[0].down(terminate)()
				defer test.begin(sick)()
				stop := w.keepWriting()
				time.Sleep(test.limit)
				stop()
				w.want(w.leader() != sick, "%s still leads", sick.name)
				w.keepsLeader(func() { time.Sleep(70 * time.Second) })
			})
		})
	}
}

func TestAnUnreachableLeaderGivesWayWhileAFollowerIsDown(t *testing.T) {
	scene(t, three, func(w *world) {
		sick := w.leader()
		defer w.followers()[0].down(terminate)()
		defer sick.closePorts(clientPort)()
		w.demandService(10 * time.Second)
		w.keepsLeader(func() { time.Sleep(70 * time.Second) })
	})
}

// The leader's vote would take longer than an election.
func TestALeaderWithASlowDiskStaysWhileAFollowerIsDown(t *testing.T) {
	scene(t, three, func(w *world) {
		defer w.followers()[0].down(terminate)()
		w.keepsLeader(func() {
			cure := w.leader().slowSyncs(2 * time.Second)
			defer cure()
			time.Sleep(30 * time.Second)
			w.want(w.reports(conditions.CallsWait), "no member says that calls wait")
		})
	})
}

func TestIfAllDisksStutterTheLeaderStaysAndSaysSo(t *testing.T) {
	long.Test(t)
	scene(t, three, func(w *world) {
		defer w.keepWriting()()
		var cures []func()
		w.keepsLeader(func() {
			for _, h := range w.members() {
				cures = append(cures, h.stutter(stalledWrites, stall, gap))
				time.Sleep(stall)
			}
			time.Sleep(65 * time.Second)
		})
		w.want(w.reports(conditions.CallsWait), "no member says that calls wait")
		for _, cure := range cures {
			cure()
		}
		time.Sleep(20 * time.Second)
		w.want(!w.reports(conditions.CallsWait) && !w.reports(conditions.CallsFail), "the condition outlasts its cause")
	})
}

func TestIfNoMemberCanReadTheLeaderChangesOnceAtMost(t *testing.T) {
	slow.Test(t)
	scene(t, three, func(w *world) {
		for _, h := range w.members() {
			defer h.stutter(stalledReads, 3*time.Second, time.Second)()
		}
		time.Sleep(30 * time.Second)
		w.keepsLeader(func() { time.Sleep(90 * time.Second) })
		w.want(w.reports(conditions.CallsWait), "no member says that calls wait")
	})
}

func TestOnlyTheClustersFailuresAreReported(t *testing.T) {
	scene(t, three, func(w *world) {
		call := func(op func(context.Context) error) {
			for end := time.Now().Add(15 * time.Second); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
				w.want(within(time.Second, op) != nil, "a call has passed")
			}
		}
		call(func(ctx context.Context) error {
			_, _ = w.client.Submit(ctx, client.NewDebit(filler, 1<<40))
			_ = within(100*time.Microsecond, func(ctx context.Context) error { return errorOf(w.client.Credit(ctx, filler, 1)) })
			return errorOf(w.client.Account(ctx, "nobody"))
		})
		for _, h := range w.members() {
			w.awaitPage(h, "/metrics", http.StatusOK, "ballast_calls_waiting_seconds_total 0\n")
		}
		w.want(!w.reports(conditions.CallsFail), "a caller's mistakes count as failures")

		for _, h := range w.members() {
			defer raise(&h.full)()
		}
		time.Sleep(5 * time.Second)
		call(func(ctx context.Context) error { return errorOf(w.client.Credit(ctx, filler, 1)) })
		w.want(w.reports(conditions.CallsFail), "no member says that calls fail")
	})
}

func errorOf[T any](_ T, err error) error { return err }
