package sim

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

const (
	// localDelay is the least time that a packet takes. Chance adds as much again.
	localDelay = 100 * time.Microsecond
	// retransmit is how much later a lost packet arrives, and how often a dial tries again.
	retransmit = 200 * time.Millisecond
	// megabit is 1 Mbit/s in bytes a second.
	megabit = 125_000
	// burst is how many bytes a connection queues for a narrow link at a time, as TCP's congestion
	// window does.
	burst = 32 << 10
)

// network is TCP in memory. Like TCP, it shows faults as delays and resets, and never as a gap.
type network struct {
	// mu also guards all sockets and connections.
	mu        sync.Mutex
	rand      *rand.Rand
	rules     []*rule
	listeners map[string]*listener
	conns     map[*conn]bool
	port      uint16
}

// rule disturbs the packets from some IP addresses to others. An empty list means all.
type rule struct {
	from, to []string
	// cut holds them back until the rule ends. If there are ports, it holds only those to these
	// ports.
	cut   bool
	ports []uint16
	delay time.Duration
	// loss is the chance that a packet must be sent again, each time.
	loss float64
	// rate is how many bytes a second all these packets share; 0 means no limit. busy is when those
	// that were sent so far have passed.
	rate int
	busy time.Time
}

func (r *rule) matches(from, to string) bool {
	return from != to && (r.from == nil || slices.Contains(r.from, from)) && (r.to == nil || slices.Contains(r.to, to))
}

func newNetwork(seed uint64) *network {
	return &network{rand: rand.New(rand.NewPCG(seed, 0)), listeners: map[string]*listener{}, conns: map[*conn]bool{}}
}

// impose applies a rule until end is called.
func (n *network) impose(r rule) (end func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.rules = append(n.rules, &r)
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.rules = slices.DeleteFunc(n.rules, func(other *rule) bool { return other == &r })
		for c := range n.conns {
			c.arm()
		}
	}
}

// imposeBothWays applies a rule and its reverse.
func (n *network) imposeBothWays(r rule) (end func()) {
	there := n.impose(r)
	r.from, r.to = r.to, r.from
	back := n.impose(r)
	return func() {
		there()
		back()
	}
}

// reset resets all connections of an IP address, at both ends.
func (n *network) reset(ip string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		if c.owner.ip == ip || c.peer.owner.ip == ip {
			c.fail(syscall.ECONNRESET)
		}
	}
}

func (n *network) isCut(from, to string, port uint16) bool {
	return slices.ContainsFunc(n.rules, func(r *rule) bool {
		return r.cut && r.matches(from, to) && (r.ports == nil || slices.Contains(r.ports, port))
	})
}

// delay draws the time that one packet takes.
func (n *network) delay(from, to string) time.Duration {
	d := between(n.rand, localDelay, 2*localDelay)
	for _, r := range n.rules {
		if !r.matches(from, to) {
			continue
		}
		d += r.delay
		for n.rand.Float64() < r.loss {
			d += retransmit
		}
	}
	return d
}

// queue lets the first bytes of a write pass the narrow links on their way. It returns how many
// they are, and how long the writer must wait.
func (n *network) queue(from, to string, bytes int) (int, time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	var longest time.Duration
	for _, r := range n.rules {
		if r.rate == 0 || !r.matches(from, to) {
			continue
		}
		bytes = min(bytes, burst)
		takes := max(time.Until(r.busy), 0) + time.Duration(bytes)*time.Second/time.Duration(r.rate)
		r.busy = time.Now().Add(takes)
		longest = max(longest, takes)
	}
	return bytes, longest
}

// sockets are those of one process.
type sockets struct {
	*network
	ip     string
	closed bool
}

func (n *network) socketsAt(ip string) *sockets { return &sockets{network: n, ip: ip} }

// closeAll closes the sockets, as the kernel does when a process ends, and refuses new ones.
func (s *sockets) closeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, l := range s.listeners {
		if l.owner == s {
			l.close()
		}
	}
	for c := range s.conns {
		if c.owner == s {
			c.close()
		}
	}
}

func (s *sockets) listen(address string) (net.Listener, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.listeners[address] != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: syscall.EADDRINUSE}
	}
	const backlog = 1024
	l := &listener{owner: s, address: netip.MustParseAddrPort(address), waiting: make(chan *conn, backlog)}
	s.listeners[address] = l
	return l, nil
}

// dialTCP is dial with the signature of net.Dialer.DialContext.
func (s *sockets) dialTCP(ctx context.Context, _, address string) (net.Conn, error) {
	return s.dial(ctx, address)
}

func (s *sockets) dial(ctx context.Context, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err == nil {
		err = s.handshake(ctx, to.Addr().String(), to.Port())
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.listeners[address]
	if s.closed || l == nil || len(l.waiting) == cap(l.waiting) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	s.port++
	near := s.newConn(netip.AddrPortFrom(netip.MustParseAddr(s.ip), s.port))
	far := l.owner.newConn(to)
	near.peer = far
	far.peer = near
	l.waiting <- far
	return near, nil
}

// handshake waits until packets pass in both directions, and then for one round trip.
func (s *sockets) handshake(ctx context.Context, ip string, port uint16) error {
	for {
		s.mu.Lock()
		cut := s.isCut(s.ip, ip, port) || s.isCut(ip, s.ip, 0)
		roundTrip := s.delay(s.ip, ip) + s.delay(ip, s.ip)
		s.mu.Unlock()
		if !cut {
			return wait.For(ctx, roundTrip)
		}
		if err := wait.For(ctx, retransmit); err != nil {
			return err
		}
	}
}

type listener struct {
	owner   *sockets
	address netip.AddrPort
	waiting chan *conn
}

func (l *listener) Accept() (net.Conn, error) {
	if c, open := <-l.waiting; open {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.address) }

func (l *listener) Close() error {
	l.owner.mu.Lock()
	defer l.owner.mu.Unlock()
	l.close()
	return nil
}

func (l *listener) close() {
	if l.owner.listeners[l.address.String()] != l {
		return
	}
	delete(l.owner.listeners, l.address.String())
	close(l.waiting)
	for c := range l.waiting {
		c.close()
	}
}
