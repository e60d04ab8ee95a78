package client

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
)

// Client talks to one cluster. Make one with New, share it between goroutines, and Close it at the
// end.
type Client struct {
	config    *config
	directory *directory
	links     *links
	scout     *scout
	mover     *mover
	clock     *logClock
	holds     unansweredHolds
	charges   *chargeQueue
	closing   context.Context
	close     context.CancelFunc
	// clusterVersion is a cluster version that a leader has reported, or 0.
	clusterVersion atomic.Uint32
}

// New makes a client for a cluster. endpoints are client addresses of its members, as host:port.
// One is enough, because the client learns the others from it. All are better, because that one may
// be down when the program starts. One string may list several, separated by commas, as in
// BALLAST_ENDPOINTS. New does not connect: if the cluster is down, the first call reports it.
//
// The client stays with the cluster that answers first, for as long as any known member answers.
func New(endpoints []string, options ...Option) (*Client, error) {
	cfg, err := newConfig(options)
	if err != nil {
		return nil, err
	}
	distinct, err := checkEndpoints(endpoints)
	if err != nil {
		return nil, err
	}
	c := newClient(cfg, distinct, newConnections(cfg))
	if err := c.charges.useDir(); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// As returns a client that calls with other credentials, usually a Token, in place of those of
// WithToken. It is for a program that serves many callers, each with its own token: all clients
// made from c share at most 64 connections to each member. Close each of them; the others go on.
//
// Credentials in WithDialOptions belong to the connections, and are sent for every caller. The new
// client has no directory for charges, from which they would be sent with other credentials. So it
// never bills later. If c has reached its cluster, the new client starts in that cluster.
func (c *Client) As(caller credentials.PerRPCCredentials) *Client {
	cfg := *c.config
	cfg.caller = caller
	cfg.charges.billLater = nil
	derived, own := newClient(&cfg, c.directory.seeds, c.links.pool), c.home()
	derived.home().pin.Store(own.pin.Load())
	derived.home().voters.Store(own.voters.Load())
	return derived
}

func newClient(cfg *config, endpoints []string, pool *connections) *Client {
	clock := &logClock{local: cfg.now}
	closing, cancel := context.WithCancel(context.Background())
	members := newDirectory(endpoints)
	c := &Client{
		config: cfg, directory: members, links: newLinks(cfg, pool, members, clock), clock: clock,
		closing: closing, close: cancel, holds: unansweredHolds{byID: map[string]int{}},
	}
	c.mover = &mover{client: c}
	c.scout = &scout{links: c.links, mover: c.mover, closing: closing}
	c.charges = newChargeQueue(c)
	if file, is := cfg.caller.(*tokenFile); is {
		c.links.wg.Go(func() { file.follow(closing, cfg.logger) })
	}
	return c
}

// Close ends the connections and waits until all goroutines of the client have stopped. Calls in
// progress fail with ErrClosed as the cause. Their outcome is unknown if they were sent, otherwise
// they were not done.
//
// Before that, it charges what open meters have counted, and tries pending charges once more. A
// charge that stays pending is in the directory, or has been reported: see WithOnUncharged.
func (c *Client) Close() error {
	c.charges.close()
	c.close()
	c.links.close()
	return nil
}

// deadline returns when a call must have ended.
func (c *Client) deadline(ctx context.Context) time.Time {
	if d, ok := ctx.Deadline(); ok {
		return d
	}
	return time.Now().Add(c.config.timeout)
}

// over reports whether there is no time for another try. Ask this before react: a call that had
// little time says nothing about the member, so it must not change the presumed leader.
func (c *Client) over(ctx context.Context, deadline time.Time) bool {
	return c.closing.Err() != nil || ctx.Err() != nil || !time.Now().Before(deadline)
}

// react updates the presumed leader after a failed try and returns the pause before the next one.
func (c *Client) react(f *failure, way *retryState) time.Duration {
	switch {
	case f.moved():
		return 0 // the prober has chosen the next member
	case f.ofOthers():
		return 0 // the same member, in a request of its own
	case f.isPanic():
		return way.pause(0) // another member has the same bug
	case f.code == codes.ResourceExhausted, f.busy && f.code == codes.DeadlineExceeded:
		return way.pause(f.retryAfter) // this member leads but is busy
	case f.notLeader() && c.links.startForwarding(f.endpoint, f.leader):
		return way.pause(0) // the same member, which passes it on
	case f.leader != "" && c.directory.follow(f.endpoint, f.leader):
		if way.isNewHint(f.endpoint, f.leader) {
			return 0
		}
		return way.pause(f.retryAfter)
	}
	c.directory.leave(f.endpoint)
	return way.pause(f.retryAfter)
}

// failureHere is a failure in this process, before anything was sent.
func failureHere(endpoint string, err error) *failure {
	if errors.Is(err, ErrClosed) {
		return notSent(endpoint, codes.Canceled, "the client is closed", err)
	}
	return notSent(endpoint, codes.Unavailable, err.Error(), err)
}
