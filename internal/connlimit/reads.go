package connlimit

import (
	"context"
	"net"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/internal/fair"
)

const (
	// readsPerYield is how many reads each processor handles before all other goroutines have run.
	readsPerYield = 32
	// fewConnections cannot delay a heartbeat by their number, so their reads never wait.
	fewConnections = 64
	// A host with a pool of at least smallPool gets no new connection for holdFor after a request
	// has waited for slowRead. A larger pool would only make its calls time out.
	smallPool, holdFor, slowRead = 16, 500 * time.Millisecond, 400 * time.Millisecond
)

// readGate keeps the requests of many open connections from delaying heartbeats. They wait here
// instead of in Go's run queue, and hosts take turns.
type readGate struct {
	// enabled means that a port with a queue has more than fewConnections.
	enabled atomic.Bool
	// left counts the reads until the next yield.
	left, waiting atomic.Int64
	turns         *fair.Pool
}

// pass returns how long a read has waited. Nothing is held afterwards.
func (g *readGate) pass(host string) time.Duration {
	if !g.enabled.Load() || g.waiting.Load() == 0 && g.left.Add(-1) >= 0 {
		return 0
	}
	began := time.Now()
	g.waiting.Add(1)
	defer g.waiting.Add(-1)
	release, _ := g.turns.Take(context.Background(), host) // it fails only if its context ends
	defer release()
	if g.left.Add(-1) < 0 {
		runtime.Gosched()
		g.left.Store(int64(readsPerYield * runtime.GOMAXPROCS(0)))
	}
	return time.Since(began)
}

// NoteWait reports how long a request on the connection with this local address has waited for a
// processor.
func NoteWait(local net.Addr, waited time.Duration) {
	if a, ok := local.(*address); ok {
		a.conn.noteWait(waited)
	}
}

// noteWait delays the new connections of a host whose open connections wait.
func (c *Conn) noteWait(waited time.Duration) {
	if waited < slowRead {
		return
	}
	l, host := c.listener, c.host
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.byHost[host])-l.waiting.lengthOf(host) >= smallPool {
		l.heldUntil[host] = l.now() + int64(holdFor)
	}
}
