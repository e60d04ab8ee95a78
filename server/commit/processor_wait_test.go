package commit

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

func TestASlowDiskIsNoWaitForAProcessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTimedCoalescer(&timedRaft{commit: 2 * time.Second}, sampledOps)
		defer c.Close(t.Context())
		if _, err := c.Submit(t.Context(), Part{Count: sampledOps}); err != nil || c.ProcessorWait() != 0 {
			t.Errorf("waited %v for a processor: %v", c.ProcessorWait(), err)
		}
	})
}

func TestLargeProposalsMeasureTheWaitForAProcessor(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	c := newTimedCoalescer(&timedRaft{commit: 5 * sampleInterval}, sampledOps)
	defer c.Close(t.Context())
	for began := time.Now(); c.ProcessorWait() < 10*sampleInterval; { // keeps the processor busy
		if time.Since(began) > 30*time.Second {
			t.Fatalf("measured only %v", c.ProcessorWait())
		}
		if queued, _, _ := c.Load(); queued == 0 {
			if _, err := c.Admit(t.Context(), Part{Count: sampledOps}); err != nil {
				t.Fatal(err)
			}
		}
	}
}
