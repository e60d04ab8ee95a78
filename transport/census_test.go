package transport

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// With TLS, connecting to a member that is 300 ms away takes most of a second.
func TestConnectingDoesNotUseUpTheTimeOfACensus(t *testing.T) {
	const callTime = time.Second
	near, far := listen(t, "127.0.0.1:0"), listen(t, "127.0.0.1:0")
	asking, answering := testConfig(t, "a", near.Addr()), testConfig(t, "b", far.Addr())
	asking.Timeouts.Connect, asking.Timeouts.Confirm = patience, callTime
	asking.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		if err := wait.For(ctx, callTime); err != nil {
			return nil, err
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	answering.Census = func(context.Context, *raftv1.CensusRequest) *raftv1.CensusResponse { return &raftv1.CensusResponse{} }
	a, b, cluster := start(t, near, asking), start(t, far, answering), testCluster()
	if _, err := a.Census(t.Context(), b.address, &raftv1.CensusRequest{ClusterId: cluster[:], Id: []byte(a.id)}); err != nil {
		t.Error(err)
	}
}

// A restore and a recovery ask again only after a timeout. Otherwise they would take a paused
// member for a stopped one.
func TestACensusTellsASilentMemberFromAStoppedOne(t *testing.T) {
	near, paused, stopped := listen(t, "127.0.0.1:0"), listen(t, "127.0.0.1:0"), listen(t, "127.0.0.1:0")
	defer paused.Close()
	asking := testConfig(t, "a", near.Addr())
	asking.Timeouts.Connect, asking.Timeouts.Confirm = time.Second, time.Second
	a := start(t, near, asking)
	stopped.Close()
	for address, want := range map[net.Addr]codes.Code{paused.Addr(): codes.DeadlineExceeded, stopped.Addr(): codes.Unavailable} {
		if _, err := a.Census(t.Context(), raft.ServerAddress(address.String()), &raftv1.CensusRequest{}); status.Code(err) != want {
			t.Errorf("the error is %v, want %s", err, want)
		}
	}
}
