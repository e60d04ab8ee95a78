package connlimit

import (
	"context"
	"net"
)

// Lend returns a listener for a server that ends before the address is served for good. Closing it
// leaves l open. One more connection may then be accepted and closed, so its caller must retry.
func (l *Listener) Lend() net.Listener {
	returned, giveBack := context.WithCancel(context.Background())
	return lent{l, returned.Done(), giveBack}
}

type lent struct {
	net.Listener
	returned <-chan struct{}
	giveBack func()
}

// Accept implements net.Listener. Its goroutine ends with the lender at the latest.
func (l lent) Accept() (net.Conn, error) {
	type result struct {
		conn net.Conn
		err  error
	}
	accepted := make(chan result)
	go func() {
		conn, err := l.Listener.Accept()
		select {
		case accepted <- result{conn, err}:
		case <-l.returned:
			if err == nil {
				_ = conn.Close() // nothing was sent on it
			}
		}
	}()
	select {
	case r := <-accepted:
		return r.conn, r.err
	case <-l.returned:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l lent) Close() error {
	l.giveBack()
	return nil
}
