package client

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// A scout asks at scoutOften while it knows fewer than fullCluster members, because such a
	// cluster may grow at any time, and while calls use fallbacks. Otherwise, at scoutRarely.
	scoutOften, scoutRarely = 3 * time.Second, 30 * time.Second
	fullCluster             = 3
	// scoutTimeout limits a round, and scoutPause is the least time between two rounds.
	scoutTimeout, scoutPause = 2 * time.Second, 100 * time.Millisecond
)

// scout learns the members that a client was not given: its fallbacks. While no endpoint serves, it
// asks them, and lets calls use those that answer for the same cluster. So no call waits for the
// scout, or for a fallback that is out of reach.
type scout struct {
	links   *links
	mover   *mover
	closing context.Context
	started atomic.Bool
	// refused: a member has refused the credentials in the last round.
	refused atomic.Bool

	// Only run uses the following fields.

	// members are the voters' client addresses. They stay empty unless an endpoint is a member's
	// own address, so that calls never bypass a load balancer or a tunnel.
	members []string
	// home is the cluster of those members.
	home *home
}

// sighting is a member's answer to a scout.
type sighting struct {
	address string
	status  *ballastv1.StatusResponse
	err     error
}

// start starts the scout, or resumes its regular rounds. Call it after a call has succeeded.
func (s *scout) start() {
	if !s.started.Load() && !s.links.config.withoutFallbacks && s.started.CompareAndSwap(false, true) {
		s.links.spawn(s.run)
	}
	if s.refused.Load() {
		s.links.directory.doubt()
	}
}

// run makes rounds until the client is closed. After its credentials were refused, only a call
// causes the next round, so that an idle client does not look like a failing one.
func (s *scout) run() {
	d := s.links.directory
	for {
		s.refused.Store(status.Code(s.round()) == codes.Unauthenticated)
		if wait.For(s.closing, scoutPause) != nil {
			return
		}
		pause := scoutRarely
		if len(s.members) > 0 && len(s.members) < fullCluster || d.usesFallbacks() {
			pause = scoutOften
		}
		due, doubts := time.After(pause), d.doubts
		switch {
		case s.refused.Load():
			due = nil
		case len(s.members) == 0 && s.home == s.links.home.Load(): // an answer would change nothing for the calls
			doubts = nil
		}
		select {
		case <-due:
		case <-doubts:
		case <-s.closing.Done():
			return
		}
	}
}

// others returns the fallbacks. While no members are known, it returns the addresses from hints,
// because the endpoints may have failed before the first round.
func (s *scout) others() []string {
	seeds := s.links.directory.seeds
	if len(s.members) == 0 {
		return s.links.directory.all()[len(seeds):]
	}
	return slices.DeleteFunc(slices.Clone(s.members), func(address string) bool { return slices.Contains(seeds, address) })
}

// round asks the endpoint in use, then the other endpoints, and then the fallbacks. Each group is
// asked if the one before it has failed or is overdue. It returns the last error of an endpoint.
func (s *scout) round() (err error) {
	ctx, cancel := context.WithTimeout(s.closing, scoutTimeout)
	defer cancel()
	if h := s.links.home.Load(); h != s.home {
		s.home, s.members = h, nil
	}
	d := s.links.directory
	seeds := d.seedsFromCurrent()
	others := s.others()
	groups := [][]string{seeds[:1], seeds[1:], others}
	sightings := make(chan sighting, len(seeds)+len(others))
	var overdue <-chan time.Time
	seedAnswered := false
	for open := 0; open > 0 || len(groups) > 0; {
		if len(groups) > 0 && (open == 0 || overdue == nil) {
			for _, address := range groups[0] {
				s.links.spawn(func() { sightings <- s.ask(ctx, address) })
			}
			if len(groups[0]) > 0 {
				overdue = time.After(s.links.latency.overdue())
			}
			open, groups = open+len(groups[0]), groups[1:]
			continue
		}
		select {
		case <-ctx.Done():
			return err
		case <-overdue:
			overdue = nil
		case seen := <-sightings:
			open--
			hasLeader := seen.status.GetLeader() != ""
			switch isSeed := slices.Contains(seeds, seen.address); {
			case seen.err == nil && !s.home.admits(pinOf(seen.status)):
				s.mover.suspect(s.home, seen.address)
			case isSeed && seen.err != nil:
				err = seen.err
			case isSeed && hasLeader:
				s.learn(seen)
				d.withdrawFallbacks()
				return nil
			case isSeed:
				seedAnswered = true
			case len(s.members) == 0:
				if slices.ContainsFunc(seeds, seen.lists) {
					s.learn(seen)
				}
			case seen.lists(seen.address) && (hasLeader || !seedAnswered):
				d.admitFallback(seen.address)
				if hasLeader {
					s.learn(seen)
				}
			}
		}
	}
	return err
}

// ask asks for a member's brief status, which every role may read. A connection that calls do not
// use is closed afterwards.
func (s *scout) ask(ctx context.Context, address string) sighting {
	l := s.links.inUse(address)
	if l == nil {
		if l = s.links.openUnlisted(address); l == nil {
			return sighting{address: address, err: ErrClosed}
		}
		defer l.cancel()
	}
	answer, err := l.briefStatus(ctx)
	return sighting{address, answer, err}
}

// learn replaces what the scout knows by a member's answer.
func (s *scout) learn(seen sighting) {
	var voters []string
	for _, m := range seen.status.GetMembers() {
		if m.GetRole() == ballastv1.Role_ROLE_VOTER && m.GetClientAddress() != "" {
			voters = append(voters, m.GetClientAddress())
		}
	}
	s.home.learn(pinOf(seen.status))
	s.home.voters.Store(&voters)
	s.members = nil
	if seen.lists(seen.address) || slices.ContainsFunc(s.links.directory.seeds, seen.lists) {
		s.members = voters
	}
}

// lists reports whether the answer has a member with this client address.
func (seen sighting) lists(address string) bool {
	return slices.ContainsFunc(seen.status.GetMembers(), func(m *ballastv1.Member) bool {
		return strings.EqualFold(m.GetClientAddress(), address)
	})
}
