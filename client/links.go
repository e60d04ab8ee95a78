package client

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	grpcbackoff "google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/clusterpin"
	"github.com/ballastdb/ballast/internal/moneywire"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/resolver"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// maxResponseBytes bounds a message that the client receives. 8,000 results or 1,000 accounts fit
// easily.
const maxResponseBytes = 8 << 20

// connBuffer is how many bytes a connection reads or writes at a time: about a full request. With
// gRPC's default of 32 KiB, a request needs more system calls.
const connBuffer = 128 << 10

// Flow-control windows in bytes, of a stream and of a connection: how much a member may send before
// it is read. If these are not set, gRPC estimates the network's capacity and sends a ping for
// nearly every message.
const (
	streamWindow     = 1 << 20
	connectionWindow = 4 << 20
)

// maxTries is how many unary tries a link has in flight. A member serves 1,024 streams on a
// connection, and a probe must never wait for one.
const maxTries = 900

// link is the connection to one member, with its lanes.
type link struct {
	route
	conn     callerConn
	money    ballastv1.MoneyServiceClient
	operator ballastv1.OperatorServiceClient
	books    ballastv1.BooksServiceClient
	lane     *lane
	reads    *readLane // linearizable reads
	stale    *readLane
	cancel   context.CancelFunc

	forLeader, forAny *watchdog
	// streams has a token for each unary try in flight.
	streams chan struct{}
	// member is the client address that the member has reported as its own, or nil.
	member atomic.Pointer[string]
	// unreachable: the member leads, and is silent only on this link.
	unreachable atomic.Bool
	// named is the cluster that the member has named in the answer to a call without a pin, or nil.
	named atomic.Pointer[clusterpin.Pin]
}

// links has one link for each route in use, and owns the goroutines of their lanes and watchdogs.
type links struct {
	pool      *connections
	directory *directory
	clock     *logClock
	config    *config
	latency   latency
	// home is that of all listed links. It changes only under the mutex.
	home atomic.Pointer[home]

	wg      sync.WaitGroup
	mu      sync.Mutex
	closed  bool
	byRoute map[route]*link
	// forwardsTo has the leader that is reached through an endpoint.
	forwardsTo map[string]string
}

func newLinks(cfg *config, pool *connections, d *directory, clock *logClock) *links {
	p := &links{pool: pool, directory: d, clock: clock, config: cfg, byRoute: map[route]*link{}, forwardsTo: map[string]string{}}
	p.home.Store(&home{})
	return p
}

func newConnections(cfg *config) *connections {
	names := resolver.NewWithoutMemory()
	if cfg.credentials.Info().SecurityProtocol == "tls" {
		names = resolver.New(nil, cfg.logger)
	}
	// A restarted member must be reached again well within a caller's deadline. gRPC's own pauses
	// grow to two minutes.
	options := []grpc.DialOption{
		grpc.WithContextDialer(dialWith(names)),
		grpc.WithNoProxy(),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           grpcbackoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.6, Jitter: 0.3, MaxDelay: 500 * time.Millisecond},
			MinConnectTimeout: connectTimeout,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxResponseBytes)),
		grpc.WithReadBufferSize(connBuffer),
		grpc.WithWriteBufferSize(connBuffer),
		grpc.WithStaticStreamWindowSize(streamWindow),
		grpc.WithStaticConnWindowSize(connectionWindow),
	}
	return &connections{
		before: append(options, cfg.dialOptions[:cfg.credentialsAt]...), after: cfg.dialOptions[cfg.credentialsAt:],
		credentials: cfg.credentials, names: names, byAddr: make(map[string][]*connection),
	}
}

// get returns the link to an address, and makes one if there is none. It does not wait for a
// connection.
func (p *links) get(endpoint string) (*link, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	way := p.routeTo(endpoint)
	if l := p.byRoute[way]; l != nil && !p.closed {
		if named := l.named.Load(); named == nil || l.conn.home.admits(*named) {
			return l, nil
		}
		p.dropEndpoint(endpoint) // it may have a stream without a pin, to another cluster
	}
	var shared *connection
	if direct := p.byRoute[route{endpoint: endpoint}]; direct != nil {
		shared = direct.conn.connection // through a balancer, a new connection might lead to a silent member
	}
	l, err := p.open(way, shared)
	if err == nil {
		p.byRoute[way] = l
	}
	return l, err
}

// atMember is get for calls that an operator addresses to one member, of whichever cluster. The
// link has no lanes.
func (p *links) atMember(endpoint string) (*link, error) {
	l, err := p.get(endpoint)
	if err != nil {
		return nil, err
	}
	conn := l.conn
	conn.home = nil
	return &link{
		route: l.route, conn: conn, forAny: l.forAny,
		operator: ballastv1.NewOperatorServiceClient(conn), books: ballastv1.NewBooksServiceClient(conn),
	}, nil
}

// moveTo gives the client a new home, and closes all links to the old one.
func (p *links) moveTo(next *home) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.home.Store(next)
	for way := range p.byRoute {
		p.dropEndpoint(way.endpoint)
	}
	clear(p.forwardsTo)
}

// inUse returns the link to an address if it has a connection or is making one, and otherwise nil.
// gRPC may still say "connecting" when the first call has been answered.
func (p *links) inUse(endpoint string) *link {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.byRoute[route{endpoint: endpoint}]
	if l == nil {
		return nil
	}
	if state := l.conn.GetState(); state != connectivity.Ready && state != connectivity.Connecting {
		return nil
	}
	return l
}

// open makes a link, over a connection that is in use if shared is not nil. The caller holds the
// mutex.
func (p *links) open(way route, shared *connection) (*link, error) {
	if p.closed {
		return nil, ErrClosed
	}
	shared, err := p.pool.acquire(way.endpoint, shared)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	l := &link{route: way, cancel: cancel, streams: make(chan struct{}, maxTries)}
	conn := callerConn{
		connection: shared, caller: p.config.caller, link: ctx, forward: cmp.Or(way.leader, moneywire.ForwardNever),
		home: p.home.Load(), named: &l.named,
	}
	l.conn, l.money = conn, ballastv1.NewMoneyServiceClient(conn)
	l.operator, l.books = ballastv1.NewOperatorServiceClient(conn), ballastv1.NewBooksServiceClient(conn)
	l.lane = newLane(way.endpoint, l.openStream(), p.clock, p.config.logger)
	l.forLeader, l.forAny = newWatchdog(p, l, true), newWatchdog(p, l, false)
	l.lane.heard = l.forLeader.heard
	l.reads = newReadLane(ctx, conn, ballastv1.Consistency_CONSISTENCY_LINEARIZABLE)
	l.stale = newReadLane(ctx, conn, ballastv1.Consistency_CONSISTENCY_STALE)
	p.wg.Go(func() {
		l.lane.run(ctx)
		l.reads.close()
		l.stale.close()
		p.pool.release(shared)
	})
	return l, nil
}

// spawn runs fn in a goroutine that close waits for, unless the links are closed.
func (p *links) spawn(fn func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		p.wg.Go(fn)
	}
}

// watchdog returns the watchdog of stale reads, or that of the calls to the leader.
func (l *link) watchdog(stale bool) *watchdog {
	if stale {
		return l.forAny
	}
	return l.forLeader
}

func (l *link) readLane(stale bool) *readLane {
	if stale {
		return l.stale
	}
	return l.reads
}

// awaitConnection returns when a call would be sent or fail at once, or when ctx ends.
func (l *link) awaitConnection(ctx context.Context) error {
	for {
		state := l.conn.GetState()
		if state != connectivity.Idle && state != connectivity.Connecting {
			return nil
		}
		l.conn.Connect()
		if !l.conn.WaitForStateChange(ctx, state) {
			return status.FromContextError(ctx.Err()).Err()
		}
	}
}

// openStream returns a function that opens submit streams for encoded frames.
func (l *link) openStream() func(context.Context) (submitStream, error) {
	codec := newFrameCodec()
	description := &ballastv1.MoneyService_ServiceDesc.Streams[0]
	return func(ctx context.Context) (submitStream, error) {
		stream, err := l.conn.NewStream(ctx, description, ballastv1.MoneyService_SubmitStream_FullMethodName, grpc.ForceCodecV2(codec))
		if err != nil {
			return nil, err
		}
		return rawStream{stream}, nil
	}
}

// rawStream sends frames and receives responses without decoding their results.
type rawStream struct{ grpc.ClientStream }

// Recv receives the next response.
func (s rawStream) Recv() (response, error) {
	var f answerFrame
	if err := s.RecvMsg(&f); err != nil {
		return response{}, err
	}
	var r response
	err := panics.Catch(func() (err error) { r, err = readResponse(f.data); return err })
	if bug, panicked := errors.AsType[*panics.Error](err); panicked {
		return panickedResponse(f.data, bug), nil
	}
	if err != nil {
		return response{}, status.Errorf(codes.Internal, "the member's answer cannot be decoded: %v", err)
	}
	return r, nil
}

// drop closes a link, and the other links to its endpoint. Their calls in progress fail, and the
// next get makes a new connection.
func (p *links) drop(l *link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byRoute[l.route] == l {
		p.dropEndpoint(l.endpoint)
	}
}

// dropEndpoint closes the links to an endpoint. The caller holds the mutex.
func (p *links) dropEndpoint(endpoint string) {
	for way, l := range p.byRoute {
		if way.endpoint == endpoint {
			delete(p.byRoute, way)
			p.pool.retire(l.conn.connection)
			l.cancel()
		}
	}
}

// close closes all links and waits for their goroutines.
func (p *links) close() {
	p.mu.Lock()
	p.closed = true
	for _, l := range p.byRoute {
		l.cancel()
	}
	clear(p.byRoute)
	p.mu.Unlock()
	p.wg.Wait()
	p.pool.cancelLookups()
}

// openUnlisted returns a link that get does not return, or nil. The caller must cancel it, or pass
// it to replace.
func (p *links) openUnlisted(endpoint string) *link {
	p.mu.Lock()
	defer p.mu.Unlock()
	l, _ := p.open(route{endpoint: endpoint}, nil) // the endpoint has worked before, so the client is closed
	return l
}

// replace closes the links to the endpoint of l, and lists l instead.
func (p *links) replace(l *link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || l.conn.home != p.home.Load() {
		l.cancel()
		return
	}
	p.dropEndpoint(l.endpoint)
	p.byRoute[l.route] = l
}
