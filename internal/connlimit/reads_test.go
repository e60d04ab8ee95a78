package connlimit

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func (*fakeConn) Read(p []byte) (int, error) { return len(p), nil }

// open returns connections that the server has accepted.
func (p *busyPort) open(host byte, n int) (conns []*Conn) {
	for range p.connect(host, n) {
		conns = append(conns, p.serve())
	}
	return conns
}

// stall makes reads wait, as they do while other work has the processor.
func (p *busyPort) stall() (resume func()) {
	p.reads.left.Store(0)
	resume, _ = p.reads.turns.TryTake("", 1)
	return resume
}

func request(c *Conn) { _, _ = c.Read(make([]byte, 1)) }

func TestOtherWorkAndOtherHostsGoBetweenTheRequestsOfALargePool(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		const size = 2000
		p := newBusyPort(t, 4096)
		defer p.Close()
		pool, quiet := p.open(1, size), p.open(2, 1)[0]
		resume := p.stall()
		var all sync.WaitGroup
		var served atomic.Int32
		for _, c := range pool {
			all.Go(func() {
				request(c)
				served.Add(1)
			})
		}
		synctest.Wait()
		var beforeQuiet, inARow int32
		all.Go(func() {
			request(quiet)
			beforeQuiet = served.Load()
		})
		synctest.Wait()
		resume()
		for seen := int32(0); seen < size; runtime.Gosched() {
			now := served.Load()
			inARow, seen = max(inARow, now-seen), now
		}
		all.Wait()
		if inARow > size/4 || beforeQuiet > size/4 {
			t.Errorf("other work waited for %d requests, and another host for %d", inARow, beforeQuiet)
		}
	})
}

func TestAPoolDoesNotGrowWhileItsRequestsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBusyPort(t, 4096)
		defer p.Close()
		pool, quiet := p.open(1, 100), p.open(2, 1)
		time.AfterFunc(slowRead, p.stall())
		go request(quiet[0])
		request(pool[0])
		began, more, other := time.Now(), p.connect(1, 1), p.connect(2, 1)
		if p.serve().Conn != other[0] || time.Since(began) > 0 {
			t.Error("a host with one connection had to wait")
		}
		if p.serve().Conn != more[0] || time.Since(began) != holdFor {
			t.Errorf("the pool has grown after %v", time.Since(began))
		}
	})
}

func TestAPoolDoesNotGrowWhileItsBatchesWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBusyPort(t, 4096)
		defer p.Close()
		NoteWait(p.open(1, smallPool)[0].LocalAddr(), slowRead)
		began := time.Now()
		if p.open(1, 1); time.Since(began) != holdFor {
			t.Errorf("the pool has grown after %v", time.Since(began))
		}
	})
}
