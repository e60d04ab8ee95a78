package cluster

import (
	"context"

	"github.com/ballastdb/ballast/fsm/roster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Holes asks a member which entries it lacks. ctx must have a deadline.
func (p *StatusPeers) Holes(ctx context.Context, member roster.Member) (*ballastv1.ListHistoryHolesResponse, error) {
	conn, err := p.conn(member.OperatorAddress)
	if err != nil {
		return nil, err
	}
	return ballastv1.NewHistoryServiceClient(conn).ListHistoryHoles(ctx, &ballastv1.ListHistoryHolesRequest{})
}
