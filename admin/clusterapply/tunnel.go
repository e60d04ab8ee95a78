package clusterapply

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/client"
)

// tunnelTimeout limits a call or a new connection through a host, which takes several round trips.
const tunnelTimeout = 10 * time.Second

// Dial implements agent. The connection ends with the session.
func (s *session) Dial(ctx context.Context, address string) (net.Conn, error) {
	id, err := call[int](ctx, s, "Connect", address)
	if err != nil {
		return nil, err
	}
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		for {
			data, err := call[[]byte](s.ctx, s, "Receive", id)
			if err != nil || failure(far.Write(data)) != nil {
				return
			}
		}
	}()
	go func() {
		defer far.Close()
		for {
			data := make([]byte, 32<<10)
			n, err := far.Read(data) // after an error, the empty packet closes the connection
			if failure(call[bool](s.ctx, s, "Send", hostinstall.Packet{ID: id, Data: data[:n]})) != nil || err != nil {
				return
			}
		}
	}()
	return near, nil
}

// dialFunc is one way to an address.
type dialFunc func(ctx context.Context) (net.Conn, error)

// firstOf tries all ways at once, so that a slow one delays nothing. Each has its own timeout.
func firstOf(ctx context.Context, ways []dialFunc) (_ net.Conn, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	won, failed := make(chan net.Conn), make(chan error, len(ways))
	for _, dial := range ways {
		go func() {
			conn, err := dial(context.WithoutCancel(ctx)) // or the host would keep a connection that nobody closes
			if err != nil {
				failed <- err
				return
			}
			select {
			case won <- conn:
			case <-ctx.Done():
				_ = conn.Close() // it has carried nothing
			}
		}()
	}
	for range ways {
		select {
		case conn := <-won:
			return conn, nil
		case err = <-failed:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, err
}

// throughHosts returns the options with which a client connects through the hosts. It returns none
// if no host can do that.
func (r *Run) throughHosts() []client.Option {
	var hosts []host // copies, because the client dials in the background
	for _, h := range r.hosts {
		if h.agent != nil {
			hosts = append(hosts, *h)
		}
	}
	if len(hosts) == 0 {
		return nil
	}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		var ways []dialFunc
		for _, h := range hosts {
			to := address
			if name, port, _ := net.SplitHostPort(address); h.BehindNAT && name == h.address() { // NAT may not lead back
				to = net.JoinHostPort("127.0.0.1", port)
			}
			ways = append(ways, func(ctx context.Context) (net.Conn, error) { return h.Dial(ctx, to) })
		}
		return firstOf(ctx, ways)
	}
	pauses := backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 2, MaxDelay: 500 * time.Millisecond}
	connect := grpc.WithConnectParams(grpc.ConnectParams{Backoff: pauses, MinConnectTimeout: tunnelTimeout})
	return []client.Option{client.WithTimeout(tunnelTimeout), client.WithDialOptions(grpc.WithContextDialer(dial), connect)}
}

// Connect returns an operator's client, whose calls go through the hosts until the run is closed.
func (r *Run) Connect() (*client.Client, error) { return r.Plan.Connect(r.Dir, r.former.Options...) }

// HasRoute reports whether this machine reaches a member without SSH.
func (r *Run) HasRoute(ctx context.Context) bool {
	var ways []dialFunc
	for _, address := range r.Plan.ClientAddresses() {
		ways = append(ways, func(ctx context.Context) (net.Conn, error) {
			return (&net.Dialer{Timeout: 3 * time.Second}).DialContext(ctx, "tcp", address)
		})
	}
	conn, err := firstOf(ctx, ways)
	return err == nil && conn.Close() == nil
}
