package client

import (
	"context"
	"sync"

	"google.golang.org/grpc"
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
	return movableStream{stream, ctx, started}, nil
}

type movableStream struct {
	grpc.ClientStream
	ctx     context.Context
	started func()
}

// RecvMsg implements grpc.ClientStream.
func (s movableStream) RecvMsg(m any) error {
	defer s.started()
	return causeIfMoved(s.ctx, s.ClientStream.RecvMsg(m))
}
