package grpcserver

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"

	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/server/outcome"
)

const (
	// callsPerConnection is below the 1,024 that a member serves on one, so that no call waits for
	// another caller's.
	callsPerConnection = 1000
	// callsPerCaller bounds the calls that are under way for one token or certificate.
	callsPerCaller = 4096
	maxAnswerBytes = 8 << 20
	// leaderCheck is how often Run looks at who leads.
	leaderCheck = 100 * time.Millisecond
)

// pool has the connections to the leader.
type pool struct {
	options []grpc.DialOption
	// users counts the calls under way and their goroutines.
	users sync.WaitGroup

	mu          sync.Mutex
	closed      bool
	connections []*connection
	byCaller    map[string]int
}

type connection struct {
	*grpc.ClientConn
	address string
	calls   int
	// deposed means that its member did not lead at the last check.
	deposed bool
}

func newPool(options []grpc.DialOption) *pool {
	return &pool{byCaller: map[string]int{}, options: append([]grpc.DialOption{
		grpc.WithNoProxy(),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.6, MaxDelay: 500 * time.Millisecond},
			MinConnectTimeout: 2 * time.Second,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxAnswerBytes)),
	}, options...)}
}

// take returns a connection with room for one more call. Errors are *outcome.Failure.
func (p *pool) take(address, caller string) (_ *connection, release func(), _ error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, nil, outcome.Stopping()
	}
	if p.byCaller[caller] >= callsPerCaller {
		busy := outcome.Retryable("this member already passes %d of your calls on to the leader: try again", callsPerCaller)
		busy.Code = codes.ResourceExhausted
		return nil, nil, busy
	}
	i := slices.IndexFunc(p.connections, func(c *connection) bool { return c.address == address && c.calls < callsPerConnection })
	if i < 0 {
		conn, err := grpc.NewClient("passthrough:///"+address, p.options...)
		if err != nil {
			return nil, nil, outcome.Retryable("this member cannot reach the leader: %v", err)
		}
		i = len(p.connections)
		p.connections = append(p.connections, &connection{ClientConn: conn, address: address})
	}
	c := p.connections[i]
	c.calls++
	p.byCaller[caller]++
	p.users.Add(1)
	return c, func() { p.release(c, caller) }, nil
}

func (p *pool) release(c *connection, caller string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.calls--
	p.byCaller[caller]--
	if p.byCaller[caller] == 0 {
		delete(p.byCaller, caller)
	}
	p.users.Done()
}

// Run ends the calls at a member that no longer leads, because it may hang. When ctx ends, Run ends
// all calls and waits for them.
func (f *Forwarder) Run(ctx context.Context) {
	for wait.For(ctx, wait.UntilTick(leaderCheck)) == nil {
		f.pool.closeOthers(f.leader().GetClientAddress())
	}
	f.pool.mu.Lock()
	f.pool.closed = true
	f.pool.mu.Unlock()
	f.pool.closeOthers("")
	f.pool.users.Wait()
}

// closeOthers closes the connections to other members than the leader. It waits for a second check,
// so that a member that has handed over can still answer.
func (p *pool) closeOthers(leader string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.connections = slices.DeleteFunc(p.connections, func(c *connection) bool {
		ends := p.closed || c.deposed && c.address != leader
		c.deposed = c.address != leader
		if ends { // closing may wait for a member that hangs
			p.users.Go(func() { _ = c.Close() })
		}
		return ends
	})
}
