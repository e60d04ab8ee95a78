package grpcserver

import (
	"errors"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ballastdb/ballast/internal/moneywire"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// stream passes a SubmitStream on as a whole, so that its requests keep their order. It ends when
// the leader changes. Any member serves the other streams itself.
func (f *Forwarder) stream(service any, caller grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	ctx := caller.Context()
	wish := wishOf(ctx)
	if info.FullMethod != ballastv1.MoneyService_SubmitStream_FullMethodName || wish == moneywire.ForwardNever {
		return handle(service, caller)
	}
	leader := wish.allowed(f.leader())
	if leader == nil {
		return handle(service, &localStream{caller, func() bool { return wish.allowed(f.leader()) != nil }})
	}
	call, end, err := f.open(ctx, leader, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, info.FullMethod)
	if err != nil {
		return err
	}
	defer end()
	// Only the handler's return ends a wait for the caller's next request, so Run waits for this.
	f.pool.users.Go(func() {
		if errors.Is(copyMessages(call, caller), io.EOF) {
			_ = call.CloseSend() // it never fails
		}
	})
	if err := copyMessages(caller, call); !errors.Is(err, io.EOF) {
		return failureOfSent(ctx, err)
	}
	return nil
}

type messages interface {
	SendMsg(m any) error
	RecvMsg(m any) error
}

// copyMessages returns the error with which one of the two streams has ended.
func copyMessages(to, from messages) error {
	for {
		var m emptypb.Empty // it keeps all fields as they are
		if err := from.RecvMsg(&m); err != nil {
			return err
		}
		if err := to.SendMsg(&m); err != nil {
			return err
		}
	}
}

// localStream is served by this member until another one leads. All its further requests would be
// refused then.
type localStream struct {
	grpc.ServerStream
	anotherLeads func() bool
}

// RecvMsg implements grpc.ServerStream.
func (s *localStream) RecvMsg(m any) error {
	if err := s.ServerStream.RecvMsg(m); err != nil || !s.anotherLeads() {
		return err
	}
	return outcome.Unknown(codes.Unavailable, "the leader has changed: open a new stream, and send the unanswered requests again", nil)
}
