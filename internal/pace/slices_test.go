package pace

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// shareOfTime returns the part of its time in which a job works, if each step of it takes 10 µs.
func shareOfTime(t *testing.T, processors int, eachStep func()) (share float64) {
	t.Helper()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(processors))
	synctest.Test(t, func(*testing.T) {
		const step, steps = 10 * time.Microsecond, 10_000
		lastCall.Store(0)
		var slices Slices
		began := time.Now()
		for range steps {
			eachStep()
			slices.Rest()
			time.Sleep(step)
		}
		share = float64(steps*step) / float64(time.Since(began))
	})
	return share
}

func TestBackgroundWorkGetsAnEighthOfTheProcessors(t *testing.T) {
	for processors, want := range map[int]float64{1: 0.125, 2: 0.25, 4: 0.5, 8: 1, 64: 1} {
		if got := shareOfTime(t, processors, NoteCall); got < want || got > 1.05*want {
			t.Errorf("with %d processors it works for %.3f of the time, want %.3f", processors, got, want)
		}
	}
}

func TestBackgroundWorkDoesNotRestWithoutCallers(t *testing.T) {
	if got := shareOfTime(t, 1, func() {}); got != 1 {
		t.Errorf("it works for %.3f of the time", got)
	}
}

// Under full load, a rest lasts until the callers' goroutines have all had their turn.
func TestBackgroundWorkKeepsItsShareUnderFullLoad(t *testing.T) {
	for _, rested := range []time.Duration{sliceRest, 14 * time.Millisecond, 100 * time.Millisecond} {
		if slice := sliceAfter(rested, 1); slice != rested/7 {
			t.Errorf("after a rest of %v, the slice has %v", rested, slice)
		}
	}
	if slice := sliceAfter(time.Hour, 1); slice != longestSlice {
		t.Errorf("after a long pause of the process, the slice has %v", slice)
	}
}

func TestBackgroundWorkFinishesBesideCallersThatNeverPause(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	step := func() {
		for began := time.Now(); time.Since(began) < 20*time.Microsecond; {
		}
	}
	var served atomic.Int64
	var finished atomic.Bool
	var callers sync.WaitGroup
	NoteCall()
	for range 16 {
		callers.Go(func() {
			for !finished.Load() {
				NoteCall()
				step()
				served.Add(1)
			}
		})
	}
	const steps = 3000
	var slices Slices
	for range steps {
		slices.Rest()
		step()
	}
	share := steps / float64(steps+served.Load())
	finished.Store(true)
	callers.Wait()
	if share < 0.03 || share > 0.4 {
		t.Errorf("the job got %.3f of the processor, want about an eighth", share)
	}
}
