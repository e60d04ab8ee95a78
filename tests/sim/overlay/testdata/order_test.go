package order

import (
	"context"
	"fmt"
	"iter"
	"os"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

var garbage []*int

// TestOrder prints the order in which goroutines pass through what the overlay must control.
func TestOrder(t *testing.T) {
	runtime.SimSeed(1)
	synctest.Test(t, func(*testing.T) {
		for range 10 {
			ctx, cancel := context.WithCancel(context.Background())
			var all sync.WaitGroup
			for i := range 600 {
				all.Go(func() { fmt.Println(i, work(ctx)) })
			}
			synctest.Wait()
			cancel()
			all.Wait()
		}
	})
}

func work(ctx context.Context) (chosen int) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	<-ctx.Done()
	next, stop := iter.Pull(slices.Values([]int{1}))
	defer stop()
	select {
	case <-time.After(1):
		chosen, _ = next()
	case <-time.After(1):
	}
	garbage = make([]*int, 3000)
	runtime.Gosched()
	_, _ = os.Stat("/")
	return chosen
}
