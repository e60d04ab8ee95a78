package connlimit

import (
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// Merely accepting and closing a flood of connections can take half of a member's time, and the
// flood still fills the kernel's backlog for all hosts. So the kernel sends the hosts that flood a
// port to a second socket with a short backlog, and drops their excess. Where that is not possible,
// the queue works alone.

const (
	// overflowBacklog is short, so that the callers in it are still there when their turn comes.
	overflowBacklog = 16
	// floodGrowth is by how many connections the queue of a flooding host grows within longWait.
	floodGrowth = 16
	// floodAfter spares a short burst, because TCP repeats a dropped attempt only after a second.
	floodAfter = time.Second
	// At most maxDiverted hosts are diverted, each for at most divertFor at a time.
	maxDiverted, divertFor = 256, 30 * time.Second
	// calmChecks is how many checks in a row must find room in the backlog to end a flood.
	calmChecks = 2
)

// overflow is a second listening socket at a port's address.
type overflow interface {
	net.Listener
	// divert sends the new connections of exactly these hosts to this socket.
	divert(hosts []string) error
	// backlog returns the number of connections that wait to be accepted.
	backlog() int
}

// divertFloods runs until ctx ends. It opens the second socket at the first flood.
func (l *Listener) divertFloods(ctx context.Context) error {
	for len(l.floodingHosts()) == 0 {
		if wait.For(ctx, longWait) != nil {
			return nil
		}
	}
	second, err := listenOverflow(ctx, l.Listener)
	if err != nil {
		return err
	}
	var accepting sync.WaitGroup
	defer accepting.Wait()
	defer second.Close()
	var dropping atomic.Bool
	accepting.Go(func() { l.fillOnDemand(ctx, second, &dropping) })

	since, calm := map[string]time.Time{}, 0
	var diverted []string
	for {
		maps.DeleteFunc(since, func(_ string, t time.Time) bool { return calm >= calmChecks || time.Since(t) > divertFor })
		for _, host := range l.floodingHosts() {
			if len(since) < maxDiverted {
				since[host], calm = time.Now(), 0
			}
		}
		if hosts := slices.Sorted(maps.Keys(since)); !slices.Equal(hosts, diverted) {
			if err := second.divert(hosts); err != nil {
				return err
			}
			diverted = hosts
		}
		if wait.For(ctx, longWait) != nil {
			return nil
		}
		calm++
		if second.backlog() > overflowBacklog/2 {
			calm = 0
		}
		dropping.Store(calm == 0)
	}
}

// fillOnDemand accepts connections only as fast as the server asks for them. The kernel does not
// say whose connections it drops, so the accepted ones are counted as a sample of the dropped ones.
func (l *Listener) fillOnDemand(ctx context.Context, from net.Listener, dropping *atomic.Bool) {
	for {
		c, err := l.receive(from)
		if err != nil {
			return
		}
		l.enqueue(c)
		if dropping.Load() {
			l.countShed(c.host)
		}
		select {
		case <-l.demand:
		case <-ctx.Done():
			return
		}
	}
}

// floodingHosts returns the hosts whose queues are long and still grow.
func (l *Listener) floodingHosts() (hosts []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for host, h := range l.waiting.byHost {
		recent := 0
		for e := h.conns.Back(); e != nil && recent < floodGrowth && e.Value.(*Conn).waited() < longWait; e = e.Prev() {
			recent++
		}
		if recent == floodGrowth && (h.oldest().waited() >= floodAfter || l.stats.Open >= l.stats.Limit && h.conns.Len() > l.stats.Limit/4) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}
