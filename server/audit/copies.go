package audit

import (
	"context"
	"maps"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/server/outcome"
)

// copyInterval is how long one line stands for further calls that copy data. An archiver asks every
// second, and a line for each call would push the operators' actions out of the log.
const copyInterval = time.Hour

// copier is a caller that copies data from one host with one kind of call.
type copier struct{ by, from, call string }

// copiers remembers when each copier got its last line. It is safe for concurrent use.
type copiers struct {
	mu       sync.Mutex
	recorded map[copier]time.Time
}

// due reports whether a copier needs a line, and if so assumes that it gets one.
func (c *copiers) due(who copier, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.recorded, func(_ copier, at time.Time) bool { return now.Sub(at).Abs() >= copyInterval })
	if _, recent := c.recorded[who]; recent {
		return false
	}
	if c.recorded == nil {
		c.recorded = map[copier]time.Time{}
	}
	c.recorded[who] = now
	return true
}

// copyStream records a call before it sends its first data. A call that is refused gets no line, so
// it cannot use up the line of a later call that succeeds.
type copyStream struct {
	grpc.ServerStream
	// begin writes the first line, if one is due. It is called at most once.
	begin func(ctx context.Context, request any) (ended func(error))

	// A handler may leave a stalled step behind in another goroutine.
	mu      sync.Mutex
	request any // the first
	ended   func(error)
}

// RecvMsg implements grpc.ServerStream.
func (s *copyStream) RecvMsg(m any) error {
	if err := s.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.request == nil {
		s.request = m
	}
	return nil
}

// SendMsg implements grpc.ServerStream.
func (s *copyStream) SendMsg(m any) error {
	s.start()
	return s.ServerStream.SendMsg(m)
}

func (s *copyStream) start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended == nil {
		s.ended = s.begin(s.Context(), s.request)
	}
}

func (s *copyStream) end(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended != nil {
		s.ended(err)
	}
}

// recordCopy serves a call that copies data.
func (r *Recorder) recordCopy(service any, stream grpc.ServerStream, call string, handler grpc.StreamHandler) (err error) {
	s := &copyStream{ServerStream: stream, begin: func(ctx context.Context, request any) func(error) {
		if !r.copiers.due(copier{r.cfg.By(ctx), host(ctx), call}, r.cfg.Clock()) {
			return func(error) {}
		}
		return r.Begin(ctx, call, requestText(request))
	}}
	err = outcome.Panicked() // unless the handler returns
	defer func() { s.end(err) }()
	return handler(service, s)
}
