package transport

import (
	"cmp"
	"maps"
	"slices"

	"github.com/hashicorp/raft"
)

// Redirect sends the messages for listed members to the addresses at which they were found. This
// lets members that have moved elect the leader that can correct the list. A member that was not
// found keeps its redirection while its listed address stays the same. Redirect reports whether any
// is in force.
//
// A wrong address does no harm, because each message names the member that may take it.
func (t *Transport) Redirect(listed []raft.Server, found map[raft.ServerID]raft.ServerAddress) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range listed {
		if address, ok := found[s.ID]; ok {
			t.moved[peerKey{s.ID, s.Address}] = address
		}
	}
	maps.DeleteFunc(t.moved, func(from peerKey, to raft.ServerAddress) bool {
		return from.address == to || !slices.ContainsFunc(listed, func(s raft.Server) bool { return from == peerKey{s.ID, s.Address} })
	})
	return len(t.moved) > 0
}

// isCurrent reports whether the peer is a member, and its messages still go to this address.
func (p *peer) isCurrent() bool {
	t := p.transport
	listed := t.config.Servers()
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(listed, func(s raft.Server) bool {
		return s.ID == p.id && cmp.Or(t.moved[peerKey{s.ID, s.Address}], s.Address) == p.address
	})
}
