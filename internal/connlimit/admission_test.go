package connlimit

import (
	"errors"
	"maps"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// backlog is a listener that waits for its connections.
type backlog struct {
	net.Listener
	conns chan net.Conn
}

func (b backlog) Accept() (net.Conn, error) {
	if c, open := <-b.conns; open {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (b backlog) Close() error {
	close(b.conns)
	return nil
}

// busyPort has a queue, and a server that accepts only when the test says so.
type busyPort struct {
	*Listener
	t       *testing.T
	backlog backlog
	shedOf  map[string]int
}

func newBusyPort(t *testing.T, limit int) *busyPort {
	p := &busyPort{t: t, backlog: backlog{conns: make(chan net.Conn, 1)}, shedOf: map[string]int{}}
	p.Listener = New(p.backlog, "http", limit, hclog.NewNullLogger())
	p.EnableQueue(func(_, host string) { p.shedOf[host]++ })
	p.connect(9, 1)
	_ = p.serve().Close() // the first Accept starts the queue
	return p
}

func (p *busyPort) connect(host byte, n int) (conns []*fakeConn) {
	for i := range n {
		conns = append(conns, &fakeConn{host: host})
		p.backlog.conns <- conns[i]
	}
	synctest.Wait()
	return conns
}

func (p *busyPort) serve() *Conn {
	c, err := p.Accept()
	if err != nil {
		p.t.Fatal(err)
	}
	return c.(*Conn)
}

func isOpen(c *fakeConn) bool { return !c.closed }

func TestHostsTakeTurnsWithTheirNewestConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBusyPort(t, 4096)
		defer p.Close()
		flood, quiet := p.connect(1, 1000), p.connect(2, 2)
		for i, want := range []*fakeConn{flood[999], quiet[1], flood[998], quiet[0], flood[997], flood[996]} {
			if p.serve().Conn != want {
				t.Fatalf("connection %d is out of order", i)
			}
		}
	})
}

func TestABurstWithinTheLimitIsServedWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBusyPort(t, 4096)
		defer p.Close()
		for range p.connect(1, 4096) {
			time.Sleep(2 * time.Millisecond)
			p.serve()
		}
		if len(p.shedOf) > 0 || p.Stats().Open != 4096 {
			t.Errorf("shed %v, %+v", p.shedOf, p.Stats())
		}
	})
}

func TestAFloodStaysWithinTheLimitAndLosesItsOwnOldestConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBusyPort(t, 64)
		defer p.Close()
		quiet, flood := p.connect(2, 1), p.connect(1, 1000)
		if first := slices.IndexFunc(flood, isOpen); quiet[0].closed || first != 937 || !maps.Equal(p.shedOf, map[string]int{"127.0.0.1": 937}) {
			t.Errorf("quiet host closed: %v, first open connection: %d, shed: %v", quiet[0].closed, first, p.shedOf)
		}
		if s := p.Stats(); s != (Stats{Name: "http", Open: 64, Limit: 64, Congested: true}) {
			t.Errorf("%+v", s)
		}
	})
}

func TestConnectionsWaitForALimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBusyPort(t, 64)
		defer p.Close()
		old := p.connect(1, 11)[:10]
		if p.serve().local.Congested() {
			t.Error("the port is congested before any connection has waited")
		}
		time.Sleep(maxWait)
		p.connect(1, 1)
		c := p.serve()
		if slices.ContainsFunc(old, isOpen) || p.shedOf["127.0.0.1"] != 10 || !c.local.Congested() {
			t.Errorf("shed: %v, congested: %v", p.shedOf, c.local.Congested())
		}
		time.Sleep(congestedFor)
		if c.local.Congested() {
			t.Error("the port stays congested")
		}
	})
}

func TestClosingAPortClosesItsQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newBusyPort(t, 64)
		waiting := p.connect(1, 10)
		p.Close()
		if _, err := p.Accept(); !errors.Is(err, net.ErrClosed) || slices.ContainsFunc(waiting, isOpen) || len(p.shedOf) > 0 {
			t.Errorf("Accept: %v, shed: %v, %+v", err, p.shedOf, p.Stats())
		}
	})
}
