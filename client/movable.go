package client

import (
	"context"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// movableConn is a connection for streams that another member could serve as well, but that cannot
// be resumed. If the member is silent before its first message, the stream ends with errMoved.
type movableConn struct {
	callerConn
	watchdog *watchdog
}

func (l *link) movable() movableConn { return movableConn{l.conn, l.forAny} }

// NewStream implements grpc.ClientConnInterface.
func (c movableConn) NewStream(
	ctx context.Context, d *grpc.StreamDesc, method string, options ...grpc.CallOption,
) (grpc.ClientStream, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	started := sync.OnceFunc(c.watchdog.watch(cancel))
	end := func(error) {
		started()
		cancel(nil)
	}
	stream, err := c.callerConn.NewStream(ctx, d, method, append(options, grpc.OnFinish(end))...)
	if err != nil {
		end(err)
		return nil, causeIfMoved(ctx, err)
	}
	return movableStream{stream, ctx, started, c.watchdog}, nil
}

type movableStream struct {
	grpc.ClientStream
	ctx      context.Context
	started  func()
	watchdog *watchdog
}

// RecvMsg implements grpc.ClientStream.
func (s movableStream) RecvMsg(m any) error {
	defer s.started()
	err := s.ClientStream.RecvMsg(m)
	if code := status.Code(err); code != codes.Canceled && code != codes.DeadlineExceeded {
		s.watchdog.answered.Store(true)
	}
	return causeIfMoved(s.ctx, err)
}
