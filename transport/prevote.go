package transport

import (
	"fmt"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/guard"
)

// Raft refuses votes as long as it follows a leader. That can last up to three election timeouts
// after the last contact, because it checks only when a timer fires. A member that noticed earlier
// would ask in vain. So if the leader is silent, a request for a vote is changed into a form that
// raft accepts: a pre-vote comes in the name of that leader, a vote as part of a transfer of
// leadership. In raft v1.7.3 these fields have no other effect.

// unblockVote lets a request for a vote pass a silent leader.
func (t *Transport) unblockVote(r *raft.RequestVoteRequest) {
	r.LeadershipTransfer = r.LeadershipTransfer || t.silent(t.config.Position())
}

// unblockPreVote lets a request for a pre-vote pass a silent or dead leader.
func (t *Transport) unblockPreVote(at Position, r *raft.RequestPreVoteRequest) {
	if t.silent(at) || t.followsDead(at) {
		r.Addr = []byte(at.Leader.Address)
	}
}

// preVoteError makes the raft library recognise a peer without pre-vote. If its service lacks the
// method, UNIMPLEMENTED comes with gRPC's text; if its raft lacks it, with raft's.
func preVoteError(err error) error {
	if guard.On("prevote") && err != nil && status.Code(err) == codes.Unimplemented {
		return fmt.Errorf("%s: %w", unexpectedCommand, err)
	}
	return err
}
