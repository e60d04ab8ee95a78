package client

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/status"
)

// brokenStream has lost its connection. Only its sender has noticed so far.
type brokenStream struct{ cancelled <-chan struct{} }

func (brokenStream) SendMsg(any) error { return io.EOF }

func (s brokenStream) Recv() (response, error) {
	<-s.cancelled
	return response{}, status.FromContextError(context.Canceled).Err()
}

func TestAStreamThatBreaksInASendIsUnavailable(t *testing.T) {
	open := func(ctx context.Context) (submitStream, error) { return brokenStream{ctx.Done()}, nil }
	l := newLane("member", open, &logClock{local: time.Now}, hclog.NewNullLogger())
	c := newCall(nil, 1, true, time.Now().Add(time.Hour))
	l.enqueue(c)
	if l.serve(t.Context()) == nil {
		t.Error("the stream has ended without an error")
	}
	if f := (<-c.done).failure; !f.maybe || !errors.Is(f.asError(), ErrUnavailable) {
		t.Errorf("got %+v, want an unavailable member that may have done it", f)
	}
}
