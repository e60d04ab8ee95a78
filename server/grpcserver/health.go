package grpcserver

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/reflection"

	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/gate"
)

// Health is the standard health service. The server as a whole ("") and the money service are
// SERVING while this member knows a leader and is not shutting down. The operator service is always
// SERVING. Without a leader, a member still answers stale reads.
type Health struct {
	server *health.Server
	gate   *gate.Gate
	tick   time.Duration
}

// NewHealth returns a Health that reports NOT_SERVING until Run. It checks every tick; 0: 100 ms.
func NewHealth(gate *gate.Gate, tick time.Duration) *Health {
	tick = cmp.Or(tick, 100*time.Millisecond)
	h := &Health{server: health.NewServer(), gate: gate, tick: tick}
	h.server.SetServingStatus(ballastv1.OperatorService_ServiceDesc.ServiceName, grpc_health_v1.HealthCheckResponse_SERVING)
	h.set(grpc_health_v1.HealthCheckResponse_NOT_SERVING)
	return h
}

// Run keeps the health status up to date until ctx ends. Then everything is NOT_SERVING for good.
func (h *Health) Run(ctx context.Context, r cluster.Raft) {
	defer h.server.Shutdown()
	h.update(r)
	for wait.For(ctx, wait.UntilTick(h.tick)) == nil {
		h.update(r)
	}
}

func (h *Health) update(r cluster.Raft) {
	status := grpc_health_v1.HealthCheckResponse_NOT_SERVING
	if _, leader := r.LeaderWithID(); leader != "" && !h.gate.Closed() {
		status = grpc_health_v1.HealthCheckResponse_SERVING
	}
	h.set(status)
}

func (h *Health) set(status grpc_health_v1.HealthCheckResponse_ServingStatus) {
	h.server.SetServingStatus("", status)
	h.server.SetServingStatus(ballastv1.MoneyService_ServiceDesc.ServiceName, status)
}

// Register serves the health service on s, and reflection of all services on it.
func (h *Health) Register(s *grpc.Server) {
	grpc_health_v1.RegisterHealthServer(s, h.server)
	reflection.Register(s)
}
