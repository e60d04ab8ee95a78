package sim

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
)

// A copy of a write comes after the original in the log, so its answer is a replay.
func TestNoWriteIsSentTwiceOnSlowDisks(t *testing.T) {
	for name, c := range map[string]struct {
		clients       int
		sync, timeout time.Duration
	}{
		"one-client":   {1, 700 * time.Millisecond, client.DefaultTimeout},
		"many-clients": {8, 700 * time.Millisecond, client.DefaultTimeout},
		"slower":       {1, 1200 * time.Millisecond, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			scene(t, three, func(w *world) {
				for _, h := range w.members() {
					defer h.slowSyncs(c.sync)()
				}
				var calls, failed, replayed atomic.Int64
				var callers sync.WaitGroup
				end := time.Now().Add(25 * time.Second)
				call := func(shop *client.Client) {
					for time.Now().Before(end) {
						time.Sleep(rand.N(500 * time.Millisecond))
						ctx, cancel := context.WithTimeout(context.Background(), c.timeout)
						result, err := shop.Credit(ctx, filler, 1)
						cancel()
						calls.Add(1)
						if err != nil && failed.Add(1) == 1 {
							w.say("the first failure: %v", err)
						}
						if result.GetReplayed() {
							replayed.Add(1)
						}
					}
				}
				for range c.clients {
					shop := w.newClient(w.network.socketsAt(callerIPs[0]))
					defer shop.Close()
					for range 256 / c.clients {
						callers.Go(func() { call(shop) })
					}
				}
				callers.Wait()
				w.say("of %d calls, %d failed and %d were sent twice", calls.Load(), failed.Load(), replayed.Load())
				w.want(failed.Load()+replayed.Load() == 0, "calls failed, or were sent twice")
			})
		})
	}
}
