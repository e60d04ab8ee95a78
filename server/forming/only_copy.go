package forming

import (
	"context"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/status"
)

const (
	// joinerEvery is how often a member with the only copy looks for peers that are joining.
	joinerEvery = 250 * time.Millisecond
	// joinerSilence is how long none may answer, before it is ready alone. A peer is silent for a
	// moment when it stops being blank.
	joinerSilence = 3 * time.Second
)

// awaitSecondCopy keeps a restored or recovered member unready while it is the only voter and a
// peer is joining, so that a load balancer sends no money to a single disk. Without such a peer it
// becomes ready alone, and stays so: a later peer must not take it away from its callers.
func (fo *Member) awaitSecondCopy(ctx context.Context) {
	defer fo.awaitsCopy.Store(nil)
	for seen := time.Now(); time.Since(seen) < joinerSilence && onlyVoter(status.ReadRaft(fo.cfg.Raft, fo.id, 0)); {
		joining := slices.DeleteFunc(slices.Clone(fo.cfg.Peers), func(address string) bool { return !fo.joins(ctx, address) })
		if len(joining) > 0 {
			seen = time.Now()
			if before := fo.awaitsCopy.Swap(&joining); len(*before) == 0 {
				fo.cfg.Logger.Warn("this member has the only copy of the data, and is not ready until a second member votes", "joining", joining,
					"advice", status.AdviceForJoiners)
			}
		}
		if wait.For(ctx, joinerEvery) != nil {
			return
		}
	}
}

func onlyVoter(f status.RaftFacts) bool { return f.Voter && f.Voters == 1 }

// joins reports whether the peer at an address is on its way to becoming a voter.
func (fo *Member) joins(ctx context.Context, address string) bool {
	if address == fo.cfg.Self.MemberAddress {
		return false
	}
	peer, err := fo.cfg.Dialer.Describe(ctx, address)
	if err != nil {
		return false
	}
	known, listed := fo.cfg.State.Member(peer.GetId())
	return peer.GetStage() != raftv1.Stage_STAGE_STARTED || peer.GetRecoveryEpoch() == fo.cfg.Epoch && listed && !known.StayNonVoter
}
