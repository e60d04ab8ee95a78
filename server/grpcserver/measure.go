package grpcserver

import (
	"context"
	"errors"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/stopwatch"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// Measure returns the options with which a server measures the calls that should be answered at
// once. A search or a report takes as long as its caller's question demands, so it is left out.
// The requests on a stream are measured where they are served. A call whose caller has left is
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
	unary := func(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if !prompt[info.FullMethod] || !m.Ended() {
			return handle(ctx, request)
		}
		call := calls.Start()
		answer, err := handle(ctx, request)
		stop(call, err)
		if m.Count != nil && ctx.Err() != nil && !access.WasEnded(ctx) {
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
