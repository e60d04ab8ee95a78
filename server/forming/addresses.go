package forming

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/grpctext"
	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// addressesEvery is how often a member compares its addresses with those that the cluster lists.
const addressesEvery = time.Second

var errNoLeaderFound = errors.New("this member finds no leader: if other members have moved too, " +
	"list all the new member addresses in peers on every member")

// watchAddresses lets members move. A member that has moved asks the leader to record its
// addresses. If so many have moved that none leads, they first find each other at their configured
// peers.
func (fo *Member) watchAddresses(ctx context.Context) {
	redirected := false
	for wait.For(ctx, addressesEvery) == nil {
		if addressIn(fo.servers(), fo.id) == "" || fo.cfg.Census.TakesPart() != nil {
			continue
		}
		leader, _ := fo.cfg.Raft.LeaderWithID()
		moved := fo.moved()
		if leader == "" || redirected {
			found, named := fo.cfg.search(ctx, fo.servers())
			redirected = fo.cfg.Redirect(fo.servers(), found)
			if leader == "" && named != "" {
				leader = named
				moved = moved || fo.cfg.Census.ListedElsewhere(ctx, leader)
			}
		}
		if moved {
			fo.noteObstacle(fo.announce(ctx, leader))
		} else {
			fo.noteObstacle(nil)
		}
	}
}

// moved reports whether this member's log or state has other addresses for it than its
// configuration.
func (fo *Member) moved() bool {
	self := fo.cfg.Self
	listed := addressIn(fo.servers(), fo.id)
	if listed == "" {
		return false
	}
	known, inRoster := fo.cfg.State.Member(self.ID)
	same := known.MemberAddress == self.MemberAddress && known.ClientAddress == self.ClientAddress &&
		known.OperatorAddress == self.OperatorAddress
	// Until it has applied a leader's first entry, the state may be older than an earlier move.
	return listed != self.MemberAddress || inRoster && !same && fo.cfg.State.MarkerTerm() == fo.cfg.Raft.CurrentTerm()
}

// announce asks the leader, which may be this member, to record this member's addresses.
func (fo *Member) announce(ctx context.Context, leader raft.ServerAddress) error {
	if leader == "" {
		return errNoLeaderFound
	}
	_, err := fo.cfg.Dialer.Join(ctx, string(leader), fo.cfg.Request())
	return err
}

// noteObstacle keeps an error for the status, and logs each new one once.
func (fo *Member) noteObstacle(err error) {
	if err == nil {
		fo.obstacle.Store(nil)
		return
	}
	text := grpctext.Of(err)
	if before := fo.obstacle.Swap(&text); before == nil || *before != text {
		fo.cfg.Logger.Warn("the new addresses of this member are not recorded yet: see docs/runbooks/addresses.md", "reason", text)
	}
}

// Conditions reports that the cluster lists old addresses for this member.
func (fo *Member) Conditions() []conditions.Condition {
	why := "it asks the leader to record the new addresses"
	if obstacle := fo.obstacle.Load(); obstacle != nil {
		why = *obstacle
	} else if !fo.moved() {
		return nil
	}
	return []conditions.Condition{conditions.Moved.New("the cluster still lists its old addresses; %s", why)}
}

// Locator finds the other members of a cluster.
type Locator struct {
	Dialer *Dialer
	Self   roster.Member
	// Epoch is this member's recovery epoch.
	Epoch uint64
	// Peers has the configured member addresses.
	Peers []string
}

// Follow tells redirect where the listed members answer, until ctx ends.
func (p Locator) Follow(
	ctx context.Context, listed []raft.Server, redirect func([]raft.Server, map[raft.ServerID]raft.ServerAddress) bool,
) {
	for wait.For(ctx, addressesEvery) == nil {
		found, _ := p.search(ctx, listed)
		redirect(listed, found)
	}
}

// search asks who runs at the listed addresses and the configured peers. It returns where members
// of this history answer, and a leader that one of them follows. A listed address goes first.
func (p Locator) search(
	ctx context.Context, listed []raft.Server,
) (found map[raft.ServerID]raft.ServerAddress, leader raft.ServerAddress) {
	places := slices.Clone(p.Peers)
	for _, s := range listed {
		if !slices.Contains(places, string(s.Address)) {
			places = append(places, string(s.Address))
		}
	}
	places = slices.DeleteFunc(places, func(place string) bool { return place == p.Self.MemberAddress })
	answers := make([]*raftv1.DescribeResponse, len(places))
	var all sync.WaitGroup
	for i, place := range places {
		all.Go(func() {
			if answer, err := p.Dialer.Describe(ctx, place); err == nil {
				answers[i] = answer
			}
		})
	}
	all.Wait()
	found = map[raft.ServerID]raft.ServerAddress{}
	for i, a := range answers {
		if a.GetStage() != raftv1.Stage_STAGE_STARTED || a.GetRecoveryEpoch() != p.Epoch {
			continue
		}
		id := raft.ServerID(a.GetId())
		if found[id] == "" || places[i] == addressIn(listed, id) {
			found[id] = raft.ServerAddress(places[i])
		}
		if a.GetLeaderAddress() != "" {
			leader = raft.ServerAddress(a.GetLeaderAddress())
		}
	}
	return found, leader
}

// addressIn returns a member's address in a list, or "" if it is not listed.
func addressIn(listed []raft.Server, id raft.ServerID) string {
	for _, s := range listed {
		if s.ID == id {
			return string(s.Address)
		}
	}
	return ""
}
