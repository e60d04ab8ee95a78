package runner

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

var must = testcheck.Must

// probe is a section that says what happens to it.
type probe struct {
	starts, running atomic.Int32
	// problem is nil while no problem is reported.
	problem atomic.Pointer[func() string]
}

func (p *probe) section(name string, work func(context.Context) error) Section {
	return Section{
		Name: name, Logger: hclog.NewNullLogger(),
		Work: func(ctx context.Context) error {
			p.starts.Add(1)
			p.running.Add(1)
			defer p.running.Add(-1)
			return work(ctx)
		},
		Report: func(ctx context.Context, problem func() string) {
			p.problem.Store(&problem)
			<-ctx.Done()
			p.problem.Store(nil)
		},
	}
}

func (p *probe) reported() string {
	if problem := p.problem.Load(); problem != nil {
		return (*problem)()
	}
	return ""
}

type leader struct{}

func (leader) ReportWorker(context.Context, *ballastv1.ReportWorkerRequest) (*ballastv1.ReportWorkerResponse, error) {
	return &ballastv1.ReportWorkerResponse{}, nil
}

// slowToEnd works until ctx ends, and then needs 3 s, as for settling a charge.
func slowToEnd(ctx context.Context) error {
	return workers.Run(ctx, leader{}, workers.Worker{
		State: func() workers.State { return workers.State{} },
		Work: func(ctx context.Context) error {
			<-ctx.Done()
			time.Sleep(3 * time.Second)
			return nil
		},
	})
}

func start(t *testing.T, state State, sections ...Section) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { Run(ctx, state, sections) })
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	synctest.Wait()
	return stop
}

func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestASectionIsRestartedAlone(t *testing.T) {
	for problem, fail := range map[string]func(context.Context) error{
		"no database":         func(context.Context) error { return errors.New("no database") },
		"nothing more to do":  func(context.Context) error { return nil },
		"panic in runner.Tes": func(context.Context) error { panic("a secret") },
		"nil pointer": func(ctx context.Context) error { // in the goroutine that reports
			return workers.Run(ctx, leader{}, workers.Worker{Work: slowToEnd})
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var good, bad probe
			var repaired atomic.Bool
			start(t, State(t.TempDir()), good.section("archive", slowToEnd), bad.section("webhook", func(ctx context.Context) error {
				if repaired.Load() {
					return slowToEnd(ctx)
				}
				return fail(ctx)
			}))
			pass(70 * time.Second)
			if got := bad.reported(); !workerkind.HasEnded(got) || !strings.Contains(got, problem) || strings.Contains(got, "secret") {
				t.Errorf("reported %q, want %q", got, problem)
			}
			if starts := bad.starts.Load(); starts < 6 || starts > 8 { // without a back-off there would be 70
				t.Errorf("%s: %d starts", problem, starts)
			}
			repaired.Store(true)
			pass(2 * maxPause)
			if bad.running.Load() != 1 || bad.reported() != "" || good.starts.Load() != 1 || good.running.Load() != 1 {
				t.Errorf("%s: after the repair it reports %q, and the other section had %d starts", problem, bad.reported(), good.starts.Load())
			}
		})
	}
}

func TestAStoppedSectionStaysStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		state := State(t.TempDir())
		var archive, topUp probe
		sections := []Section{archive.section("archive", slowToEnd), topUp.section("topup", slowToEnd)}
		stop := start(t, state, sections...)
		wasRunning, err := state.Stop(t.Context(), "topup")
		if err != nil || !wasRunning || topUp.running.Load() != 0 || archive.running.Load() != 1 {
			t.Fatalf("Stop: %v, %v, while %d run", wasRunning, err, topUp.running.Load())
		}
		stop()
		start(t, state, sections...)
		pass(time.Hour)
		if topUp.starts.Load() != 1 || !workerkind.IsStopped(topUp.reported()) {
			t.Fatalf("after a reboot: %d starts, and the problem %q", topUp.starts.Load(), topUp.reported())
		}

		away := string(state) + ".away" // as if its volume were gone
		must(t, os.Rename(string(state), away))
		pass(time.Minute)
		must(t, os.Rename(away, string(state)))
		if topUp.starts.Load() != 1 || archive.running.Load() != 1 {
			t.Fatal("a missing directory has started or stopped a section")
		}

		must(t, state.Start("topup"))
		pass(3 * time.Second)
		if topUp.running.Load() != 1 || topUp.reported() != "" {
			t.Errorf("it was not started: %q", topUp.reported())
		}
	})
}

func TestTwoProcessesCannotShareASection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		state := State(t.TempDir())
		var first, second probe
		start(t, state, first.section("topup", slowToEnd))
		start(t, state, second.section("topup", slowToEnd))
		if second.starts.Load() != 0 || !strings.Contains(second.reported(), "another process") {
			t.Errorf("the second process reports %q", second.reported())
		}
	})
}

func TestTheArchiveEndsLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := make(chan string, 2)
		archive := new(probe).section("archive", func(ctx context.Context) error {
			<-ctx.Done()
			ended <- "archive"
			return nil
		})
		archive.EndsLast = true
		start(t, State(t.TempDir()), archive, new(probe).section("topup", func(ctx context.Context) error {
			defer func() { ended <- "topup" }()
			return slowToEnd(ctx)
		}))()
		if got := []string{<-ended, <-ended}; !slices.Equal(got, []string{"topup", "archive"}) {
			t.Errorf("they ended as %q", got)
		}
	})
}
