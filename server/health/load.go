package health

import (
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
)

// This file finds out whether load explains a slow process. It does if the process uses its
// processors, and is not kept from running for long stretches.
const (
	// busyShare is the share of its processors above which a process counts as busy.
	busyShare = 0.125
	// usableProcessors is the most that count. One goroutine applies all writes, so an overloaded
	// member leaves most of a large host idle.
	usableProcessors = 8
	// A process stands still repeatedly if it has done so standstills times in standstillWindow
	// rounds. A CPU quota with the usual period stops it for less than half a round.
	standstills, standstillWindow = 3, 60
)

// ProcessorTime returns how much processor time this process has used.
func ProcessorTime() time.Duration {
	var usage syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &usage) != nil {
		return 0
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// loadMeter finds out whether the process is busy.
type loadMeter struct {
	at   time.Time
	used time.Duration
	busy bool
}

// note takes the processor time so far. It decides anew once in each window.
func (l *loadMeter) note(used, window time.Duration) {
	if passed := time.Since(l.at); passed >= window {
		share := (used - l.used).Seconds() / passed.Seconds() / float64(min(runtime.GOMAXPROCS(0), usableProcessors))
		*l = loadMeter{at: time.Now(), used: used, busy: share >= busyShare}
	}
}

// standstillMeter finds out whether the process stands still again and again. One goroutine notes
// its naps, and any may ask.
type standstillMeter struct {
	// took and used are the time and the processor time of the recent short naps.
	took, used time.Duration
	// last has the ends of the last standstills, oldest first.
	last   [standstills]time.Time
	oldest atomic.Pointer[time.Time]
}

// note takes how long a nap has lasted, and how much processor time the process used meanwhile. A
// long nap alone proves nothing, because the goroutine may have queued behind the callers' work.
// The process has then kept its usual pace.
func (s *standstillMeter) note(took, used, period time.Duration) {
	if took < period {
		s.took, s.used = s.took*7/8+took, s.used*7/8+used
		return
	}
	if used.Seconds()*s.took.Seconds() < s.used.Seconds()*took.Seconds()/2 {
		s.last = [standstills]time.Time(append(s.last[1:], time.Now()))
		s.oldest.Store(new(s.last[0]))
	}
}

func (s *standstillMeter) repeated(period time.Duration) bool {
	oldest := s.oldest.Load()
	return oldest != nil && time.Since(*oldest) < standstillWindow*period
}
