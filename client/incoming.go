package client

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// incomingIdle is how long a member may pause while it sends a stream.
const incomingIdle = time.Minute

// errIncomingIdle: the member stopped sending.
var errIncomingIdle = fmt.Errorf("the member sent nothing for %v", incomingIdle)

// incoming is a stream that one member sends. Close it.
type incoming[T any] struct {
	endpoint string
	next     func() (*T, error)
	end      context.CancelCauseFunc
	ctx      context.Context // the call's context, which close ends
	idle     *time.Timer
}

// receiveFrom opens a stream from the member at endpoint. ctx bounds the whole stream, which also
// ends if the member sends nothing for a minute.
func receiveFrom[T any](
	ctx context.Context, linkTo func(string) (*link, error), endpoint string, open func(context.Context, *link) (func() (*T, error), error),
) (*incoming[T], error) {
	l, err := linkTo(endpoint)
	if err != nil {
		return nil, failureHere(endpoint, err).asError()
	}
	in := &incoming[T]{endpoint: endpoint}
	in.ctx, in.end = context.WithCancelCause(ctx)
	in.idle = time.AfterFunc(incomingIdle, func() { in.end(errIncomingIdle) })
	if in.next, err = open(in.ctx, l); err != nil {
		return nil, in.failed(err)
	}
	return in, nil
}

// receive waits for the next piece. Only this wait counts against the member, not the caller's own
// work. io.EOF is returned as it is; after any other error, end the call with failed.
func (in *incoming[T]) receive() (*T, error) {
	in.idle.Reset(incomingIdle)
	piece, err := in.next()
	in.idle.Stop()
	return piece, err
}

// close ends the call. Closing twice is harmless.
func (in *incoming[T]) close() {
	in.idle.Stop()
	in.end(nil)
}

// failed ends the call and returns the reason.
func (in *incoming[T]) failed(err error) error {
	cause := context.Cause(in.ctx)
	defer in.close()
	if errors.Is(cause, errIncomingIdle) {
		return failureHere(in.endpoint, cause).asError()
	}
	return failureOf(in.ctx, in.endpoint, err).asError()
}
