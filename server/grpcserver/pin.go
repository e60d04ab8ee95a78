package grpcserver

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"github.com/ballastdb/ballast/internal/clusterpin"
	"github.com/ballastdb/ballast/internal/moneywire"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// RefuseOtherClusters returns the options with which a server refuses calls that are meant for
// another cluster. They must come before the check of access, whose refusal would end the caller's
// search. Status is always answered, because it names the cluster. If a call of the Go library has
// no pin, the answer has the member's own, so that a new client needs no request to learn it.
func RefuseOtherClusters(own clusterpin.Pin) []grpc.ServerOption {
	header := metadata.Pairs(clusterpin.Header, own.String())
	check := func(ctx context.Context, method string) error {
		pins := metadata.ValueFromIncomingContext(ctx, clusterpin.Header)
		if len(pins) == 0 {
			if isOfLibrary(ctx) {
				_ = grpc.SetHeader(ctx, header) // it fails only if the call has ended
			}
			return nil
		}
		if own.Admits(pins[0]) || method == ballastv1.OperatorService_Status_FullMethodName {
			return nil
		}
		return outcome.NotDone(codes.Unavailable, clusterpin.Refusal)
	}
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
			if err := check(ctx, info.FullMethod); err != nil {
				return nil, err
			}
			return handle(ctx, request)
		}),
		grpc.ChainStreamInterceptor(func(service any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
			if err := check(stream.Context(), info.FullMethod); err != nil {
				return err
			}
			return handle(service, stream)
		}),
	}
}

// isOfLibrary reports whether the Go library has made a call. Other callers get no header, because
// gRPC's retry policies do not repeat a call that has received one.
func isOfLibrary(ctx context.Context) bool {
	return len(metadata.ValueFromIncomingContext(ctx, moneywire.ForwardHeader)) > 0
}
