package money

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ballastdb/ballast/internal/pace"
)

func TestACheapReadDoesNotWaitForLongReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		places := New(Config{}).pageReads
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		var reading atomic.Int32
		read := func(seconds int) {
			got, err := readHistory(ctx, places, "", func(ctx context.Context) (done int, _ error) {
				reading.Add(1)
				defer reading.Add(-1)
				for goOn := pace.Checkpoint(ctx); done < seconds && goOn() == nil; done++ {
					time.Sleep(time.Second) // a slow disk
				}
				return done, nil
			})
			if got != seconds || err != nil {
				t.Errorf("%d of %d steps: %v", got, seconds, err)
			}
		}
		var callers sync.WaitGroup
		for range 100 {
			callers.Go(func() { read(30) })
		}
		time.Sleep(10 * time.Second)
		if n := reading.Load(); n != 32 {
			t.Errorf("%d long reads at a time, want 32", n)
		}
		began := time.Now()
		read(0)
		if waited := time.Since(began); waited > 0 {
			t.Errorf("the cheap read has waited for %v", waited)
		}
		callers.Wait()
	})
}
