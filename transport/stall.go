package transport

import (
	"net"
	"sync"
	"time"
)

const (
	// stallChecks is how often a link is checked within the time for which it may stand still.
	stallChecks = 4
	// leastProgress is how many bytes must pass between two checks. Answers to pings are less.
	leastProgress = 1 << 10
)

// linkProgress is how much a link's socket has delivered. Zero: the link has no socket.
type linkProgress struct {
	socket *heldSocket
	bytes  int64
}

func (l *link) progress() linkProgress {
	s := l.socket.get()
	if s == nil {
		return linkProgress{}
	}
	return linkProgress{s, s.written.Load() - unacknowledged(s.Conn)}
}

// unacknowledged returns how many written bytes the peer's host has not received yet, or 0 if that
// is not known. The kernel can take a whole append at once, however slow the link is.
func unacknowledged(conn net.Conn) int64 {
	if counter, ok := conn.(interface{ Unacknowledged() int64 }); ok {
		return counter.Unacknowledged()
	}
	return sendQueue(conn)
}

func (p linkProgress) movedSince(before linkProgress) bool {
	// During a write that waits, the kernel's queue changes before the written bytes are counted.
	return p.socket == before.socket && max(p.bytes-before.bytes, before.bytes-p.bytes) >= leastProgress
}

// onStall calls stalled once the link has delivered nothing for a time, unless stop is called
// first. A link that is only slow never stalls.
func (l *link) onStall(limit time.Duration, stalled func()) (stop func()) {
	var watch struct {
		sync.Mutex
		timer   *time.Timer
		last    linkProgress
		idle    int
		stopped bool
	}
	watch.Lock()
	defer watch.Unlock()
	watch.timer = time.AfterFunc(limit/stallChecks, func() {
		watch.Lock()
		defer watch.Unlock()
		now := l.progress()
		watch.idle++
		if now.movedSince(watch.last) {
			watch.idle = 0
		}
		watch.last = now
		switch {
		case watch.stopped:
		case watch.idle < stallChecks:
			watch.timer.Reset(limit / stallChecks)
		default:
			stalled()
		}
	})
	return func() {
		watch.Lock()
		defer watch.Unlock()
		watch.stopped = true
		watch.timer.Stop()
	}
}
