package client

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc/credentials"
)

// On a narrow link, arriving bytes show that a member is alive long before its answer is complete.
// The credentials are the place to see those bytes, because a program may have its own dialer.

// silentFor returns how long no bytes have arrived, at most limit.
func (c *connection) silentFor(limit time.Duration) time.Duration {
	if at := c.received.Load(); at != nil {
		return min(limit, time.Since(*at))
	}
	return limit
}

// timedCredentials wraps each socket of a connection in a timedConn.
type timedCredentials struct {
	credentials.TransportCredentials
	of *connection
}

// ClientHandshake implements credentials.TransportCredentials.
func (t timedCredentials) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return t.TransportCredentials.ClientHandshake(ctx, authority, timedConn{raw, t.of})
}

// Clone implements credentials.TransportCredentials.
func (t timedCredentials) Clone() credentials.TransportCredentials {
	return timedCredentials{t.TransportCredentials.Clone(), t.of}
}

// timedConn tells a connection when bytes arrive.
type timedConn struct {
	net.Conn
	of *connection
}

// Read implements net.Conn.
func (t timedConn) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	if n > 0 {
		t.of.received.Store(new(time.Now()))
	}
	return n, err
}
