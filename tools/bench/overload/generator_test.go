package overload

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

// A server needs 10 ms for a call. With a long queue, it is as busy as with a short one, but all
// its answers are late.
func TestOnlyTimelyAnswersCount(t *testing.T) {
	for queueLength, want := range map[int]float64{10: 100, 10_000: 0} {
		synctest.Test(t, func(t *testing.T) {
			queue := make(chan struct{}, queueLength)
			processor := make(chan struct{}, 1)
			g := &generator{deadline: time.Second, call: func(context.Context) error {
				select {
				case queue <- struct{}{}:
				default:
					return errors.New("busy")
				}
				processor <- struct{}{}
				time.Sleep(10 * time.Millisecond)
				<-processor
				<-queue
				return nil
			}}
			if capacity, err := g.capacity(t.Context(), 4, time.Second); err != nil || math.Round(capacity) != 100 {
				t.Fatalf("the capacity is %v, %v", capacity, err)
			}
			g.offer(t.Context(), 500, 2*time.Second)
			var p *phase
			got := g.goodput(func() { p = g.offer(t.Context(), 500, time.Second) })
			g.running.Wait()
			if math.Abs(got-want) > 2 || math.Abs(p.percent()-want/5) > 1 || p.ended.Load() != 500 {
				t.Errorf("a queue of %d: the goodput is %v, and %v %% of %d calls succeed", queueLength, got, p.percent(), p.ended.Load())
			}
		})
	}
}

// Ten workers need 100 ms for a call, and turn other calls away. Two waiting callers find a fifth
// of that capacity.
func TestTheCapacityIsTheHighestGoodput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		workers := make(chan struct{}, 10)
		g := &generator{deadline: time.Second, call: func(context.Context) error {
			select {
			case workers <- struct{}{}:
			default:
				return errors.New("busy")
			}
			time.Sleep(100 * time.Millisecond)
			<-workers
			return nil
		}}
		steps, capacity := g.climb(t.Context(), 20, []float64{2, 5}, time.Second, 5*time.Second)
		g.running.Wait()
		if capacity < 90 || capacity > 100 || steps[1].load < 4.5*capacity || steps[1].goodput > capacity {
			t.Errorf("the capacity is %v, after the steps %v", capacity, steps)
		}
	})
}
