package grpcserver

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestHealthFollowsTheLeaderAndTheGate(t *testing.T) {
	r, gate := fakes.NewRaft(), &gate.Gate{}
	h := NewHealth(gate, time.Millisecond)
	ctx, cancel := context.WithCancel(fakes.Context(t))
	var loop sync.WaitGroup
	defer loop.Wait()
	defer cancel()
	serving := func(service string) bool {
		answer, err := h.server.Check(ctx, &grpc_health_v1.HealthCheckRequest{Service: service})
		return err == nil && answer.GetStatus() == grpc_health_v1.HealthCheckResponse_SERVING
	}
	const money, operator = "ballast.v1.MoneyService", "ballast.v1.OperatorService"
	if serving("") || serving(money) || !serving(operator) {
		t.Error("before Run only the operator service may serve")
	}
	loop.Go(func() { h.Run(ctx, r) })
	r.With(func(r *fakes.Raft) { r.Leader = raft.Server{ID: "b"} })
	fakes.Eventually(t, "a leader makes it serve", func() bool { return serving("") && serving(money) })
	r.With(func(r *fakes.Raft) { r.Leader = raft.Server{} })
	fakes.Eventually(t, "without a leader it does not", func() bool { return !serving("") && !serving(money) && serving(operator) })
	r.With(func(r *fakes.Raft) { r.Leader = raft.Server{ID: "b"} })
	fakes.Eventually(t, "a leader makes it serve again", func() bool { return serving(money) })
	gate.Close()
	fakes.Eventually(t, "the gate ends it", func() bool { return !serving("") && !serving(money) && serving(operator) })
	cancel()
	fakes.Eventually(t, "all ends with Run", func() bool { return !serving(operator) })
}

func TestPanicFailsItsCallWithAnUnknownOutcome(t *testing.T) {
	recorder := panics.NewRecorder(hclog.NewNullLogger(), func(err error) { t.Errorf("the member ends: %v", err) })
	w := &watch{cfg: Config{Logger: hclog.NewNullLogger(), Panics: recorder}}
	_, err := w.unary(t.Context(), nil, &grpc.UnaryServerInfo{FullMethod: "/x"}, func(context.Context, any) (any, error) {
		panic("broken pledge")
	})
	if f := fakes.FailureOf(t, err, codes.Internal); f.GetOutcome() != fakes.Unknown {
		t.Errorf("outcome is %v", f.GetOutcome())
	}
	err = w.stream(nil, nil, &grpc.StreamServerInfo{FullMethod: "/y"}, func(any, grpc.ServerStream) error { panic("broken pledge") })
	fakes.FailureOf(t, err, codes.Internal)
	if got := recorder.Summary(); got.Count != 2 || !strings.Contains(got.Work, "y") {
		t.Errorf("recorded %+v", got)
	}
}
