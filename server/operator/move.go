package operator

import (
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// move records the new addresses of a listed member. It keeps its role.
func (o *Service) move(c change, listed raft.Server, member roster.Member, audit AuditAdmission) (err error) {
	to := raft.ServerAddress(member.MemberAddress)
	if i := slices.IndexFunc(c.configuration.Servers, func(s raft.Server) bool { return s.Address == to }); i >= 0 {
		to = respell(member.MemberAddress)
		if to == listed.Address {
			return outcome.Precondition("%s is still listed at %s: start that member at its new address, or remove it",
				cluster.Name(c.configuration.Servers[i].ID), member.MemberAddress)
		}
	}
	ended := audit("")
	defer func() { ended(err) }()
	// For a listed member, AddNonvoter changes only the address.
	if _, failure := o.commit(c, o.cfg.Raft.AddNonvoter(listed.ID, to, c.index, c.timeout())); failure != nil {
		return failure
	}
	o.cfg.Logger.Info("a member has a new address", "member", listed.ID, "was", listed.Address, "is", to)
	return o.announce(c, member)
}

// respell returns the same address with a zero before its port. Raft changes one member at a time
// and lists no address twice, so members could otherwise never swap addresses. The first of them
// asks again when the other has moved.
func respell(address string) raft.ServerAddress {
	port := strings.LastIndexByte(address, ':') + 1
	return raft.ServerAddress(address[:port] + "0" + address[port:])
}
