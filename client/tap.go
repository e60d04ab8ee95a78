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

// tappedCredentials puts a tap on each socket of a connection.
type tappedCredentials struct {
	credentials.TransportCredentials
	of *connection
}

// ClientHandshake implements credentials.TransportCredentials.
func (t tappedCredentials) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return t.TransportCredentials.ClientHandshake(ctx, authority, tap{raw, t.of})
}

// Clone implements credentials.TransportCredentials.
func (t tappedCredentials) Clone() credentials.TransportCredentials {
	return tappedCredentials{t.TransportCredentials.Clone(), t.of}
}

// tap tells a connection when bytes arrive.
type tap struct {
	net.Conn
	of *connection
}

// Read implements net.Conn.
func (t tap) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	if n > 0 {
		t.of.received.Store(new(time.Now()))
	}
	return n, err
}
