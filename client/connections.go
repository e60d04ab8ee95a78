package client

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/clusterpin"
	"github.com/ballastdb/ballast/internal/moneywire"
	"github.com/ballastdb/ballast/internal/resolver"
)

// maxConnections is how many connections to one member a client and those made from it by As have
// together. A member serves 1,024 calls at a time on each.
const maxConnections = 64

// connections owns the gRPC connections of a client and of those made from it by As. Each client
// gets its own connection to a member until there are maxConnections. Later clients share the least
// used one.
type connections struct {
	// Each connection's own credentials go between these options, where the program gave them.
	before, after []grpc.DialOption
	credentials   credentials.TransportCredentials
	names         *resolver.Resolver

	mu     sync.Mutex
	byAddr map[string][]*connection
}

// connection is closed when its last link has released it.
type connection struct {
	*grpc.ClientConn
	endpoint string
	links    int // guarded by the mutex of connections
	// received is when the last bytes arrived. It stays nil if WithDialOptions has the credentials.
	received atomic.Pointer[time.Time]
}

// acquire returns a connection to an address: shared, unless that is nil. It does not wait until
// the connection is established.
func (p *connections) acquire(endpoint string, shared *connection) (*connection, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if open := p.byAddr[endpoint]; shared == nil && len(open) >= maxConnections {
		shared = slices.MinFunc(open, func(a, b *connection) int { return a.links - b.links })
	}
	if shared != nil {
		shared.links++
		return shared, nil
	}
	c := &connection{endpoint: endpoint, links: 1}
	own := grpc.WithTransportCredentials(timedCredentials{p.credentials, c})
	// passthrough, because an address names one member. If a name resolved to several, gRPC would
	// mix them up.
	conn, err := grpc.NewClient("passthrough:///"+endpoint, slices.Concat(p.before, []grpc.DialOption{own}, p.after)...)
	if err != nil {
		return nil, err
	}
	c.ClientConn = conn
	p.byAddr[endpoint] = append(p.byAddr[endpoint], c)
	return c, nil
}

// retire gives a connection to no further link, because it seems to hang. Its other links keep it
// until they find that out themselves.
func (p *connections) retire(c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.remove(c)
}

func (p *connections) release(c *connection) {
	p.mu.Lock()
	c.links--
	last := c.links == 0
	if last {
		p.remove(c)
	}
	p.mu.Unlock()
	if last {
		_ = c.Close() // it fails only if it is closed already
	}
}

// cancelLookups ends the lookups of names, unless another client still has a connection.
func (p *connections) cancelLookups() {
	p.mu.Lock()
	unused := len(p.byAddr) == 0
	p.mu.Unlock()
	if unused {
		p.names.CancelLookups()
	}
}

func (p *connections) remove(c *connection) {
	p.byAddr[c.endpoint] = slices.DeleteFunc(p.byAddr[c.endpoint], func(other *connection) bool { return other == c })
	if len(p.byAddr[c.endpoint]) == 0 {
		delete(p.byAddr, c.endpoint)
	}
}

// callerConn is one link's use of a connection. It adds the caller's credentials to each call, and
// ends the calls when the link is closed, although the connection may stay open for others.
type callerConn struct {
	*connection
	caller  credentials.PerRPCCredentials // nil: the connection identifies the caller
	link    context.Context
	forward string // the value of moneywire.ForwardHeader
	// home is the cluster that calls name. nil: they are for whichever member has the address.
	home *home
	// named receives the cluster that a member names while the home's pin is unknown.
	named *atomic.Pointer[clusterpin.Pin]
}

// receiverKey is the context key of a *peer.Peer. gRPC sets its address if the call got a
// connection, so a call without an address was never sent.
type receiverKey struct{}

// Invoke implements grpc.ClientConnInterface.
func (c callerConn) Invoke(ctx context.Context, method string, request, answer any, options ...grpc.CallOption) error {
	ctx, learns := c.withPin(ctx)
	ctx, end := c.whileLinked(ctx)
	defer end()
	if learns {
		var header metadata.MD
		options = append(slices.Clip(options), grpc.Header(&header))
		defer func() { noteNamed(c.named, header) }()
	}
	if receiver, wanted := ctx.Value(receiverKey{}).(*peer.Peer); wanted {
		options = append(slices.Clip(options), grpc.Peer(receiver))
	}
	err := c.connection.Invoke(ctx, method, request, answer, c.identified(options)...)
	if message, is := request.(proto.Message); is && status.Code(err) == codes.Internal {
		if _, broken := proto.Marshal(message); broken != nil { // a text is not UTF-8, so nothing was sent
			return status.Errorf(codes.InvalidArgument, "the request cannot be sent: %v", broken)
		}
	}
	return err
}

// NewStream implements grpc.ClientConnInterface.
func (c callerConn) NewStream(
	ctx context.Context, d *grpc.StreamDesc, method string, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	ctx, learns := c.withPin(ctx)
	ctx, end := c.whileLinked(ctx)
	if file, is := c.caller.(*tokenFile); is {
		end = file.endWithToken(method, end)
	}
	stream, err := c.connection.NewStream(ctx, d, method, append(c.identified(options), grpc.OnFinish(func(error) { end() }))...)
	if err != nil {
		end()
		return nil, err
	}
	if learns {
		return &namingStream{ClientStream: stream, named: c.named}, nil
	}
	return stream, nil
}

// withPin names the cluster in a call. If that is not known yet, the answer names it.
func (c callerConn) withPin(ctx context.Context) (_ context.Context, learns bool) {
	if c.home == nil {
		return ctx, false
	}
	pin := c.home.pin.Load()
	if pin == nil {
		return ctx, true
	}
	return metadata.AppendToOutgoingContext(ctx, clusterpin.Header, pin.String()), false
}

func (c callerConn) whileLinked(ctx context.Context) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(ctx, moneywire.ForwardHeader, c.forward))
	stop := context.AfterFunc(c.link, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

func (c callerConn) identified(options []grpc.CallOption) []grpc.CallOption {
	if options = slices.Clip(options); c.caller != nil {
		options = append(options, grpc.PerRPCCredentials(c.caller))
	}
	return options
}
