package client

import (
	"context"
	"net"
)

// SetNetwork replaces what the client's own dialer connects through. Call it before the first call.
func (c *Client) SetNetwork(dial func(context.Context, string) (net.Conn, error)) {
	c.links.pool.dial = dial
}
