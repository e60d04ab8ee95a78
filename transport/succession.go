package transport

import (
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// succession carries to the next leader whether an operator has chosen it.
type succession struct {
	byOperator atomic.Bool   // of the transfer that this member makes
	chosenTerm atomic.Uint64 // of the last election that an operator has asked this member for
}

// ByOperator says whether this member's next transfers of leadership are an operator's.
func (t *Transport) ByOperator(is bool) { t.succession.byOperator.Store(is) }

// Chosen reports whether an operator has asked this member to lead in a term.
func (t *Transport) Chosen(term uint64) bool { return t.succession.chosenTerm.Load() == term }

// Appoint makes a voter start an election at once. Unlike raft's transfer, it does not wait for
// this member's log.
func (t *Transport) Appoint(voter raft.Server) error {
	return t.TimeoutNow(voter.ID, voter.Address, &raft.TimeoutNowRequest{RPCHeader: t.raftHeader()}, &raft.TimeoutNowResponse{})
}
