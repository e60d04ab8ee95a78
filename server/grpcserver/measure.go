package grpcserver

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/stopwatch"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// Measure returns the options with which a server measures the calls that should be answered at
// once. A search or a report takes as long as its caller's question demands, so it is left out.
// The requests on a stream are measured where they are served. A call that has timed out is
// counted, however short its deadline was.
func (m *Starting) Measure(calls *stopwatch.Meter) []grpc.ServerOption {
	prompt := map[string]bool{}
	for _, service := range []grpc.ServiceDesc{
		ballastv1.MoneyService_ServiceDesc, ballastv1.EntryService_ServiceDesc, ballastv1.CodeService_ServiceDesc,
		ballastv1.CreditService_ServiceDesc, ballastv1.AllowanceService_ServiceDesc, ballastv1.SupportService_ServiceDesc,
	} {
		for _, method := range service.Methods {
			prompt["/"+service.ServiceName+"/"+method.MethodName] = true
		}
	}
	stop := func(call *stopwatch.Call, err error) {
		failure, _ := errors.AsType[*outcome.Failure](err) // the leader counts those that it sends
		failure.End(call)
	}
	unary := func(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (answer any, err error) {
		if !prompt[info.FullMethod] || !m.Ended() {
			return handle(ctx, request)
		}
		call := calls.Start()
		defer func() { stop(call, err) }()
		answer, err = handle(ctx, request)
		if m.Count != nil && timedOut(ctx, call) && !access.WasEnded(ctx) {
			m.Count(ctx, callfailures.Deadline)
		}
		return answer, err
	}
	stream := func(service any, caller grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
		err := handle(service, caller)
		if info.FullMethod == ballastv1.MoneyService_SubmitStream_FullMethodName && m.Ended() {
			stop(calls.Start(), err)
		}
		return err
	}
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(unary), grpc.ChainStreamInterceptor(stream)}
}

// deadlineSlack is how long before its deadline a call may end and still count as timed out. The
// caller's timer usually fires first, and the member then sees only a cancellation.
const deadlineSlack = 50 * time.Millisecond

// timedOut reports whether a caller has left because the answer took too long. Healthy callers
// cancel calls too, for example when their own users leave.
func timedOut(ctx context.Context, call *stopwatch.Call) bool {
	if ctx.Err() == nil {
		return false
	}
	deadline, has := ctx.Deadline()
	return has && time.Until(deadline) < deadlineSlack || call.IsSlow()
}
