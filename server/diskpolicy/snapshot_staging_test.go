package diskpolicy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/snapshots/pull"
)

// stagerFunc is a stager of the test.
type stagerFunc func(progress func(pull.Progress)) error

// Stage implements transport.Stager.
func (f stagerFunc) Stage(
	_ context.Context, _ *raft.InstallSnapshotRequest, _ io.Reader, _ pull.Puller, progress func(pull.Progress),
) ([]byte, error) {
	return nil, f(progress)
}

// While a snapshot is being received, the status shows the latest progress report, and the leader
// gets it as well. Before and after, the status shows nothing, however the transfer ended.
func TestStagingIsToldWhileItLasts(t *testing.T) {
	var s *Staging
	failed := errors.New("the leader is gone")
	s = &Staging{Room: func() error { return nil }, Stager: stagerFunc(func(progress func(pull.Progress)) error {
		progress(pull.Progress{Phase: "comparing"})
		progress(pull.Progress{
			Phase: "pulling", PagesTotal: 9, PagesDone: 4, PagesReused: 1, BytesFromOthers: 70, BytesManifest: 8, Source: "c/x",
		})
		f := s.Facts()
		if f == nil || f.Index != 77 || f.Step != "pulling" || f.PagesDone != 4 || f.PagesReused != 1 || f.Bytes() != 78 ||
			!slices.Equal(f.Sources, []string{"c"}) || f.Since.IsZero() {
			t.Errorf("while it lasts: %+v", f)
		}
		return failed
	})}
	if s.Facts() != nil {
		t.Error("told before it began")
	}
	var leader []string
	_, err := s.Stage(t.Context(), &raft.InstallSnapshotRequest{LastLogIndex: 77}, nil, nil, func(p pull.Progress) {
		leader = append(leader, p.Phase)
	})
	if !errors.Is(err, failed) || !slices.Equal(leader, []string{"comparing", "pulling"}) {
		t.Errorf("the leader was told %v, the end is %v", leader, err)
	}
	if s.Facts() != nil {
		t.Error("told after it ended")
	}
}

// If this program is too old for the leader's snapshot, the process ends, because raft would offer
// the snapshot for ever.
func TestSnapshotOfANewerProgramIsFatal(t *testing.T) {
	var fatal []error
	s := &Staging{Fatal: func(err error) { fatal = append(fatal, err) }}
	for _, c := range []struct {
		err  error
		ends bool
	}{{nil, false}, {errors.New("the leader is gone"), false}, {fmt.Errorf("take in: %w", proposal.ErrNewerVersion), true}} {
		fatal = nil
		s.Stager = stagerFunc(func(func(pull.Progress)) error { return c.err })
		_, err := s.Stage(t.Context(), &raft.InstallSnapshotRequest{}, nil, nil, func(pull.Progress) {})
		var old *OutdatedError
		if !errors.Is(err, c.err) || len(fatal) > 0 != c.ends || errors.As(err, &old) != c.ends {
			t.Errorf("%v: answered %v, fatal %v", c.err, err, fatal)
		}
	}
}

// A state that does not fit in memory is refused as soon as its size is known, and the leader
// learns why.
func TestSnapshotThatDoesNotFitTheMemory(t *testing.T) {
	small := errors.New("too small")
	s := &Staging{Fits: func(pages uint64) error {
		if pages > 9 {
			return small
		}
		return nil
	}}
	s.Stager = stagerContext(func(ctx context.Context, progress func(pull.Progress)) error {
		progress(pull.Progress{PagesTotal: 9})
		if ctx.Err() != nil {
			t.Error("one that fits is given up")
		}
		progress(pull.Progress{PagesTotal: 10})
		return ctx.Err()
	})
	if _, err := s.Stage(t.Context(), &raft.InstallSnapshotRequest{}, nil, nil, func(pull.Progress) {}); !errors.Is(err, small) {
		t.Errorf("it ended with %v", err)
	}
}

// stagerContext is a stager of the test that uses its context.
type stagerContext func(ctx context.Context, progress func(pull.Progress)) error

// Stage implements transport.Stager.
func (f stagerContext) Stage(
	ctx context.Context, _ *raft.InstallSnapshotRequest, _ io.Reader, _ pull.Puller, progress func(pull.Progress),
) ([]byte, error) {
	return nil, f(ctx, progress)
}

func TestRefusalLastsUntilASnapshotIsAcceptedOrNeedless(t *testing.T) {
	why := errors.New("too small")
	accept := stagerContext(func(ctx context.Context, progress func(pull.Progress)) error {
		progress(pull.Progress{PagesTotal: 9})
		return ctx.Err()
	})
	for name, s := range map[string]*Staging{
		"disk":   {Stager: accept, Room: func() error { return why }},
		"memory": {Stager: accept, Fits: func(uint64) error { return why }},
		"reload": {Stager: stagerFunc(func(func(pull.Progress)) error { return RefusedError{why} })},
	} {
		offer := func() {
			_, _ = s.Stage(t.Context(), &raft.InstallSnapshotRequest{LastLogIndex: 77}, nil, nil, func(pull.Progress) {})
		}
		offer()
		if behind, caughtUp := s.Refusal(76), s.Refusal(77); !errors.Is(behind, why) || caughtUp != nil {
			t.Errorf("%s: the refusal is %v while the member is behind, and %v afterwards", name, behind, caughtUp)
		}
		s.Stager, s.Room, s.Fits = accept, nil, nil
		offer()
		if err := s.Refusal(76); err != nil {
			t.Errorf("%s: a snapshot was accepted, but the refusal stays: %v", name, err)
		}
	}
}
