package redis

import (
	"context"
	"errors"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
)

// A member without a leader may be cut off from a healthy majority. Once an ordinary election would
// be over, it names no master. Later it closes its connections, because most clients ask for the
// master only when they connect.

const (
	leaderCheckInterval = 100 * time.Millisecond
	// minElectionTime is the lower limit of Config.ElectionTime.
	minElectionTime = time.Second
	// electionsBeforeClose is how many times Config.ElectionTime a connection waits for a leader.
	electionsBeforeClose = 3
)

var errNoLeader = errors.New("this member has no leader")

// watchLeader notes when the leader is lost, and wakes the connections that must act on that.
func (s *Server) watchLeader(ctx context.Context) {
	for wait.For(ctx, wait.UntilTick(leaderCheckInterval)) == nil {
		if s.config.Leader() != "" {
			s.leaderLost.Store(nil)
			continue
		}
		s.leaderLost.CompareAndSwap(nil, new(time.Now()))
		if s.isCutOff() {
			s.wakeIf(func(c *session) bool { return c.subscribed.Load() || c.mustMove() })
		}
	}
}

// leaderlessFor returns for how long this member has had no leader, or 0 if it has one.
func (s *Server) leaderlessFor() time.Duration {
	if lost := s.leaderLost.Load(); lost != nil && s.config.Leader() == "" {
		return time.Since(*lost)
	}
	return 0
}

// isCutOff reports whether the leader has been missing for longer than an ordinary election.
func (s *Server) isCutOff() bool { return s.leaderlessFor() > s.config.ElectionTime }

// mustMove reports whether the connection is to be closed for lack of a leader. A new connection
// gets the whole time, so a client with no other member to go to still learns what is wrong.
func (c *session) mustMove() bool {
	limit := electionsBeforeClose * c.server.config.ElectionTime
	return c.server.leaderlessFor() > limit && time.Since(c.accepted) > limit
}
