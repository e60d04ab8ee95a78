package grpcserver

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/callfailures"
)

// countUnreadable counts a message that is too large or cannot be decoded. gRPC answers such a call
// by itself. It returns err.
func (m *Starting) countUnreadable(ctx context.Context, err error) error {
	if code := status.Code(err); m.Count != nil && (code == codes.ResourceExhausted || code == codes.Internal) {
		m.Count(ctx, callfailures.BadRequest)
	}
	return err
}

// countingStream counts the unreadable messages of a stream.
type countingStream struct {
	grpc.ServerStream
	member *Starting
}

// RecvMsg implements grpc.ServerStream.
func (s countingStream) RecvMsg(m any) error {
	if err := s.ServerStream.RecvMsg(m); err != nil {
		return s.member.countUnreadable(s.Context(), err)
	}
	return nil
}
