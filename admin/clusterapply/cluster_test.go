package clusterapply

import (
	"context"
	"fmt"
	"net"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// leader is a member that records the changes that it is asked for.
type leader struct {
	ballastv1.UnimplementedOperatorServiceServer
	ballastv1.UnimplementedSinkServiceServer
	status *ballastv1.StatusResponse

	mu      sync.Mutex
	sinks   []*ballastv1.Sink
	changes []string
}

func (l *leader) Status(context.Context, *ballastv1.StatusRequest) (*ballastv1.StatusResponse, error) {
	return l.status, nil
}

func (l *leader) RemoveMember(_ context.Context, r *ballastv1.RemoveMemberRequest) (*ballastv1.RemoveMemberResponse, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.changes = append(l.changes, "remove "+r.GetName())
	return nil, status.Error(codes.PermissionDenied, "the test ends here")
}

func (l *leader) ListSinks(context.Context, *ballastv1.ListSinksRequest) (*ballastv1.ListSinksResponse, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return proto.CloneOf(&ballastv1.ListSinksResponse{Sinks: l.sinks}), nil
}

// SaveSink lets the sink's own process move on once, just before.
func (l *leader) SaveSink(_ context.Context, r *ballastv1.SaveSinkRequest) (*ballastv1.SaveSinkResponse, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := r.GetSink()
	if l.sinks[0].Position == 1 {
		l.sinks[0].Position++
		return &ballastv1.SaveSinkResponse{}, nil
	}
	l.changes = append(l.changes, fmt.Sprintln(s.GetName(), s.GetOwner(), s.GetPosition(), s.GetHolder()))
	return &ballastv1.SaveSinkResponse{Saved: true}, nil
}

func (l *leader) serve(t *testing.T) (c remote, address string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	server := grpc.NewServer()
	ballastv1.RegisterOperatorServiceServer(server, l)
	ballastv1.RegisterSinkServiceServer(server, l)
	go server.Serve(listener) //nolint:errcheck // it ends with Stop
	t.Cleanup(server.Stop)
	c = remote{say: func(string) {}, waiting: func(string) {}}
	c.client, err = client.New([]string{listener.Addr().String()})
	must(t, err)
	c.Operator = c.client.Operator()
	t.Cleanup(func() { must(t, c.Close()) })
	return c, listener.Addr().String()
}

func (l *leader) wantChanges(t *testing.T, want string) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if got := fmt.Sprint(l.changes); got != want {
		t.Errorf("the changes are %q, want %q", got, want)
	}
}

func TestTheRemoteClusterHandsOverOnlyTheSectionsSinks(t *testing.T) {
	l := &leader{sinks: []*ballastv1.Sink{
		{Name: "webhook", Owner: "webhook", Position: 1, Holder: "a"}, {Name: "mail", Owner: "token:mail"}, {Name: "kafka/own", Owner: "webhook"},
	}}
	c, _ := l.serve(t)
	must(t, c.HandOver(t.Context(), clusterplan.Succession{Kind: "webhook", To: "webhook-2"}))
	l.wantChanges(t, "[webhook webhook-2 2 a\n]")
}

func TestTheRemoteClusterForgetsAnEarlierStart(t *testing.T) {
	for role, want := range map[ballastv1.Role]string{ballastv1.Role_ROLE_NON_VOTER: "[remove n-4]", ballastv1.Role_ROLE_VOTER: "[]"} {
		l := &leader{status: &ballastv1.StatusResponse{
			Id: "n-4/later", Name: "n-4", Members: []*ballastv1.Member{{Id: "n-4/earlier", Name: "n-4", Role: role}},
		}}
		c, address := l.serve(t)
		if c.Join(t.Context(), address, "n-2") == nil {
			t.Error("the member has joined")
		}
		l.wantChanges(t, want)
	}
}
