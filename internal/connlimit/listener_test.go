package connlimit

import (
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// port is a Listener whose connections a test makes one at a time.
type port struct {
	*Listener
	arrivals *arrivals
}

// arrivals returns its errors, then its connection, and then ends.
type arrivals struct {
	net.Listener
	errs []error
	next *fakeConn
}

func (a *arrivals) Accept() (conn net.Conn, err error) {
	switch {
	case len(a.errs) > 0:
		err, a.errs = a.errs[0], a.errs[1:]
	case a.next != nil:
		conn, a.next = a.next, nil
	default:
		err = net.ErrClosed
	}
	return conn, err
}

type fakeConn struct {
	net.Conn
	host   byte
	closed bool
	// accepted is nil if the connection was refused.
	accepted net.Conn
}

func (c *fakeConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, c.host)} }
func (*fakeConn) LocalAddr() net.Addr    { return &net.TCPAddr{} }
func (c *fakeConn) Close() error {
	c.closed = true
	return nil
}

func (c *fakeConn) begin() *Conn { return Begin(c.accepted.LocalAddr()) }

func newPort(limit int) port {
	a := &arrivals{}
	return port{New(a, "client", limit, hclog.NewNullLogger()), a}
}

func (p port) connect(host byte) *fakeConn {
	time.Sleep(time.Millisecond)
	c := &fakeConn{host: host}
	p.arrivals.next = c
	c.accepted, _ = p.Accept()
	return c
}

func TestSilentConnectionsReplaceOnlyEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPort(16)
		busy, pooled := p.connect(1), p.connect(1)
		busy.begin()
		pooled.begin().End()
		time.Sleep(time.Hour)
		first := p.connect(1)
		for range 1000 {
			p.connect(1)
		}
		newcomer := p.connect(1)
		p.connect(1)
		if !first.closed || busy.closed || pooled.closed || newcomer.closed {
			t.Errorf("closed: first %v, busy %v, pooled %v, newcomer %v", first.closed, busy.closed, pooled.closed, newcomer.closed)
		}
		if s := p.Stats(); s != (Stats{Name: "client", Open: 16, Limit: 16, ClosedIdle: 989, Full: true}) {
			t.Errorf("%+v", s)
		}
		time.Sleep(fullFor)
		if p.Stats().Full {
			t.Error("the port is still reported as full")
		}
	})
}

func TestIdleConnectionsOfTheLargestHostGoBeforeNewOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPort(16)
		other := p.connect(2)
		other.begin().End()
		var pool []*fakeConn
		for range 15 {
			pool = append(pool, p.connect(1))
			pool[len(pool)-1].begin().End()
		}
		time.Sleep(idleAfter)
		pool[0].begin().End()
		a, b := p.connect(1), p.connect(1)
		if a.closed || b.closed || other.closed || pool[0].closed || !pool[1].closed || !pool[2].closed {
			t.Errorf("closed: new %v %v, other host %v, pool %v %v %v", a.closed, b.closed, other.closed, pool[0].closed, pool[1].closed,
				pool[2].closed)
		}
	})
}

func TestOneBusyHostCannotTakeAllConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPort(256)
		accepted := map[byte][]*fakeConn{}
		for _, host := range []byte{1, 2} {
			for range 500 {
				if c := p.connect(host); !c.closed {
					c.begin()
					accepted[host] = append(accepted[host], c)
				}
			}
			time.Sleep(time.Hour)
		}
		if s := p.Stats(); len(accepted[1]) != 256 || len(accepted[2]) != 4 || s.ClosedIdle != 0 || s.Refused != 740 {
			t.Fatalf("accepted %d and %d, want 256 and 4: %+v", len(accepted[1]), len(accepted[2]), s)
		}
		for range 2 { // servers close twice
			_ = accepted[2][0].accepted.Close()
		}
		p.connect(2).begin()
		if !p.connect(2).closed || p.Stats().Open != 260 {
			t.Errorf("one closed connection has not freed exactly one place: %+v", p.Stats())
		}
	})
}

func TestABusyHostCannotEndTheHandshakesOfOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, busy := range []int{15, 16} {
			p := newPort(16)
			for range busy {
				p.connect(1).begin()
			}
			other := p.connect(2)
			for range 100 {
				p.connect(1)
			}
			if other.closed {
				t.Errorf("a host with %d busy connections has closed another host's only one", busy)
			}
		}
	})
}

// Some servers end at the first error of Accept.
func TestAcceptOutlastsALackOfFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPort(16)
		p.arrivals.errs = []error{&net.OpError{Op: "accept", Err: os.NewSyscallError("accept4", syscall.EMFILE)}, syscall.ENFILE}
		if p.connect(1).accepted == nil {
			t.Error("the connection was not accepted")
		}
	})
}

func TestPortsGetHalfOfTheOpenFiles(t *testing.T) {
	for files, want := range map[uint64]int{1024: 81, 51_200: 4096, 1<<64 - 1: 4096} {
		if got := Budget(files, 5, 4096); got != want || uint64(5*(got+got/4)) > files/2 {
			t.Errorf("%d open files: %d connections, want %d", files, got, want)
		}
	}
}
