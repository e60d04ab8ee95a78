package grpcserver

import (
	"context"
	"slices"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/internal/callfailures"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
	"github.com/ballastdb/ballast/server/status"
)

// Starting answers for a member's services until raft runs. It answers requests for the member's
// status and refuses all other calls with what the member is doing. The servers and their
// connections stay the same afterwards.
type Starting struct {
	// Identity identifies the member.
	Identity status.Identity
	// Facts returns what is known while the member starts.
	Facts func() status.Facts
	// Count counts a call that has failed on its way in. May be nil.
	Count func(context.Context, callfailures.Cause)

	over atomic.Bool
}

// End lets the services answer from now on. All of them must exist by then.
func (m *Starting) End() { m.over.Store(true) }

// Ended reports whether End was called.
func (m *Starting) Ended() bool { return m.over.Load() }

// Register serves a service on s before it exists. After End, each call gets its
// implementation from service().
func (m *Starting) Register(s grpc.ServiceRegistrar, of grpc.ServiceDesc, service func() any) {
	of.Methods, of.Streams = slices.Clone(of.Methods), slices.Clone(of.Streams)
	for i := range of.Methods {
		handle := of.Methods[i].Handler
		of.Methods[i].Handler = func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
			if m.Ended() {
				return handle(service(), ctx, func(request any) error { return m.countUnreadable(ctx, decode(request)) }, intercept)
			}
			return handle(nil, ctx, decode, func(ctx context.Context, request any, info *grpc.UnaryServerInfo, _ grpc.UnaryHandler) (any, error) {
				return intercept(ctx, request, info, m.answer)
			})
		}
	}
	for i := range of.Streams {
		handle := of.Streams[i].Handler
		of.Streams[i].Handler = func(_ any, stream grpc.ServerStream) error {
			if m.Ended() {
				return handle(service(), countingStream{stream, m})
			}
			return m.refusal()
		}
	}
	s.RegisterService(&of, nil)
}

func (m *Starting) answer(_ context.Context, request any) (any, error) {
	if r, ok := request.(*ballastv1.StatusRequest); !ok || !r.GetWhileStarting() {
		return nil, m.refusal()
	}
	s, f := m.Identity.Status(), m.Facts()
	s.Activity = status.Sentence(&f)
	status.Show(s, &f)
	return s, nil
}

func (m *Starting) refusal() error {
	f := m.Facts()
	refused := outcome.NotDone(codes.Unavailable, "this member is not ready yet, ask another one: it "+status.Sentence(&f))
	refused.RetryAfter = outcome.RetrySoon
	return refused
}
