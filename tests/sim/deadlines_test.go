package sim

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
)

func creditWithin(timeout time.Duration, c *client.Client) error {
	return within(timeout, func(ctx context.Context) error {
		_, err := c.Credit(ctx, filler, 1)
		return err
	})
}

func TestMixedDeadlinesDoNotSlowAClient(t *testing.T) {
	scene(t, three, func(w *world) {
		for _, h := range w.members() {
			defer h.slowSyncs(2 * time.Millisecond)()
		}
		rate := func(seconds ...time.Duration) float64 {
			const callers, calls = 256, 20
			var group sync.WaitGroup
			began := time.Now()
			for range callers {
				group.Go(func() {
					for range calls {
						err := creditWithin(seconds[rand.N(len(seconds))]*time.Second, w.client)
						w.want(err == nil, "a write failed: %v", err)
					}
				})
			}
			group.Wait()
			return callers * calls / time.Since(began).Seconds()
		}
		w.credit()
		one := rate(5)
		two := rate(5, 30)
		five := rate(2, 5, 12, 30, 90)
		w.say("writes a second: %.0f with one timeout, %.0f with two, %.0f with five", one, two, five)
		w.want(two > one*2/3 && five > one/3, "mixed deadlines slow the client")
	})
}

// Only the first few writes are proposed. The leader drops the others from its queue, and says so.
func TestWritesBehindHangingDisksAreNotDone(t *testing.T) {
	for name, clients := range map[string]int{"one-client": 1, "many-clients": 30} {
		t.Run(name, func(t *testing.T) {
			scene(t, three, func(w *world) {
				w.credit()
				for _, h := range w.members() {
					defer raise(&h.stuck)()
				}
				var notDone atomic.Int64
				var callers sync.WaitGroup
				for range clients {
					shop := w.newClient(w.network.socketsAt(callerIPs[0]))
					defer shop.Close()
					for range 30 / clients {
						time.Sleep(100 * time.Millisecond)
						callers.Go(func() {
							if errors.Is(creditWithin(5*time.Second, shop), client.ErrNotDone) {
								notDone.Add(1)
							}
						})
					}
				}
				callers.Wait()
				w.say("%d of 30 writes are not done", notDone.Load())
				w.want(notDone.Load() >= 20, "too many outcomes are unknown")
			})
		})
	}
}
