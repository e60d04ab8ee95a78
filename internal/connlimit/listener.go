// Package connlimit bounds the connections to a port, so that callers cannot use up a process's
// open files. A full port closes an idle connection to make room for a new one. Servers mark their
// calls with Begin, and a connection is never closed during a call.
//
// If the process is short of time, heartbeats go first, then open connections (reads.go), and then
// new ones (admission.go, flood.go).
package connlimit

import (
	"cmp"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/fair"
)

const (
	// idleAfter is how long a connection must have had no call to count as idle.
	idleAfter = time.Second
	// fullFor is how long a port counts as full after it has closed a connection.
	fullFor = time.Minute
	// acceptBackoff is how long Accept waits if no file can be opened.
	acceptBackoff = 50 * time.Millisecond
)

// Budget returns the limit for one of several ports, which is at most wanted. Together with their
// reserves, the ports get half of the process's open files.
func Budget(openFiles uint64, ports, wanted int) int {
	return int(min(openFiles/2/uint64(ports)*4/5, uint64(wanted)))
}

// Stats describes a Listener.
type Stats struct {
	Name string
	// Open can exceed Limit by the reserve.
	Open, Limit int
	// ClosedIdle counts the connections that made room, and Refused those that found none.
	ClosedIdle, Refused uint64
	// Full means that one of these counts has risen in the last minute.
	Full bool
	// Congested means that new connections have lately had to wait.
	Congested bool
}

// Listener has a bounded number of connections. So that one busy host cannot lock out the others,
// it accepts a quarter more from hosts that have few.
type Listener struct {
	net.Listener
	logger hclog.Logger
	places *fair.Pool
	// share is the number of connections up to which a host may use the reserve.
	share   int
	started time.Time
	// shed is nil if the port has no queue.
	shed func(port, host string)
	// steps holds the number of steps until the next yield. Receiving the number locks it.
	steps chan int
	reads readGate
	// demand gets a token whenever the server asks for a connection.
	demand chan struct{}

	mu       sync.Mutex
	byHost   map[string]map[*Conn]struct{}
	stats    Stats
	lastFull time.Time

	waiting       queue
	lastCongested time.Time
	// heldUntil says until when the new connections of a host stay in the queue.
	heldUntil map[string]int64
	// filling is set while fill runs, and err is why it has ended.
	filling bool
	err     error
	// changed announces a new connection in the queue, and the end of fill.
	changed sync.Cond
}

// New limits the connections of a listener.
func New(on net.Listener, name string, limit int, logger hclog.Logger) *Listener {
	share := max(limit/64, 4)
	l := &Listener{
		Listener: on, logger: logger, started: time.Now(), byHost: map[string]map[*Conn]struct{}{}, stats: Stats{Name: name, Limit: limit},
		places: fair.New(fair.Limits{Size: int64(limit), Reserve: int64(limit / 4), Share: int64(share)}), share: share,
		steps: make(chan int, 1), demand: make(chan struct{}, stepsPerYield), waiting: queue{byHost: map[string]*hostQueue{}},
		reads: readGate{turns: fair.New(fair.Limits{Size: 1})}, heldUntil: map[string]int64{},
	}
	l.changed.L = &l.mu
	l.steps <- 0
	return l
}

// Stats returns the present numbers.
func (l *Listener) Stats() Stats {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.stats
	s.Full = time.Since(l.lastFull) < fullFor
	s.Congested = time.Since(l.lastCongested) < congestedFor
	return s
}

// receive returns the next connection from the kernel. If there is no room for a connection,
// receive closes it at once, so that its caller tries another member.
func (l *Listener) receive(from net.Listener) (*Conn, error) {
	for {
		raw, err := from.Accept()
		if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
			time.Sleep(acceptBackoff)
			continue
		}
		if err != nil {
			return nil, err
		}
		if c := l.admit(raw); c != nil {
			return c, nil
		}
		_ = raw.Close() // nothing was sent on it
	}
}

// admit finds a place for a connection, or returns nil.
func (l *Listener) admit(raw net.Conn) *Conn {
	host, _, _ := net.SplitHostPort(raw.RemoteAddr().String()) // addresses without a host share one
	release, ok := l.places.TryTake(host, 1)
	for ; !ok; release, ok = l.places.TryTake(host, 1) {
		idle := l.leastNeeded(host)
		if idle != nil && l.shedIfQueued(idle) {
			continue
		}
		l.countClosed(idle != nil)
		if idle == nil {
			return nil
		}
		_ = idle.Close() // its server may have closed it too
	}
	c := &Conn{Conn: raw, listener: l, host: host, release: release}
	c.local = &address{Addr: raw.LocalAddr(), conn: c}
	c.lastCall.Store(l.now())
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byHost[host] == nil {
		l.byHost[host] = map[*Conn]struct{}{}
	}
	l.byHost[host][c] = struct{}{}
	l.countOpen(1)
	return c
}

// countOpen needs the lock.
func (l *Listener) countOpen(change int) {
	l.stats.Open += change
	l.reads.enabled.Store(l.shed != nil && l.stats.Open > fewConnections)
}

// now returns monotonic nanoseconds.
func (l *Listener) now() int64 { return int64(time.Since(l.started)) }

func (l *Listener) countClosed(idle bool) {
	if !l.Stats().Full {
		l.logger.Warn("too many connections: idle connections are closed first, and if none is idle, new connections are closed; "+
			"see docs/runbooks/limits.md", "limit", l.stats.Limit)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastFull = time.Now()
	if idle {
		l.stats.ClosedIdle++
	} else {
		l.stats.Refused++
	}
}

// leastNeeded returns the connection to close, or nil if all are at work. Connections that have
// never made a call go first, unless they are few: then they are probably still in their
// handshakes, and idle ones go first. Within both groups, the oldest of the host with the most
// connections goes. A newcomer from a host with many never ends a handshake of a host with few.
func (l *Listener) leastNeeded(newcomer string) *Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.waiting.length > l.stats.Limit/4 { // an overloaded member has no time for the search below
		return l.waiting.last()
	}
	var unused, idle candidate
	unusedCount, idleBefore := 0, l.now()-int64(idleAfter)
	for _, conns := range l.byHost {
		spared := len(conns) <= l.share && len(l.byHost[newcomer]) > l.share
		for c := range conns {
			this := candidate{c, len(conns), c.lastCall.Load()}
			if spared && this.lastCall >= idleBefore {
				continue
			}
			if !c.used.Load() {
				unusedCount++
				unused = unused.or(this)
			}
			if c.calls.Load() == 0 && this.lastCall < idleBefore {
				idle = idle.or(this)
			}
		}
	}
	if unusedCount > l.stats.Limit/4 {
		return unused.conn
	}
	return cmp.Or(idle.conn, unused.conn)
}

// candidate is a connection that could be closed. ofHost counts the connections of its host.
type candidate struct {
	conn     *Conn
	ofHost   int
	lastCall int64
}

// or returns the candidate that is closed first.
func (a candidate) or(b candidate) candidate {
	if b.ofHost > a.ofHost || b.ofHost == a.ofHost && b.lastCall < a.lastCall {
		return b
	}
	return a
}

// forget frees a connection's place. It can be repeated.
func (l *Listener) forget(c *Conn) {
	c.release()
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, open := l.byHost[c.host][c]; !open {
		return
	}
	l.countOpen(-1)
	delete(l.byHost[c.host], c)
	if len(l.byHost[c.host]) == 0 {
		delete(l.byHost, c.host)
		delete(l.heldUntil, c.host)
	}
}
