package operator

import (
	"net"
	"strings"
	"uuid"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

func (o *Service) memberProto(s raft.Server) *ballastv1.Member {
	m := cluster.KnownMember(o.cfg.Store, s)
	role := ballastv1.Role_ROLE_NON_VOTER
	if s.Suffrage == raft.Voter {
		role = ballastv1.Role_ROLE_VOTER
	}
	boots := uint64(0)
	if o.cfg.Boots != nil {
		boots = o.cfg.Boots(s.ID)
	}
	replaces := ""
	if m.Replaces != uuid.Nil() {
		replaces = uuid.UUID(m.Replaces).String()
	}
	return &ballastv1.Member{
		Id: m.ID, Name: cluster.Name(s.ID), Role: role, MemberAddress: m.MemberAddress, ClientAddress: m.ClientAddress,
		OperatorAddress: m.OperatorAddress, StayNonVoter: m.StayNonVoter, Boots: boots, NewestClusterVersion: m.NewestVersion,
		Replaces: replaces,
	}
}

// checkMember checks the fields of a new member and returns the incarnation that it replaces.
func checkMember(r *ballastv1.AddMemberRequest) (replaced uuid.UUID, _ *outcome.Failure) {
	name, incarnation, _ := strings.Cut(r.GetId(), "/")
	if parsed, err := uuid.Parse(incarnation); name == "" || err != nil || parsed.String() != incarnation ||
		len(r.GetId()) > roster.MaxID {
		return replaced, outcome.Invalid("id: want NAME/INCARNATION as in the member's own status, found %q", outcome.Clip(r.GetId()))
	}
	for _, a := range []struct{ field, address string }{
		{"member_address", r.GetMemberAddress()},
		{"client_address", r.GetClientAddress()},
		{"operator_address", r.GetOperatorAddress()},
	} {
		if host, port, err := net.SplitHostPort(a.address); err != nil || host == "" || port == "" ||
			len(a.address) > roster.MaxAddress {
			return replaced, outcome.Invalid("%s: want host:port of at most %d bytes, found %q", a.field, roster.MaxAddress, outcome.Clip(a.address))
		}
	}
	if r.GetReplaces() == "" {
		return replaced, nil
	}
	replaced, err := uuid.Parse(r.GetReplaces())
	if err != nil {
		return replaced, outcome.Invalid("replaces: want the incarnation of a member (a UUID), found %q", outcome.Clip(r.GetReplaces()))
	}
	return replaced, nil
}
