package stopwatch

import (
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitingIsTheUnionOfSlowCalls(t *testing.T) {
	const step = 100 * time.Millisecond
	for seed := range uint64(50) {
		synctest.Test(t, func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			var m Meter
			var calls sync.WaitGroup
			slow := map[int]bool{}
			for range 100 {
				from, length := r.IntN(1180), r.IntN(20)
				for i := 0; i < length && time.Duration(length)*step >= Slow; i++ {
					slow[from+i] = true
				}
				calls.Go(func() {
					time.Sleep(time.Duration(from) * step)
					defer m.Start().Stop(false)
					time.Sleep(time.Duration(length) * step)
				})
			}
			time.Sleep(2 * Window)
			calls.Wait()
			var total, recent time.Duration
			for at := range slow {
				total += step
				if time.Duration(at)*step >= Window {
					recent += step
				}
			}
			if got := m.Read(); got.Waiting.Total != total || got.Waiting.Recent != recent || got.Stuck != 0 {
				t.Errorf("seed %d: %+v, want %v in all and %v recently", seed, got, total, recent)
			}
		})
	}
}

func TestACallCountsWhileItHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Meter
		call := m.Start()
		for i := range time.Duration(100) {
			if got := m.Read().Waiting; got.Total != i*time.Second || got.Recent != min(got.Total, Window) {
				t.Fatalf("after %d s: %+v", i, got)
			}
			m.Start().Stop(false)
			time.Sleep(time.Second)
		}
		call.Stop(false)
		time.Sleep(Window)
		if got := m.Read().Waiting; got != (Tally{Total: 100 * time.Second}) {
			t.Errorf("a minute later: %+v", got)
		}
	})
}

func TestRetriesDoNotInflateTheTimeOfFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Meter
		for range 201 {
			m.Start().Stop(true)
			time.Sleep(10 * time.Millisecond)
		}
		if got := m.Read(); got.Failures != 201 || got.Failing.Total != 3*time.Second {
			t.Errorf("%+v", got)
		}
	})
}

func TestAPauseCountsOnlyIfThereAreCallers(t *testing.T) {
	var m Meter
	m.Paused(time.Second)
	m.Start().Stop(false)
	m.Paused(Slow / 2)
	if got := m.Read().Waiting.Total; got != 0 {
		t.Errorf("without callers, and after a short pause: %v", got)
	}
	m.Paused(time.Second)
	if got := m.Read().Waiting.Total; got != time.Second {
		t.Errorf("after a call: %v", got)
	}
}

func BenchmarkCall(b *testing.B) {
	var m Meter
	for b.Loop() {
		m.Start().Stop(false)
	}
}
