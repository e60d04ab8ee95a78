package health

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/stopwatch"
	"github.com/ballastdb/ballast/internal/wait"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// peer checks one other voter at its client address.
type peer struct {
	id      raft.ServerID
	address string
	stop    context.CancelFunc
	calls   stopwatch.Watch

	mu   sync.Mutex
	last sample
	// httpAddress is that of the last report.
	httpAddress string
}

func (p *peer) sample() sample {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.last
	s.roundTrip = p.calls.Read().Longest()
	return s
}

// run checks once in each period. After a failure it connects again, because TCP would take ever
// longer to notice that a network is back.
func (p *peer) run(ctx context.Context, period time.Duration, options []grpc.DialOption) {
	for ctx.Err() == nil {
		// Without a fixed window, gRPC would follow each answer with a ping to estimate one.
		conn, err := grpc.NewClient("passthrough:///"+p.address, append(slices.Clip(options), grpc.WithStaticStreamWindowSize(1<<16))...)
		if err != nil {
			return // the address is not valid, so the member is not judged
		}
		for {
			s := p.check(ctx, conn, patience*period)
			if wait.For(ctx, period) != nil || s.failed {
				break
			}
		}
		_ = conn.Close() // it fails only if it is closed already
	}
}

func (p *peer) check(ctx context.Context, conn *grpc.ClientConn, limit time.Duration) sample {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	p.calls.Start()
	report, err := raftv1.NewFitnessServiceClient(conn).CheckFitness(ctx, &raftv1.CheckFitnessRequest{})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls.Stop()
	p.last = sample{failed: status.Code(err) == codes.Unavailable || status.Code(err) == codes.DeadlineExceeded}
	if report.GetId() == string(p.id) {
		p.last.report, p.httpAddress = report, report.GetHttpAddress()
	}
	return p.last
}
