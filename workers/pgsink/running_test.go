package pgsink

import (
	"context"
	"iter"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/workers"
)

// running is a sink that runs as a service, seen as an operator sees it: by its log and status.
type running struct {
	workers.SinkMonitor
	t     *testing.T
	book  *book
	ended chan struct{}
	err   error

	logMu sync.Mutex
	log   strings.Builder
}

// start runs a sink of a new book until the test ends.
func start(t *testing.T, c Config) *running {
	t.Helper()
	r := &running{t: t, book: newBook(1).grow(20), ended: make(chan struct{})}
	c.Once, c.Logger = false, hclog.New(&hclog.LoggerOptions{Output: &r.log, Mutex: &r.logMu})
	c.ReportTo(&r.SinkMonitor)
	go func() {
		defer close(r.ended)
		r.err = Run(t.Context(), member{r.book}, c)
	}()
	t.Cleanup(func() { <-r.ended })
	return r
}

func (r *running) logged() string {
	r.logMu.Lock()
	defer r.logMu.Unlock()
	return r.log.String()
}

func (r *running) await(what string, holds func(workers.SinkStatus) bool) {
	r.t.Helper()
	for late := time.After(2 * time.Minute); !holds(r.Status()); {
		select {
		case <-r.ended:
			r.t.Fatalf("expected %q, but the sink ended: %v\n%s", what, r.err, r.logged())
		case <-late:
			r.t.Fatalf("expected %q, found %+v\n%s", what, r.Status(), r.logged())
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// says waits until the log has a text.
func (r *running) says(text string) {
	r.t.Helper()
	r.await(text, func(workers.SinkStatus) bool { return strings.Contains(r.logged(), text) })
}

// catchesUp waits until the sink reports that it has written the book, and compares every row.
func (r *running) catchesUp(connect string) {
	r.t.Helper()
	r.await("all entries", func(s workers.SinkStatus) bool { return !s.Waiting && s.Position == uint64(len(r.book.entries)) })
	r.book.check(r.t, connect, r.Status().Schema)
}

// member is a feed that says where it is before it sends anything, as members do. It pauses after
// a heartbeat, so that an idle sink leaves the processors to others.
type member struct{ *book }

func (m member) Watch(ctx context.Context, from client.Position) iter.Seq2[*ballastv1.WatchResponse, error] {
	return func(yield func(*ballastv1.WatchResponse, error) bool) {
		m.mu.Lock()
		first := &ballastv1.WatchResponse{Sequence: from.Sequence, Link: link(from.Sequence), NewestSequence: uint64(len(m.entries))}
		m.mu.Unlock()
		if !yield(first, nil) {
			return
		}
		for part, err := range m.book.Watch(ctx, from) {
			if !yield(part, err) {
				return
			}
			if len(part.GetEntries()) == 0 {
				_ = wait.For(ctx, 20*time.Millisecond) // the book reports the end of ctx
			}
		}
	}
}
