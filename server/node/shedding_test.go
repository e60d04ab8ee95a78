package node

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/callfailures"
)

func TestTheBeginningAndTheEndOfSheddingAreLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var failures callfailures.Counter
		var log strings.Builder
		var mu sync.Mutex // guards log
		logger := hclog.New(&hclog.LoggerOptions{Output: &log, Mutex: &mu})
		end := run(func(ctx context.Context) { logShedding(ctx, &failures, logger) })
		defer func() { _ = end() }()
		expect := func(after time.Duration, lines int, last string) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			if got := log.String(); strings.Count(got, "\n") != lines || !strings.HasSuffix(got, last) {
				t.Fatalf("want %d lines that end with %q, got:\n%s", lines, last, got)
			}
		}
		failures.Add(callfailures.Key{Cause: callfailures.Denied}, "other")
		expect(time.Minute, 0, "")
		for _, lines := range []int{1, 3} {
			for range 20 {
				failures.Add(callfailures.Key{Cause: callfailures.Overloaded}, "shop")
				expect(time.Second, lines, "latest_host=shop\n")
			}
			expect(16*time.Second, lines+1, "stopped shedding: shed=20\n")
		}
	})
}
