package redis

import (
	"context"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/loopback"
	"github.com/ballastdb/ballast/internal/panics"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// pollInterval is the pause between two rounds of asking the members for their status.
	pollInterval = 500 * time.Millisecond
	// pollTimeout limits a round. A member that has not answered by then counts as down.
	pollTimeout = 3 * time.Second
	// firstPollWait is how long a command waits for the first round. A silent member delays that
	// round just when its clients come here, so the wait is shorter than their timeouts.
	firstPollWait = 100 * time.Millisecond
	// firstPollWaitForLeader replaces it if the answer needs the leader's address.
	firstPollWaitForLeader = time.Second
)

// member is a member that serves the Redis protocol.
type member struct {
	name, host, port string
	up               bool
	// onThisMachine means that other members reach it by a loopback address. Otherwise a loopback
	// address for Redis clients is one of another machine.
	onThisMachine bool
}

// peers follows the members' Redis addresses, and which members are up. It starts asking them when
// the first Sentinel client connects, so other clusters pay nothing for it.
type peers struct {
	connect func() (*client.Client, error)
	// polled is called after each round.
	polled func()
	panics *panics.Recorder

	start     sync.Once
	firstPoll chan struct{} // closed after the first round
	polling   sync.WaitGroup
	members   atomic.Pointer[[]member]
}

// latest returns the members by name, as the last round found them. The rounds go on until the
// context of the first call ends.
func (p *peers) latest(ctx context.Context, firstWait time.Duration) []member {
	p.start.Do(func() {
		p.firstPoll = make(chan struct{})
		endFirst := sync.OnceFunc(func() { close(p.firstPoll) })
		poll := p.panics.Loop(sentinelWork, func(ctx context.Context) { p.poll(ctx, endFirst) })
		p.polling.Go(func() { poll(ctx) })
		select {
		case <-p.firstPoll:
		case <-time.After(firstWait):
		}
	})
	if members := p.members.Load(); members != nil {
		return *members
	}
	return nil
}

func (p *peers) poll(ctx context.Context, endFirst func()) {
	defer endFirst()
	c, err := p.connect()
	if err != nil {
		return // clients then know only the member that they ask
	}
	defer func() { _ = c.Close() }() // it only read
	known := map[string]member{}
	for ctx.Err() == nil {
		round, cancel := context.WithTimeout(ctx, pollTimeout)
		statuses := c.Operator().StatusOfAll(round)
		cancel()
		if ctx.Err() != nil {
			return
		}
		updateMembers(known, statuses)
		members := slices.SortedFunc(maps.Values(known), func(a, b member) int { return strings.Compare(a.name, b.name) })
		p.members.Store(&members)
		endFirst()
		p.polled()
		select {
		case <-ctx.Done():
		case <-time.After(pollInterval):
		}
	}
}

// updateMembers applies a round of answers. A member that does not answer keeps its last address
// for as long as another member lists it.
func updateMembers(known map[string]member, statuses []client.MemberStatus) {
	listed, answers := map[string]bool{}, map[string]*ballastv1.StatusResponse{}
	for _, s := range statuses {
		for _, m := range s.Status.GetMembers() {
			listed[m.GetName()] = true
		}
		if len(s.Status.GetMembers()) > 0 { // otherwise it is still starting
			answers[s.Status.GetName()] = s.Status
		}
	}
	if len(answers) == 0 {
		return // not even this member answered, so the round says nothing about the others
	}
	for name, m := range known {
		m.up = false
		if known[name] = m; !listed[name] || answers[name] != nil {
			delete(known, name)
		}
	}
	for name, status := range answers {
		host, port, err := net.SplitHostPort(status.GetRedisAddress())
		if err != nil || !listed[name] {
			continue // it has no such address, or its version does not report it
		}
		clientHost, _, _ := net.SplitHostPort(status.GetClientAddress())
		if isUnspecified(host) {
			host = clientHost
		}
		known[name] = member{name: name, host: host, port: port, up: true, onThisMachine: loopback.Is(clientHost)}
	}
}
