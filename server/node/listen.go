package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/server/config"
)

// streamsEnd is how long current calls may continue when the server stops. It is short, because
// streams end only when their callers end them.
const streamsEnd = 500 * time.Millisecond

const (
	// callerConnections bounds the concurrent connections to each address for callers and
	// operators. A low limit of open files lowers both bounds.
	callerConnections = 4096
	// memberConnections bounds those to the member address. Every other member uses three.
	memberConnections = 256
)

// resolveTimeout limits the wait for the member's own name. It is longer than resolvers usually
// cache a missing name, and shorter than the unit's TimeoutStartSec.
const resolveTimeout, resolveRetry = 75 * time.Second, 500 * time.Millisecond

// listeners has all open addresses. They are bound before anything runs, so that an address in use
// is reported at once.
type listeners struct {
	client, member, operator, http, redis *connlimit.Listener
	all                                   []*connlimit.Listener
}

func (h Host) listenAll(c config.Config, logger hclog.Logger) (*listeners, error) {
	type port struct {
		to            **connlimit.Listener
		name, address string
		most          int
	}
	l := &listeners{}
	ports := slices.DeleteFunc([]port{
		{&l.client, "client", c.ClientAddress, callerConnections},
		{&l.member, "member", c.MemberAddress, memberConnections},
		{&l.operator, "operator", c.OperatorAddress, callerConnections},
		{&l.http, "http", c.HTTPAddress, callerConnections},
		{&l.redis, "redis", c.RedisAddress, callerConnections},
	}, func(p port) bool { return p.address == "" })
	for _, p := range ports {
		listener, err := h.listen(c.Listen(p.address))
		if err != nil {
			return nil, errors.Join(fmt.Errorf("%s_address = %s: %w; %s", p.name, p.address, err, listenRemedy(err)), l.close())
		}
		limit := connlimit.Budget(resources.OpenFileLimit(), len(ports), p.most)
		*p.to = connlimit.New(listener, p.name, limit, logger.With("address", p.address))
		l.all = append(l.all, *p.to)
	}
	return l, nil
}

func (l *listeners) stats() (all []connlimit.Stats) {
	for _, listener := range l.all {
		all = append(all, listener.Stats())
	}
	return all
}

// listenWhenResolved is listenAll, but it waits for a name that does not lead to this host yet. A
// new container often starts before its name is published.
func (h Host) listenWhenResolved(ctx context.Context, c config.Config, logger hclog.Logger) (*listeners, error) {
	return retryUnresolved(ctx, logger, func() (*listeners, error) { return h.listenAll(c, logger) })
}

func retryUnresolved(ctx context.Context, logger hclog.Logger, try func() (*listeners, error)) (*listeners, error) {
	deadline := time.Now().Add(resolveTimeout)
	for first := true; ; first = false {
		l, err := try()
		if !unresolved(err) || time.Now().After(deadline) {
			return l, err
		}
		if first {
			logger.Warn("waiting until the member's own address resolves to this host", "limit", resolveTimeout.String(), "error", err)
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("while waiting for the member's own address: %w", ctx.Err())
		case <-time.After(resolveRetry):
		}
	}
}

// unresolved reports whether a name has no address, or an address is not one of this host's.
func unresolved(err error) bool {
	var lookup *net.DNSError
	return errors.As(err, &lookup) || errors.Is(err, syscall.EADDRNOTAVAIL)
}

func listenRemedy(err error) string {
	if unresolved(err) {
		return "correct the address or its DNS record, or set listen_host to 0.0.0.0"
	}
	return "stop the process that uses this address, or configure another address"
}

// close closes all listeners. It ignores those that their gRPC servers have already closed.
func (l *listeners) close() error {
	var errs []error
	for _, listener := range l.all {
		if err := listener.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// serve serves on a listener. The returned function stops it in the given way and waits. An error
// goes to failed, which must have a free buffer.
func serve(s *grpc.Server, on net.Listener, failed chan<- error) (stop func(way func())) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := s.Serve(on); err != nil && !errors.Is(err, grpc.ErrServerStopped) {
			failed <- fmt.Errorf("serve %s: %w", on.Addr(), err)
		}
	}()
	return func(way func()) {
		way()
		<-done
	}
}

// stopCalls lets current calls finish for a while and then ends them, because streams may last for
// ever.
func stopCalls(s *grpc.Server) {
	ctx, cancel := context.WithTimeout(context.Background(), streamsEnd)
	defer cancel()
	if runWithin(ctx, func() error { s.GracefulStop(); return nil }) != nil {
		s.Stop()
	}
}
