package sim

import (
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"
)

// conn is one end of a connection. A write waits only for a narrow link. Only one goroutine may
// read at a time.
type conn struct {
	owner   *sockets
	address netip.AddrPort
	peer    *conn
	// inbox has what the peer has sent, in order.
	inbox    []packet
	deadline time.Time
	failure  error
	// wake fires when a read may have something to return.
	wake *time.Timer
	// acks has the acknowledgements that this end waits for, in order.
	acks []ack
}

type ack struct {
	arrives time.Time
	bytes   int
}

// packet without data ends the stream.
type packet struct {
	arrives time.Time
	data    []byte
}

func (s *sockets) newConn(address netip.AddrPort) *conn {
	c := &conn{owner: s, address: address, wake: time.NewTimer(0)}
	s.conns[c] = true
	return c
}

// next returns when the next packet arrives, or zero if none is on its way.
func (c *conn) next() time.Time {
	if len(c.inbox) == 0 || c.owner.isCut(c.peer.owner.ip, c.owner.ip, c.address.Port()) {
		return time.Time{}
	}
	return c.inbox[0].arrives
}

// arm sets wake. Call it after every change that a waiting read must see.
func (c *conn) arm() {
	at := c.next()
	if at.IsZero() || !c.deadline.IsZero() && c.deadline.Before(at) {
		at = c.deadline
	}
	switch {
	case c.failure != nil:
		c.wake.Reset(0)
	case at.IsZero():
		c.wake.Stop()
	default:
		c.wake.Reset(time.Until(at))
	}
}

func (c *conn) Read(b []byte) (int, error) {
	for len(b) > 0 {
		if n, err := c.tryRead(b); n > 0 || err != nil {
			return n, err
		}
		<-c.wake.C
	}
	return 0, nil
}

func (c *conn) tryRead(b []byte) (int, error) {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	now := time.Now()
	switch next := c.next(); {
	case c.failure != nil:
		return 0, &net.OpError{Op: "read", Net: "tcp", Err: c.failure}
	case !c.deadline.IsZero() && !c.deadline.After(now):
		return 0, &net.OpError{Op: "read", Net: "tcp", Err: os.ErrDeadlineExceeded}
	case next.IsZero() || next.After(now):
		c.arm()
		return 0, nil
	case c.inbox[0].data == nil:
		return 0, io.EOF
	}
	first := &c.inbox[0]
	n := copy(b, first.data)
	if first.data = first.data[n:]; len(first.data) == 0 {
		c.inbox = c.inbox[1:]
	}
	return n, nil
}

func (c *conn) Write(b []byte) (written int, err error) {
	for err == nil && written < len(b) {
		n, takes := c.owner.queue(c.owner.ip, c.peer.owner.ip, len(b)-written)
		time.Sleep(takes)
		if err = c.write(b[written : written+n]); err == nil {
			written += n
		}
	}
	return written, err
}

func (c *conn) write(b []byte) error {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	if c.failure != nil {
		return &net.OpError{Op: "write", Net: "tcp", Err: c.failure}
	}
	c.send(slices.Clone(b))
	return nil
}

func (c *conn) send(data []byte) {
	if c.peer.failure != nil {
		return
	}
	delay := c.owner.delay(c.owner.ip, c.peer.owner.ip)
	arrives := time.Now().Add(delay)
	c.acks = append(c.pendingAcks(), ack{arrives.Add(delay), len(data)})
	if c.peer.inbox = append(c.peer.inbox, packet{arrives, data}); len(c.peer.inbox) == 1 {
		c.peer.arm()
	}
}

func (c *conn) pendingAcks() []ack {
	for len(c.acks) > 0 && !c.acks[0].arrives.After(time.Now()) {
		c.acks = c.acks[1:]
	}
	return c.acks
}

// Unacknowledged tells the transport what Linux reports about a socket. An acknowledgement takes as
// long as its packet did, and a cut does not hold it back.
func (c *conn) Unacknowledged() (bytes int64) {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	for _, a := range c.pendingAcks() {
		bytes += int64(a.bytes)
	}
	return bytes
}

func (c *conn) Close() error {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	c.close()
	return nil
}

func (c *conn) close() {
	c.send(nil)
	c.fail(net.ErrClosed)
}

func (c *conn) fail(err error) {
	delete(c.owner.conns, c)
	c.failure = err
	c.inbox, c.acks = nil, nil
	c.arm()
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.owner.mu.Lock()
	defer c.owner.mu.Unlock()
	c.deadline = t
	c.arm()
	return nil
}

func (c *conn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(time.Time) error { return nil }
func (c *conn) LocalAddr() net.Addr              { return net.TCPAddrFromAddrPort(c.address) }
func (c *conn) RemoteAddr() net.Addr             { return net.TCPAddrFromAddrPort(c.peer.address) }
