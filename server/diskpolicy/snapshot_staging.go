package diskpolicy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/snapshots/pull"
	"github.com/ballastdb/ballast/transport"
)

// Staging passes snapshots on to another Stager, checks room and memory first, and records the
// progress.
type Staging struct {
	transport.Stager
	Room func() error // returns an error if the disk has no room for a snapshot; may be nil
	// Fits returns an error if a state with this many pages does not fit in memory. May be nil.
	Fits func(pages uint64) error
	// Fatal must end the process. It is called when this program does not know the format of the
	// leader's snapshot, which would otherwise be offered for ever.
	Fatal func(error)
	Progress

	// refused is nil unless the newest snapshot of known size was refused.
	refused atomic.Pointer[refusal]
}

// RefusedError means that this member does not accept a snapshot, so another offer would not help.
type RefusedError struct{ Reason error }

func (e RefusedError) Error() string { return e.Reason.Error() }
func (e RefusedError) Unwrap() error { return e.Reason }

// refusal is why the snapshot of an index was refused.
type refusal struct {
	index  uint64
	reason error
}

// Refusal returns why this member has refused a snapshot that is newer than its state, or nil.
func (s *Staging) Refusal(applied uint64) error {
	if r := s.refused.Load(); r != nil && r.index > applied {
		return r.reason
	}
	return nil
}

// Stage implements transport.Stager.
func (s *Staging) Stage(
	ctx context.Context, r *raft.InstallSnapshotRequest, manifest io.Reader, from pull.Puller, progress func(pull.Progress),
) ([]byte, error) {
	token, err := s.stage(ctx, r, manifest, from, progress)
	if refused, is := errors.AsType[RefusedError](err); is {
		s.refused.Store(&refusal{r.LastLogIndex, refused.Reason})
	}
	return token, err
}

func (s *Staging) stage(
	ctx context.Context, r *raft.InstallSnapshotRequest, manifest io.Reader, from pull.Puller, progress func(pull.Progress),
) ([]byte, error) {
	if s.Room != nil {
		if err := s.Room(); err != nil {
			return nil, RefusedError{err}
		}
	}
	defer s.Begin(r.LastLogIndex)()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	token, err := s.Stager.Stage(ctx, r, manifest, from, func(p pull.Progress) {
		s.Note(p)
		progress(p)
		if s.Fits != nil {
			if err := s.Fits(p.PagesTotal); err != nil {
				cancel(RefusedError{err})
				return
			}
		}
		if p.PagesTotal > 0 {
			s.refused.Store(nil)
		}
	})
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", context.Cause(ctx), err)
	}
	var old *OutdatedError
	if err = Outdated(err); errors.As(err, &old) {
		s.Fatal(err)
	}
	return token, err
}
