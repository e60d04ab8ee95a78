package node

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/testing/testaddr"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/offline"
)

// blankPeer says that it is blank, and never joins.
type blankPeer struct {
	raftv1.UnimplementedFormingServiceServer
	asked atomic.Int32
}

func (p *blankPeer) Describe(context.Context, *raftv1.DescribeRequest) (*raftv1.DescribeResponse, error) {
	p.asked.Add(1)
	return &raftv1.DescribeResponse{Stage: raftv1.Stage_STAGE_BLANK}, nil
}

func TestTheOnlyCopyIsNotReadyWhileAPeerJoins(t *testing.T) {
	c := survivor(t, loopback(71), 1)
	r := plan(t, c, nil)
	_, err := r.Do(t.Context(), r.Phrase(offline.Recover))
	must(t, err)
	c.Peers = []string{c.MemberAddress, testaddr.Of(loopback(72), 7411)}

	listener, err := net.Listen("tcp", c.Peers[1])
	must(t, err)
	peer, server := &blankPeer{}, grpc.NewServer()
	raftv1.RegisterFormingServiceServer(server, peer)
	stopPeer := serve(server, listener, make(chan error, 1))
	defer server.Stop()

	member := start(t, c)
	defer member.end(t)
	member.waitServing(t)
	eventually(t, "the peer is asked again", func() bool { return peer.asked.Load() > 1 })
	code, text := visit(t, c.OperatorAddress, "/readyz")
	for _, want := range []string{"it has the only copy", c.Peers[1], "systemctl stop ballastd"} {
		if code == http.StatusOK || !strings.Contains(text, want) {
			t.Errorf("beside a blank peer: %d %s, want %q", code, text, want)
		}
	}
	stopPeer(server.Stop)
	waitPage(t, c.OperatorAddress, "/readyz", http.StatusOK)
}
