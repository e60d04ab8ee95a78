package transport

import (
	"sync/atomic"
	"time"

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

// Link returns what this member has measured as leader: the round trip to a member, or 0 if that is
// not known, and whether appends have recently waited for a narrow link.
func (t *Transport) Link(id raft.ServerID) (roundTrip time.Duration, narrow bool) {
	t.mu.Lock()
	var newest *peer // a member that has moved has several
	for _, p := range t.peers {
		if p.id == id && (newest == nil || p.usedAt.After(newest.usedAt)) {
			newest = p
		}
	}
	t.mu.Unlock()
	if newest == nil {
		return 0, false
	}
	return newest.window.roundTrip(), newest.appends.socket.bursts.wasLimited()
}

// Appoint makes a voter start an election at once. Unlike raft's transfer, it does not wait for
// this member's log.
func (t *Transport) Appoint(voter raft.Server) error {
	return t.TimeoutNow(voter.ID, voter.Address, &raft.TimeoutNowRequest{RPCHeader: t.raftHeader()}, &raft.TimeoutNowResponse{})
}
