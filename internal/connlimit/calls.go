package connlimit

import (
	"container/list"
	"context"
	"net"
	"net/http"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/peer"
)

// Conn is a connection of a Listener.
type Conn struct {
	net.Conn
	listener *Listener
	host     string
	local    *address
	release  func()
	// nonblocking is set during ReadArrived.
	nonblocking bool
	// queued is its place in the listener's queue, or nil.
	queued *list.Element

	used  atomic.Bool
	calls atomic.Int32
	// lastCall is when the last call ended, or else when the connection entered or left the queue.
	lastCall atomic.Int64
}

// address is the local address of a Conn. TLS, gRPC and HTTP all pass it on to their handlers,
// which find the connection by it.
type address struct {
	net.Addr
	conn *Conn
}

// LocalAddr implements net.Conn.
func (c *Conn) LocalAddr() net.Addr { return c.local }

// Close implements net.Conn.
func (c *Conn) Close() error {
	defer c.listener.forget(c)
	return c.Conn.Close()
}

// Port returns the name of the Listener that has accepted the connection with this local address,
// or "" if the connection is not from a Listener.
func Port(local net.Addr) string {
	if a, ok := local.(*address); ok {
		return a.conn.listener.stats.Name
	}
	return ""
}

// Begin marks the start of a call on the connection with this local address. It returns nil if the
// connection is not from a Listener.
func Begin(local net.Addr) *Conn {
	a, ok := local.(*address)
	if !ok {
		return nil
	}
	a.conn.calls.Add(1)
	a.conn.used.Store(true)
	return a.conn
}

// End marks the end of a call. c may be nil.
func (c *Conn) End() {
	if c != nil {
		c.lastCall.Store(c.listener.now())
		c.calls.Add(-1)
	}
}

// Handler marks the calls of an HTTP server.
func Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
		defer Begin(local).End()
		next.ServeHTTP(w, r)
	})
}

// ServerOptions marks the calls of a gRPC server. A health watch does not count, because idle
// clients keep one open, and it needs no credentials.
func ServerOptions() []grpc.ServerOption {
	begin := func(ctx context.Context) *Conn {
		if p, ok := peer.FromContext(ctx); ok {
			return Begin(p.LocalAddr)
		}
		return nil
	}
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
			defer begin(ctx).End()
			return next(ctx, request)
		}),
		grpc.ChainStreamInterceptor(func(service any, s grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
			if info.FullMethod != grpc_health_v1.Health_Watch_FullMethodName {
				defer begin(s.Context()).End()
			}
			return next(service, s)
		}),
	}
}
