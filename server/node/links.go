package node

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/cluster"
)

const (
	// memberCallTime limits the wait for one member, which may hang.
	memberCallTime = 3 * time.Second
	// maxSessionCalls keeps strangers' browsers from using up the connections of a member port.
	maxSessionCalls = 8
)

// linkService gives this member's sign-in links to the member at which a browser opens them.
type linkService struct {
	raftv1.UnimplementedLinkServiceServer
	doors *doors
}

// TakeLink implements raftv1.LinkServiceServer.
func (s linkService) TakeLink(_ context.Context, r *raftv1.TakeLinkRequest) (*raftv1.TakeLinkResponse, error) {
	return &raftv1.TakeLinkResponse{Token: s.doors.links.Take(r.GetCode(), s.doors.timeOfDay())}, nil
}

// takeLink uses up another member's link. The token is empty if there is no such member or link.
func (ds *doors) takeLink(ctx context.Context, member, code string) (token string, _ error) {
	if !ds.starting.Ended() {
		return "", access.ErrStarting
	}
	configuration, _, err := cluster.Latest(ds.raft)
	maker, found := cluster.Find(configuration, member)
	if !found {
		return "", err
	}
	err = ds.callMember(ctx, maker.Address, func(ctx context.Context, conn *grpc.ClientConn) error {
		answer, err := raftv1.NewLinkServiceClient(conn).TakeLink(ctx, &raftv1.TakeLinkRequest{Code: code})
		token = answer.GetToken()
		return err
	})
	return token, err
}

// callMember makes one call at a member address, within memberCallTime.
func (co *consensus) callMember(ctx context.Context, at raft.ServerAddress, do func(context.Context, *grpc.ClientConn) error) error {
	ctx, cancel := context.WithTimeout(ctx, memberCallTime)
	defer cancel()
	select {
	case co.sessionCalls <- struct{}{}:
		defer func() { <-co.sessionCalls }()
	case <-ctx.Done():
		return ctx.Err()
	}
	conn, err := grpc.NewClient("passthrough:///"+string(at), co.dialer().Options...)
	if err != nil {
		return err
	}
	defer conn.Close()
	return do(ctx, conn)
}
