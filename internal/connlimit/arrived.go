package connlimit

import (
	"errors"
	"io"
	"os"
	"syscall"
)

// ReadArrived reads from outer, which is c or a layer above it such as TLS, without waiting for the
// network. If nothing has arrived, or c is nil, it returns 0 and no error. Only the goroutine that
// reads the connection may call it.
func (c *Conn) ReadArrived(outer io.Reader, p []byte) (int, error) {
	if c == nil {
		return 0, nil
	}
	c.nonblocking = true
	n, err := outer.Read(p)
	c.nonblocking = false
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return n, nil
	}
	return n, err
}

// Read implements net.Conn. During ReadArrived it reports an empty socket as a timeout, which is
// the only error that TLS recovers from. An expired deadline would not look at the socket at all.
func (c *Conn) Read(p []byte) (int, error) {
	if c.nonblocking && !c.readable() {
		return 0, os.ErrDeadlineExceeded
	}
	n, err := c.Conn.Read(p)
	if n > 0 && !c.nonblocking {
		c.noteWait(c.listener.reads.pass(c.host))
	}
	return n, err
}

// readable reports whether a read would return at once, with bytes or with an error.
func (c *Conn) readable() bool {
	n, ended := c.peek()
	return n > 0 || ended
}

// hasLeft reports whether the caller has closed the connection, and all its bytes were read.
func (c *Conn) hasLeft() bool {
	_, ended := c.peek()
	return ended
}

// peek looks at the socket's next byte without waiting. A connection that is not a socket always
// looks empty and open.
func (c *Conn) peek() (n int, ended bool) {
	socket, ok := c.Conn.(syscall.Conn)
	if !ok {
		return 0, false
	}
	raw, err := socket.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) {
			var first [1]byte
			var err error
			n, _, err = syscall.Recvfrom(int(fd), first[:], syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
			ended = n <= 0 && !errors.Is(err, syscall.EAGAIN) && !errors.Is(err, syscall.EINTR)
		})
	}
	return n, ended || err != nil
}
