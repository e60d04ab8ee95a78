package operator

import (
	"errors"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/stall"
	"github.com/ballastdb/ballast/server/outcome"
)

// timedStream fails if its caller stops reading. Each of this service's streams has a slot, and
// some keep a snapshot and the history on disk, so one hanging caller would block all others.
type timedStream[T any] struct {
	grpc.ServerStreamingServer[T]
	idle time.Duration
	// stalled is the failure with which the call must end, or nil.
	stalled *outcome.Failure
}

func timed[T any](stream grpc.ServerStreamingServer[T], idle time.Duration) *timedStream[T] {
	return &timedStream[T]{ServerStreamingServer: stream, idle: idle}
}

// Send implements grpc.ServerStreamingServer.
func (s *timedStream[T]) Send(piece *T) error {
	if s.stalled != nil { // the earlier send is still waiting
		return s.stalled
	}
	err := stall.Limit(s.idle, func() error { return s.ServerStreamingServer.Send(piece) })
	if !errors.Is(err, stall.ErrStalled) {
		return err
	}
	s.stalled = outcome.Retryable("the caller has not read for %s, so the member has ended the transfer: "+
		"check where the output goes, and try again", s.idle)
	return s.stalled
}
