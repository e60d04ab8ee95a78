package grpcserver

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/stopwatch"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// silentMoney answers only when its caller has left.
type silentMoney struct {
	ballastv1.UnimplementedMoneyServiceServer
	reached func()
}

func (s silentMoney) ListLedgers(ctx context.Context, _ *ballastv1.ListLedgersRequest) (*ballastv1.ListLedgersResponse, error) {
	s.reached()
	<-ctx.Done()
	return nil, ctx.Err()
}

// countsTimeout makes one call, and reports whether the server counts it. reached gets the function
// that cancels the call.
func countsTimeout(t *testing.T, timeout time.Duration, reached func(cancel func())) bool {
	t.Helper()
	var counted atomic.Bool
	m := &Starting{Count: func(context.Context, callfailures.Cause) { counted.Store(true) }}
	m.End()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	server := grpc.NewServer(m.Measure(&stopwatch.Meter{})...)
	defer server.Stop()
	ballastv1.RegisterMoneyServiceServer(server, silentMoney{reached: func() { reached(cancel) }})
	on, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = server.Serve(on) }()
	conn, err := grpc.NewClient("passthrough:///"+on.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, _ = ballastv1.NewMoneyServiceClient(conn).ListLedgers(ctx, &ballastv1.ListLedgersRequest{})
	server.GracefulStop() // waits for the handler
	return counted.Load()
}

// A busy machine may make one call slow, or keep it from the handler. So each call has five tries.
func TestATimeoutCountsAndACancellationDoesNot(t *testing.T) {
	for name, c := range map[string]struct {
		timeout time.Duration
		reached func(cancel func())
		counts  bool
	}{
		"a short deadline":     {300 * time.Millisecond, func(func()) {}, true},
		"a cancellation":       {time.Hour, func(cancel func()) { cancel() }, false},
		"a caller's own timer": {time.Hour, func(cancel func()) { time.AfterFunc(stopwatch.Slow, cancel) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			for range 5 {
				if countsTimeout(t, c.timeout, c.reached) == c.counts {
					return
				}
			}
			t.Errorf("the call counts: %v", !c.counts)
		})
	}
}
