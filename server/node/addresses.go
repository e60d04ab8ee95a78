package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/grpctext"
	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// addressesEvery is how often a member compares its addresses with those that the cluster lists.
const addressesEvery = time.Second

var errNoLeaderFound = errors.New("it finds no leader: if other members have moved too, give each one all new member addresses in peers")

// addresses lets members move. A member that has moved asks the leader to record its addresses. If
// so many have moved that none leads, they first find each other at their configured peers.
type addresses struct {
	*consensus
	census *censusTaker

	// obstacle is why this member's addresses are not recorded yet, or nil.
	obstacle atomic.Pointer[string]
}

func (ad *addresses) start() error {
	ad.spawn("end the watch over addresses", ad.run)
	return nil
}

func (ad *addresses) run(ctx context.Context) {
	redirected := false
	for wait.For(ctx, addressesEvery) == nil {
		if addressIn(ad.servers(), ad.id) == "" || ad.census.takesPart() != nil {
			continue
		}
		leader, _ := ad.raft.LeaderWithID()
		moved := ad.moved()
		if leader == "" || redirected {
			found, named := ad.search(ctx, ad.servers())
			redirected = ad.transport.Redirect(ad.servers(), found)
			if leader == "" && named != "" {
				leader = named
				moved = moved || ad.census.listedElsewhere(ctx, leader)
			}
		}
		if moved {
			ad.noteObstacle(ad.announce(ctx, leader))
		} else {
			ad.noteObstacle(nil)
		}
	}
}

// moved reports whether this member's log or state has other addresses for it than its
// configuration.
func (ad *addresses) moved() bool {
	self := ad.self()
	listed := addressIn(ad.servers(), ad.id)
	if listed == "" {
		return false
	}
	known, inRoster := ad.machine.Member(self.ID)
	same := known.MemberAddress == self.MemberAddress && known.ClientAddress == self.ClientAddress &&
		known.OperatorAddress == self.OperatorAddress
	// Until it has applied a leader's first entry, the state may be older than an earlier move.
	return listed != self.MemberAddress || inRoster && !same && ad.machine.MarkerTerm() == ad.raft.CurrentTerm()
}

// announce asks the leader, which may be this member, to record this member's addresses.
func (ad *addresses) announce(ctx context.Context, leader raft.ServerAddress) error {
	if leader == "" {
		return errNoLeaderFound
	}
	_, err := ad.dialer().Join(ctx, string(leader), ad.joinRequest())
	return err
}

// noteObstacle keeps an error for the status, and logs each new one once.
func (ad *addresses) noteObstacle(err error) {
	if err == nil {
		ad.obstacle.Store(nil)
		return
	}
	text := grpctext.Of(err)
	if before := ad.obstacle.Swap(&text); before == nil || *before != text {
		ad.Logger.Warn("the new addresses of this member are not recorded yet: see docs/runbooks/addresses.md", "reason", text)
	}
}

// note returns a clause for the status while the cluster lists old addresses, otherwise "".
func (ad *addresses) note() string {
	why := "it asks the leader to record the new ones"
	if obstacle := ad.obstacle.Load(); obstacle != nil {
		why = *obstacle
	} else if !ad.moved() {
		return ""
	}
	return fmt.Sprintf("the cluster still lists its old addresses; %s (docs/runbooks/addresses.md)", why)
}

// search asks who runs at the listed addresses and the configured peers. It returns where members
// of this history answer, and a leader that one of them follows. A listed address goes first.
func (p *process) search(
	ctx context.Context, listed []raft.Server,
) (found map[raft.ServerID]raft.ServerAddress, leader raft.ServerAddress) {
	places := slices.Clone(p.Config.Peers)
	for _, s := range listed {
		if !slices.Contains(places, string(s.Address)) {
			places = append(places, string(s.Address))
		}
	}
	places = slices.DeleteFunc(places, func(place string) bool { return place == p.Config.MemberAddress })
	answers := make([]*raftv1.DescribeResponse, len(places))
	var all sync.WaitGroup
	for i, place := range places {
		all.Go(func() {
			if answer, err := p.dialer().Describe(ctx, place); err == nil {
				answers[i] = answer
			}
		})
	}
	all.Wait()
	found = map[raft.ServerID]raft.ServerAddress{}
	for i, a := range answers {
		if a.GetStage() != raftv1.Stage_STAGE_STARTED || a.GetRecoveryEpoch() != p.identity.Epoch {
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
