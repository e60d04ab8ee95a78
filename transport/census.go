package transport

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// maxCensusMembers bounds a member's answer. A cluster has at most 128 members.
const maxCensusMembers = 128

// errNoCensus: this member does not answer questions about its view of the others.
var errNoCensus = errors.New("this member does not answer membership checks (census)")

// Census sends this member's report about itself to the member at an address, and returns how that
// one sees it. Any member of the cluster at this address may answer. It does not wait for an
// unreachable address.
func (t *Transport) Census(
	ctx context.Context, address raft.ServerAddress, report *raftv1.CensusRequest,
) (_ *raftv1.CensusResponse, err error) {
	if t.calls.Err() != nil {
		return nil, raft.ErrTransportShutdown
	}
	l, err := newLink(&t.config, "", string(address))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.connection.Close()) }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(t.calls, cancel)()
	// Connecting takes three round trips, which would leave a distant member no time to answer.
	if err := l.awaitAttempt(ctx, t.config.Timeouts.Connect); err != nil {
		return nil, fmt.Errorf("census at %s: %w", address, err)
	}
	ctx, end := context.WithTimeout(ctx, t.config.Timeouts.Confirm)
	defer end()
	answer, err := l.client.Census(ctx, report)
	if err != nil {
		return nil, fmt.Errorf("census at %s: %w", address, err)
	}
	if len(answer.GetMembers()) > maxCensusMembers {
		return nil, fmt.Errorf("census at %s: expected up to %d members, found %d", address, maxCensusMembers, len(answer.GetMembers()))
	}
	return answer, nil
}

// awaitAttempt waits until a new link has connected, or has failed to. It returns DeadlineExceeded
// if the address stays silent, where gRPC would report the same code as for a refused connection.
func (l *link) awaitAttempt(ctx context.Context, limit time.Duration) error {
	deadline := time.Now().Add(limit)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	l.connection.Connect()
	l.connection.WaitForStateChange(ctx, connectivity.Idle)
	l.connection.WaitForStateChange(ctx, connectivity.Connecting)
	// gRPC's own timer may fire before the context's timer, so the clock decides.
	if l.connection.GetState() != connectivity.Ready && !time.Now().Before(deadline) {
		return status.Errorf(codes.DeadlineExceeded, "no connection within %s", limit)
	}
	return nil
}

// Census implements raftv1.RaftServiceServer.
func (s *service) Census(ctx context.Context, m *raftv1.CensusRequest) (*raftv1.CensusResponse, error) {
	c := &s.transport.config
	if c.Census == nil {
		return nil, refuse(errNoCensus)
	}
	if err := c.checkCensus(ctx, m); err != nil {
		s.logRefusal(string(m.GetId()), err)
		return nil, refuse(err)
	}
	return c.Census(ctx, m), nil
}

// checkCensus returns an error unless the question comes from a member of this cluster. Its epoch
// and incarnation may differ.
func (c *Config) checkCensus(ctx context.Context, m *raftv1.CensusRequest) error {
	if string(m.GetClusterId()) != string(c.ClusterID[:]) {
		return fmt.Errorf("cluster: expected %s, found %s: the sender belongs to another cluster; check its member addresses",
			idText(c.ClusterID[:]), idText(m.GetClusterId()))
	}
	if _, _, err := ParseServerID(raft.ServerID(m.GetId())); err != nil {
		return fmt.Errorf("sender: %w", err)
	}
	return c.checkCaller(ctx, m.GetId())
}
