package health

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestDiskProbeTellsWhatIsWrong(t *testing.T) {
	d := NewDiskProbe(t.TempDir())
	if f := d.Facts(); f.Writable || !f.Untried || f.Problem != "" {
		t.Errorf("before the first trial: %+v", f)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if trial := d.Trial(ended); trial.GetProblem() != "" {
		t.Errorf("the doctor's trial before the first one: %v", trial)
	}
	hung := NewDiskProbe(t.TempDir())
	hung.limit = -1
	hung.writes.Start()
	if f := hung.Facts(); f.Untried || !strings.Contains(f.Problem, "hanging") {
		t.Errorf("a first trial that hangs: %+v", f)
	}
	d.try()
	if f := d.Facts(); !f.Writable || f.Problem != "" {
		t.Errorf("a good disk: %+v", f)
	}
	d.limit = 0
	d.writes.Start() // a write that hangs
	if f := d.Facts(); f.Writable || !strings.Contains(f.Problem, "hanging") {
		t.Errorf("a hung disk: %+v", f)
	}
	if err := os.RemoveAll(d.dir); err != nil {
		t.Fatal(err)
	}
	d.try()
	if f := d.Facts(); f.Writable || !strings.Contains(f.Problem, "no such file") {
		t.Errorf("no disk: %+v", f)
	}
}

// A process counts as hanging only after its pulse was missing for a long time, and no longer once
// the pulse is back.
func TestLivenessNeedsTime(t *testing.T) {
	var err error
	l := &Liveness{alive: func(context.Context) error {
		return err
	}, logger: hclog.NewNullLogger(), tick: time.Second, limit: time.Minute, last: time.Now()}
	err = errors.New("raft's main loop does not answer")
	l.check(t.Context())
	if p := l.Problems(); len(p) > 0 {
		t.Errorf("once missed: %q", p)
	}
	l.last = time.Now().Add(-2 * time.Minute)
	if p := l.Problems(); len(p) != 1 || !strings.Contains(p[0], "raft's main loop does not answer, for 2m0s") {
		t.Errorf("missed for long: %q", p)
	}
	err = nil
	l.check(t.Context())
	if p := l.Problems(); len(p) > 0 {
		t.Errorf("felt again: %q", p)
	}
}

// A disk that hangs does not block the caller, and one that is missing is reported.
func TestDiskTrial(t *testing.T) {
	d := NewDiskProbe(t.TempDir())
	d.waitForProcessor = func() time.Duration { return 0 }
	d.try() // the first trial write would have more time
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if trial := d.Trial(ctx); trial.GetWrites() != 0 || trial.GetProblem() == "" { // no goroutine runs it
		t.Errorf("a hung disk: %v", trial)
	}
	var probes sync.WaitGroup
	t.Cleanup(probes.Wait)
	probes.Go(func() { d.Run(t.Context()) })
	if trial := d.Trial(t.Context()); trial.GetWrites() == 0 || trial.GetWrites() > burstWrites || trial.GetProblem() != "" {
		t.Errorf("a good disk: %v", trial)
	}
	slow := NewDiskProbe(t.TempDir())
	slow.BeforeWrite = func() { time.Sleep(slowWrite) }
	slow.waitForProcessor = func() time.Duration { return time.Minute }
	t.Cleanup(probes.Wait)
	probes.Go(func() { slow.Run(t.Context()) })
	if trial := slow.Trial(t.Context()); trial.GetWrites() == 0 || trial.GetMedian() != nil {
		t.Errorf("a member without processor time: %v", trial)
	}
	gone := NewDiskProbe(t.TempDir() + "/gone")
	probes.Go(func() { gone.Run(t.Context()) })
	if trial := gone.Trial(t.Context()); trial.GetWrites() != 0 || !strings.Contains(trial.GetProblem(), "no such file") {
		t.Errorf("no disk: %v", trial)
	}
}

func TestAWaitForAProcessorHidesNeitherAQuickDiskNorAVerySlowOne(t *testing.T) {
	for _, median := range []time.Duration{time.Millisecond, time.Second} {
		if isExplained(median, 20*time.Millisecond) {
			t.Errorf("a median of %v is not reported", median)
		}
	}
}
