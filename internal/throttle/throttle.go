// Package throttle bounds how many lines the callers that keep failing can add to a log.
package throttle

import (
	"sync"
	"time"
)

// Throttle allows each event of each caller once in a window of time. It is safe for concurrent
// use.
type Throttle struct {
	Window time.Duration
	// PerCaller and Total bound the events in one window, and so the memory.
	PerCaller, Total int

	mu     sync.Mutex
	began  time.Time
	events map[event]bool
	counts map[string]int // by caller
}

type event struct{ caller, what string }

// Allow reports whether an event should get a line, and if so assumes that it gets one.
func (t *Throttle) Allow(caller, what string, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.events == nil || now.Sub(t.began).Abs() >= t.Window {
		t.began, t.events, t.counts = now, map[event]bool{}, map[string]int{}
	}
	e := event{caller, what}
	if t.events[e] || t.counts[caller] >= t.PerCaller || len(t.events) >= t.Total {
		return false
	}
	t.events[e] = true
	t.counts[caller]++
	return true
}
