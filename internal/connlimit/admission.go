package connlimit

import (
	"context"
	"net"
	"runtime"
	"sync"
	"time"
)

// A TLS handshake costs as much as several calls, and a caller that times out connects again. So a
// member that served every new connection in order would soon work only for callers that have left.

const (
	// stepsPerYield is how many steps each processor takes for new connections before all other
	// goroutines have run. Handing a connection to its server is one step, and its handshake
	// another.
	stepsPerYield = 8
	// slowYield is the wait for a processor from which only one step follows.
	slowYield = 50 * time.Millisecond
	// maxWait is how long a connection may wait in the queue.
	maxWait = 10 * time.Second
	// A port counts as congested for congestedFor after a connection has waited for longWait.
	longWait, congestedFor = 250 * time.Millisecond, 5 * time.Second
)

// EnableQueue makes new connections wait until the process has time for them. They count towards
// the limit meanwhile. shed is called for each one that is closed while it waits. Call EnableQueue
// before Accept.
func (l *Listener) EnableQueue(shed func(port, host string)) { l.shed = shed }

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	if l.shed != nil {
		return l.dequeue()
	}
	c, err := l.receive(l.Listener)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// Close implements net.Listener. It also closes the connections in the queue.
func (l *Listener) Close() error {
	err := l.Listener.Close()
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.filling {
		l.changed.Wait()
	}
	return err
}

// fill keeps the kernel's backlog empty, because that backlog serves the oldest connection first,
// and one host can fill it. fill ends when the port is closed.
func (l *Listener) fill() {
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watchForFloods := sync.OnceFunc(func() {
		watching.Go(func() {
			if err := l.divertFloods(ctx); err != nil {
				l.logger.Info("this system cannot give hosts that flood a port a backlog of their own", "error", err)
			}
		})
	})
	c, err := l.receive(l.Listener)
	for ; err == nil; c, err = l.receive(l.Listener) {
		if l.enqueue(c) >= floodGrowth {
			watchForFloods()
		}
	}
	cancel()
	watching.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.waiting.length > 0 {
		c := l.waiting.nextHost().newest()
		l.waiting.remove(c)
		l.mu.Unlock()
		_ = c.Close() // nothing was sent on it
		l.mu.Lock()
	}
	l.filling, l.err = false, err
	l.changed.Broadcast()
}

func (l *Listener) enqueue(c *Conn) (length int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiting.push(c)
	l.changed.Broadcast()
	return l.waiting.length
}

// dequeue waits for the next connection of the queue.
func (l *Listener) dequeue() (net.Conn, error) {
	l.awaitStep()
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.filling && l.err == nil {
		l.filling = true
		go l.fill()
	}
	for l.err == nil {
		c, expired := l.choose()
		switch {
		case expired:
			l.mu.Unlock()
			l.shedIfQueued(c)
			l.mu.Lock()
		case c != nil:
			l.waiting.remove(c)
			c.lastCall.Store(l.now())
			l.askForMore()
			return c, nil
		case l.waiting.length == 0:
			l.askForMore()
			l.changed.Wait()
		default: // all hosts are held back
			l.mu.Unlock()
			time.Sleep(holdFor / 10)
			l.mu.Lock()
			l.askForMore()
		}
	}
	return nil, l.err
}

// choose returns a connection to serve, a connection that has waited for too long, or nil.
func (l *Listener) choose() (c *Conn, expired bool) {
	for range len(l.waiting.byHost) {
		h := l.waiting.nextHost()
		oldest := h.oldest()
		if oldest.waited() >= longWait {
			l.lastCongested = time.Now()
		}
		if oldest.waited() >= maxWait {
			l.waiting.turns.MoveToFront(h.turn) // the host has not had its turn yet
			return oldest, true
		}
		if l.now() >= l.heldUntil[oldest.host] {
			return h.newest(), false
		}
	}
	return nil, false
}

func (l *Listener) askForMore() {
	select {
	case l.demand <- struct{}{}:
	default:
	}
}

// shedIfQueued closes a connection if it is in the queue, and reports whether it was.
func (l *Listener) shedIfQueued(c *Conn) bool {
	l.mu.Lock()
	queued := l.waiting.remove(c)
	l.mu.Unlock()
	if queued {
		_ = c.Close() // nothing was sent on it
		l.countShed(c.host)
	}
	return queued
}

func (l *Listener) countShed(host string) {
	l.mu.Lock()
	l.lastCongested = time.Now()
	l.mu.Unlock()
	l.shed(l.stats.Name, host)
}

// awaitStep lets heartbeats and open connections go first. Go runs goroutines in the order in which
// they wake, and signing for a thousand callers can take longer than an election's timeout. Nothing
// is held afterwards, so a caller that stalls delays no other caller.
func (l *Listener) awaitStep() {
	steps := <-l.steps
	if steps == 0 {
		began := time.Now()
		runtime.Gosched()
		steps = stepsPerYield * runtime.GOMAXPROCS(0)
		if time.Since(began) > slowYield {
			steps = 1
		}
	}
	l.steps <- steps - 1
}

// AwaitHandshake waits until the process has time for the connection's TLS handshake, and reports
// whether the caller is still there. Package tlsauth calls it when the caller's hello has arrived.
func (a *address) AwaitHandshake() bool {
	if a.conn.hasLeft() {
		return false
	}
	a.conn.listener.awaitStep()
	return !a.conn.hasLeft()
}

// Congested reports whether new connections have lately had to wait at the connection's port.
func (a *address) Congested() bool { return a.conn.listener.Stats().Congested }
