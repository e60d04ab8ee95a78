package client_test

import (
	"context"
	"errors"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/test/bufconn"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// caller is a credential that needs no TLS.
type caller string

func (c caller) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"caller": string(c)}, nil
}
func (caller) RequireTransportSecurity() bool { return false }

// mirror tells each caller who it is.
type mirror struct {
	ballastv1.UnimplementedMoneyServiceServer
	waiting chan struct{}
}

func callerOf(ctx context.Context) string { return metadata.ValueFromIncomingContext(ctx, "caller")[0] }

func (mirror) SubmitStream(stream ballastv1.MoneyService_SubmitStreamServer) error {
	for {
		request, err := stream.Recv()
		if err != nil {
			return nil
		}
		results := []*ballastv1.Result{{Code: ballastv1.ResultCode_RESULT_CODE_APPLIED, Account: callerOf(stream.Context())}}
		outcome := &ballastv1.SubmitStreamResponse_Response{Response: &ballastv1.SubmitResponse{Results: results}}
		if err := stream.Send(&ballastv1.SubmitStreamResponse{Tag: request.GetTag(), Outcome: outcome}); err != nil {
			return err
		}
	}
}

func (mirror) GetHold(ctx context.Context, _ *ballastv1.GetHoldRequest) (*ballastv1.GetHoldResponse, error) {
	return &ballastv1.GetHoldResponse{Hold: &ballastv1.HoldRecord{Account: callerOf(ctx)}}, nil
}

func (m mirror) ListLedgers(ctx context.Context, _ *ballastv1.ListLedgersRequest) (*ballastv1.ListLedgersResponse, error) {
	m.waiting <- struct{}{}
	<-ctx.Done()
	return nil, ctx.Err()
}

type countingListener struct {
	net.Listener
	accepted atomic.Int32
}

func (l *countingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil {
		l.accepted.Add(1)
	}
	return conn, err
}

// The test runs in virtual time, because the client replaces a connection that seems to hang, as
// any may on a busy machine.
func TestManyCallersShareFewConnections(t *testing.T) {
	inVirtualTime(t, testManyCallersShareFewConnections)
}

func testManyCallersShareFewConnections(t *testing.T, _ *virtualCluster) {
	inner := bufconn.Listen(64 << 10)
	listener := &countingListener{Listener: inner}
	// As a member does, the server accepts the pings of a quiet connection.
	pings := keepalive.EnforcementPolicy{MinTime: time.Second, PermitWithoutStream: true}
	server := grpc.NewServer(grpc.MaxConcurrentStreams(1024), grpc.KeepaliveEnforcementPolicy(pings))
	m := mirror{waiting: make(chan struct{})}
	ballastv1.RegisterMoneyServiceServer(server, m)
	var running sync.WaitGroup
	running.Go(func() { _ = server.Serve(listener) })
	defer running.Wait()
	defer server.Stop()

	dial := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return inner.DialContext(ctx) })
	base, err := client.New([]string{"member:1"}, client.WithDialOptions(dial))
	if err != nil {
		t.Fatal(err)
	}
	defer base.Close()
	all := make([]*client.Client, 1100) // more streams than one connection carries
	use := func(i int) {
		name := strconv.Itoa(i)
		result, err := all[i].Credit(t.Context(), "alice", 1)
		hold, readErr := all[i].GetHold(t.Context(), "h")
		if result.GetAccount() != name || hold.GetAccount() != name {
			t.Fatalf("caller %d is taken for %q and %q: %v, %v", i, result.GetAccount(), hold.GetAccount(), err, readErr)
		}
	}
	for i := range all {
		all[i] = base.As(caller(strconv.Itoa(i)))
		defer all[i].Close()
		use(i) // its stream stays open
	}
	if n := listener.accepted.Load(); n != 64 {
		t.Errorf("%d connections, want 64", n)
	}

	// Closing one caller ends its calls, and no other's.
	ended := make(chan error)
	go func() {
		_, err := all[0].Ledgers(t.Context())
		ended <- err
	}()
	<-m.waiting
	all[0].Close()
	if err := <-ended; !errors.Is(err, client.ErrClosed) {
		t.Errorf("a call of a closed client ended with %v", err)
	}
	for i := 1; i < 200; i++ {
		use(i)
	}
}
