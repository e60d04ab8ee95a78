package forming

import (
	"context"
	"time"

	"google.golang.org/grpc"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

const (
	// describeTimeout bounds a question to one peer, including the connection.
	describeTimeout = 2 * time.Second
	// joinTimeout is longer than the 10 s that a leader allows for a change of the membership.
	joinTimeout = 15 * time.Second
)

// Dialer calls the forming service of other members. Every call has its own connection, so that it
// reaches whatever the address resolves to at that moment.
type Dialer struct {
	// ClusterID is the UUID of the caller's cluster.
	ClusterID string
	// Options must include the credentials.
	Options []grpc.DialOption
}

// Describe implements Network.
func (d *Dialer) Describe(ctx context.Context, address string) (answer *raftv1.DescribeResponse, err error) {
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	err = d.call(address, func(peer raftv1.FormingServiceClient) (err error) {
		answer, err = peer.Describe(ctx, &raftv1.DescribeRequest{ClusterId: d.ClusterID})
		return err
	})
	return answer, err
}

// Join implements Network.
func (d *Dialer) Join(ctx context.Context, address string, request *raftv1.JoinRequest) (answer *raftv1.JoinResponse, err error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	err = d.call(address, func(leader raftv1.FormingServiceClient) (err error) {
		answer, err = leader.Join(ctx, request)
		return err
	})
	return answer, err
}

func (d *Dialer) call(address string, do func(raftv1.FormingServiceClient) error) error {
	conn, err := grpc.NewClient("passthrough:///"+address, d.Options...)
	if err != nil {
		return err
	}
	defer conn.Close()
	return do(raftv1.NewFormingServiceClient(conn))
}
