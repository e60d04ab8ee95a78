package marks

import (
	"context"
	"errors"
	"time"
)

const (
	// AskAfter is how long TakeWhole waits for a mark before it asks the leader for one. Other
	// members that need a whole snapshot are waiting by then too, so one mark serves them all.
	AskAfter = 2 * time.Second
	// maxAsks is how often it asks before it fails.
	maxAsks = 15
)

// request is a wish for the snapshot of the first mark after an index.
type request struct {
	after  uint64
	whole  bool
	result chan error
	// pack is the number of a whole snapshot's pack. It is set before the result is sent.
	pack uint64
}

// TakeWhole writes all pages anew at the first mark after an index: see
// snapshots.RaftStore.PrepareWhole. It returns the number of the new pack. Only one call may run at
// a time.
func (s *Snapshotter) TakeWhole(ctx context.Context, after uint64) (pack uint64, _ error) {
	newest, _ := s.cfg.Store.Describe()
	if err := s.cfg.RoomForWhole(newest.Bytes + s.cfg.Machine.SnapshotStats().SnapshotBytes/compression); err != nil {
		return 0, err
	}
	r := &request{after: after, whole: true}
	if err := s.await(ctx, r); err != nil {
		return 0, err
	}
	// The other members have the snapshot of any mark that this member has skipped meanwhile.
	if stats := s.cfg.Machine.SnapshotStats(); !stats.Busy && stats.Mark > s.cfg.Store.NewestIndex() {
		_ = s.await(ctx, &request{after: stats.Mark}) // the next mark makes up for a failure
	}
	return r.pack, nil
}

// await hands a request to Run, and waits for its result.
func (s *Snapshotter) await(ctx context.Context, r *request) error {
	r.result = make(chan error, 1)
	s.request.Store(r)
	defer s.request.Store(nil)
	defer s.outdated.Store(0)
	for asks := 0; asks < maxAsks; {
		select {
		case err := <-r.result:
			return err
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(AskAfter):
		}
		// The index is read first. If the mark comes after that, the leader ignores the request.
		applied, _ := s.cfg.Machine.Applied()
		if !s.cfg.Machine.Snapshotting() && s.request.Load() == r {
			s.outdated.Store(applied)
			asks++
		}
	}
	return errors.New("no leader has started the snapshot: check with ballast status that this member follows a leader")
}

// Outdated returns the index after which this member needs a mark, or 0 if it needs none. It never
// waits.
func (s *Snapshotter) Outdated() uint64 {
	return max(s.outdated.Load(), s.cfg.Store.Store.DamagedIndex())
}

// wholePack returns the number of the pack of a whole snapshot that was just published. Its mark
// must still be pinned, so that no other snapshot is installed meanwhile.
func (s *Snapshotter) wholePack() (uint64, error) {
	newest, _ := s.cfg.Store.Describe()
	if s.cfg.Store.Receiving() || len(newest.Packs) != 1 {
		return 0, errors.New("this member is receiving another member's snapshot, which may build on older packs")
	}
	return newest.Packs[0].Number, nil
}
