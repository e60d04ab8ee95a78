package transport

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

const (
	// firstRedial and maxRedial bound the pause before an unreachable address is tried again. A
	// member that comes back is found within half a second.
	firstRedial = 50 * time.Millisecond
	maxRedial   = 500 * time.Millisecond
	// unusedFor is how long a link may be unused before its connection is closed.
	unusedFor = 5 * time.Minute
)

// link is one connection to a peer. gRPC reopens it whenever it breaks.
type link struct {
	connection *grpc.ClientConn
	client     raftv1.RaftServiceClient
	socket     *socketHolder
}

func newLink(c *Config, name, address string) (*link, error) {
	holder := &socketHolder{}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := c.Dial(ctx, address)
		if err != nil {
			return nil, err
		}
		return holder.keep(conn), nil
	}
	secure := insecure.NewCredentials()
	if c.Credentials != nil {
		secure = c.Credentials(name)
	}
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(secure),
		grpc.WithContextDialer(dial),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: firstRedial, Multiplier: 1.6, Jitter: 0.2, MaxDelay: maxRedial},
			MinConnectTimeout: c.Timeouts.Connect,
		}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(c.MaxMessageBytes), grpc.MaxCallSendMsgSize(c.MaxMessageBytes)),
		grpc.WithReadBufferSize(connBuffer),
		grpc.WithWriteBufferSize(connBuffer),
		grpc.WithStaticStreamWindowSize(connWindow),
		grpc.WithStaticConnWindowSize(connWindow),
		grpc.WithIdleTimeout(unusedFor),
		// Raft itself repeats what must be repeated.
		grpc.WithDisableRetry(),
		grpc.WithDisableServiceConfig(),
	}
	connection, err := grpc.NewClient("passthrough:///"+address, options...)
	if err != nil {
		return nil, err
	}
	return &link{connection: connection, client: raftv1.NewRaftServiceClient(connection), socket: holder}, nil
}

// socketHolder keeps the current socket of a link, so that the socket can be closed without closing
// the link.
type socketHolder struct {
	mu     sync.Mutex
	newest *heldSocket // nil if it is closed or there was none yet
	bursts bursts
}

type heldSocket struct {
	net.Conn
	holder  *socketHolder
	written atomic.Int64
	// lastWrite is when the last write returned. gRPC and TLS make one write at a time.
	lastWrite time.Time
}

func (h *socketHolder) keep(conn net.Conn) net.Conn {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.newest = &heldSocket{Conn: conn, holder: h}
	return h.newest
}

// get returns the current socket, or nil if it is closed.
func (h *socketHolder) get() *heldSocket {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.newest
}

// Close is called by gRPC, and by a peer that replaces the connection.
func (s *heldSocket) Close() error {
	s.holder.mu.Lock()
	if s.holder.newest == s {
		s.holder.newest = nil
	}
	s.holder.mu.Unlock()
	return s.Conn.Close()
}
