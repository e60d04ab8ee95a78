package grpcserver_test

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// crowd counts the callers being served, and holds them until leave is closed.
type crowd struct {
	ballastv1.UnimplementedMoneyServiceServer
	leave chan struct{}

	mu          sync.Mutex
	there, most int
}

func (c *crowd) enter(by int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.there += by
	c.most = max(c.most, c.there)
	return c.there
}

func (c *crowd) GetAccounts(ctx context.Context, _ *ballastv1.GetAccountsRequest) (*ballastv1.GetAccountsResponse, error) {
	c.enter(1)
	defer c.enter(-1)
	select {
	case <-c.leave:
		return &ballastv1.GetAccountsResponse{}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// TestCallsOfAConnectionAreBounded: calls above the limit in docs/reference/access.md wait for
// the others.
func TestCallsOfAConnectionAreBounded(t *testing.T) {
	const most, beyond = 1024, 76
	c := &crowd{leave: make(chan struct{})}
	money := ballastv1.NewMoneyServiceClient(servertest.Serve(t, hclog.NewNullLogger(), func(s *grpc.Server) {
		ballastv1.RegisterMoneyServiceServer(s, c)
	}))
	ctx := fakes.Context(t)
	// The first call waits for the connection, which also brings its limits.
	var calls sync.WaitGroup
	call := func() {
		if _, err := money.GetAccounts(ctx, &ballastv1.GetAccountsRequest{}, grpc.WaitForReady(true)); err != nil {
			t.Error(err)
		}
	}
	calls.Go(call)
	fakes.Eventually(t, "the first call is there", func() bool { return c.enter(0) == 1 })
	for range most + beyond - 1 {
		calls.Go(call)
	}
	fakes.Eventually(t, "as many as may are there", func() bool { return c.enter(0) >= most })
	close(c.leave)
	calls.Wait()
	if c.most != most {
		t.Errorf("%d calls at the same time, want %d", c.most, most)
	}
}

// TestMessagesAreBounded: a message that is too large is refused before it is read into memory.
func TestMessagesAreBounded(t *testing.T) {
	m := servertest.New(t, nil)
	_, err := m.Money.GetAccounts(fakes.Context(t), &ballastv1.GetAccountsRequest{Ids: []string{strings.Repeat("a", 2<<20)}})
	if s := status.Convert(err); s.Code() != codes.ResourceExhausted || !strings.Contains(s.Message(), "larger than max") {
		t.Errorf("got %v", err)
	}
}

// TestCompressedCalls: callers in other languages often compress with gzip.
func TestCompressedCalls(t *testing.T) {
	m := servertest.New(t, nil)
	m.Open(t, "alice")
	answer, err := m.Money.GetAccounts(fakes.Context(t), &ballastv1.GetAccountsRequest{Ids: []string{"alice"}}, grpc.UseCompressor("gzip"))
	if err != nil || len(answer.GetAccounts()) != 1 {
		t.Errorf("got %v, %v", answer, err)
	}
}
