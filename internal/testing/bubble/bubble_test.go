package bubble

import (
	"runtime"
	"sync"
	"testing"
	"time"
)

// With synctest.Test, this crashes under the race detector.
func TestGoroutinesReceiveFromExpiredTimers(t *testing.T) {
	before := runtime.GOMAXPROCS(0)
	Test(t, func(*testing.T) {
		var group sync.WaitGroup
		for range 4 {
			group.Go(func() {
				for range 50_000 {
					<-time.After(0)
				}
			})
		}
		group.Wait()
	})
	if after := runtime.GOMAXPROCS(0); after != before {
		t.Errorf("%d processors are left of %d", after, before)
	}
}
