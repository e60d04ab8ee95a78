package workers

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/operator"
)

// host runs one process, and is its way to a leader's registry.
type host struct {
	leader                   *operator.WorkerRegistry
	cutOff, failing, working atomic.Bool
	turns                    atomic.Int32
	stop                     context.CancelFunc
}

func (h *host) ReportWorker(_ context.Context, r *ballastv1.ReportWorkerRequest) (*ballastv1.ReportWorkerResponse, error) {
	if h.cutOff.Load() {
		return nil, errors.New("no connection")
	}
	h.leader.Lead(1)
	standby, err := h.leader.Report("archive", r)
	return &ballastv1.ReportWorkerResponse{Standby: standby}, err
}

func start(t *testing.T, leader *operator.WorkerRegistry) *host {
	ctx, stop := context.WithCancel(t.Context())
	h := &host{leader: leader, stop: stop}
	w := Worker{Kind: workerkind.Archiver, Name: "s3://bank", TakesTurns: true, Logger: hclog.NewNullLogger()}
	w.State = func() State {
		if h.failing.Load() {
			return State{Problem: "the store is away"}
		}
		return State{}
	}
	w.Work = func(ctx context.Context) error {
		h.turns.Add(1)
		h.working.Store(true)
		<-ctx.Done()
		h.working.Store(false)
		return nil
	}
	go func() {
		if err := Run(ctx, h, w); err != nil {
			t.Error(err)
		}
	}()
	time.Sleep(700 * time.Millisecond)
	return h
}

func TestProcessesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader := &operator.WorkerRegistry{}
		a := start(t, leader)
		b := start(t, leader)
		want := func(when string, after time.Duration, aWorks, bWorks bool) {
			t.Helper()
			time.Sleep(after)
			if a.working.Load() != aWorks || b.working.Load() != bWorks {
				t.Fatalf("%s: a works: %v, b works: %v", when, a.working.Load(), b.working.Load())
			}
		}
		want("at first", time.Minute+time.Second, true, false)
		leader.Lead(2) // b reports next
		want("after an election", time.Minute, true, false)
		if b.turns.Load() != 0 {
			t.Error("the election started the standby")
		}
		a.cutOff.Store(true)
		want("after a short silence", 10*time.Second, true, false)
		want("after a long silence", 8*time.Second, true, true)
		a.cutOff.Store(false)
		want("when a is back", 2*time.Second, false, true)
		b.failing.Store(true)
		want("while b fails", 4*time.Second, true, true)
		b.failing.Store(false)
		want("when b works again", 2*time.Second, true, false)
		b.cutOff.Store(true)
		want("when the standby has no leader", 18*time.Second, true, true)
		b.cutOff.Store(false)
		want("when it has one again", 2*time.Second, true, false)
		a.stop()
		want("when a was stopped", 2*time.Second, false, true)
	})
}

func TestLagGrowsOnlyWhileEntriesWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l lag
		for i, step := range []struct{ newest, position, entries, seconds uint64 }{
			{10, 4, 6, 0}, {20, 4, 16, 1}, {30, 4, 26, 2}, {40, 35, 5, 3}, {50, 45, 5, 1}, {60, 55, 5, 1}, {60, 61, 0, 0}, {61, 61, 0, 0},
		} {
			time.Sleep(time.Second)
			l.newest = step.newest
			if entries, waited := l.at(step.position, false); entries != step.entries || uint64(waited.Seconds()) != step.seconds {
				t.Errorf("step %d: %d entries and %v, want %+v", i, entries, waited, step)
			}
		}
	})
}

func TestABurstLagsOnlyWhileItIsStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &reporter{Bursts: true, lag: lag{newest: 100_000}}
		for second := range uint64(1000) {
			time.Sleep(time.Second)
			position := 150 * min(second, 600)
			stuck := uint32(max(second, 600) - 600)
			p := r.request(State{Position: &position}).GetProcess()
			if p.GetLagEntries() != 100_000-position || p.GetLagSeconds() != stuck {
				t.Fatalf("after %d s: %v", second, p)
			}
		}
	})
}

func TestLongTextsFitAndNamesStayDistinct(t *testing.T) {
	long := strings.Repeat("é\n", 200)
	names := map[string]bool{}
	for _, name := range []string{long + "a", long + "b"} {
		r := (&reporter{Kind: workerkind.Archiver, Name: name}).request(State{Problem: long})
		names[r.GetName()] = true
		for text, most := range map[string]int{r.GetName(): 48, r.GetProcess().GetProblem(): workerkind.MaxText} {
			if len(text) > most || !utf8.ValidString(text) || strings.Contains(text, "\n") {
				t.Errorf("the leader would refuse %q", text)
			}
		}
	}
	if len(names) != 2 {
		t.Errorf("two targets share a name: %v", names)
	}
}

func TestALongProblemIsCutBetweenWords(t *testing.T) {
	got := problemLine(strings.Repeat("another schema\n", 30))
	if len(got) > workerkind.MaxText || !strings.HasSuffix(got, " schema ...") && !strings.HasSuffix(got, " another ...") {
		t.Errorf("%d bytes: %s", len(got), got)
	}
}
