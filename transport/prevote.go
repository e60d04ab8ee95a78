package transport

import (
	"fmt"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/guard"
)

// silent returns the leader that raft still follows although it has gone silent, or "". Raft
// refuses votes as long as it follows a leader. That can last up to three election timeouts after
// the last contact, because it checks only when a timer fires. A member that noticed earlier would
// ask in vain and wait for one to two more timeouts. So a request for a vote is changed into a form
// that raft accepts: a pre-vote comes in the name of that leader, a vote as part of a transfer of
// leadership. In raft v1.7.3 these fields have no other effect.
func (s *service) silent() raft.ServerAddress {
	if !guard.On("silent-leader") {
		return ""
	}
	return s.transport.config.Silent()
}

// preVoteError makes the raft library recognise a peer without pre-vote. If its service lacks the
// method, UNIMPLEMENTED comes with gRPC's text; if its raft lacks it, with raft's.
func preVoteError(err error) error {
	if guard.On("prevote") && err != nil && status.Code(err) == codes.Unimplemented {
		return fmt.Errorf("%s: %w", unexpectedCommand, err)
	}
	return err
}
