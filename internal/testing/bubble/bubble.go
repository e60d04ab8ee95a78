// Package bubble runs tests in virtual time, also under the race detector.
package bubble

import (
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
)

// Test is synctest.Test. Under the race detector, the process has one processor meanwhile.
//
// All timers of a bubble share one context of the detector. So Go 1.26 crashes if two processors
// receive from expired timers at once, as Raft's loops do: https://go.dev/issue/78156.
func Test(t *testing.T, f func(*testing.T)) {
	t.Helper()
	if detectsRaces() {
		enter()
		defer leave()
	}
	synctest.Test(t, f)
}

var detectsRaces = sync.OnceValue(func() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
})

var (
	mu sync.Mutex
	// running counts the bubbles, and processors is what the process had before the first of them.
	running, processors int
)

func enter() {
	mu.Lock()
	defer mu.Unlock()
	running++
	if running == 1 {
		processors = runtime.GOMAXPROCS(1)
	}
}

func leave() {
	mu.Lock()
	defer mu.Unlock()
	running--
	if running == 0 {
		runtime.GOMAXPROCS(processors)
	}
}
