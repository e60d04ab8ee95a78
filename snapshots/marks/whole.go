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
}

// TakeWhole writes all pages anew at the first mark after an index: see
// snapshots.RaftStore.PrepareWhole. Only one call may run at a time.
func (s *Snapshotter) TakeWhole(ctx context.Context, after uint64) error {
	newest, _ := s.cfg.Store.Describe()
	if err := s.cfg.RoomForWhole(newest.Bytes + s.cfg.Machine.SnapshotStats().SnapshotBytes/compression); err != nil {
		return err
	}
	if err := s.awaitMark(ctx, after, true); err != nil {
		return err
	}
	// The other members have the snapshot of any mark that this member has skipped meanwhile.
	if stats := s.cfg.Machine.SnapshotStats(); !stats.Busy && stats.Mark > s.cfg.Store.NewestIndex() {
		_ = s.awaitMark(ctx, stats.Mark, false) // the next mark makes up for a failure
	}
	return nil
}

// awaitMark waits for the snapshot of the first mark after an index.
func (s *Snapshotter) awaitMark(ctx context.Context, after uint64, whole bool) error {
	r := &request{after, whole, make(chan error, 1)}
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

// noteWhole records that the newest snapshot is a whole one. Its mark must still be pinned, so that
// no other snapshot is installed meanwhile.
func (s *Snapshotter) noteWhole() error {
	newest, _ := s.cfg.Store.Describe()
	if s.cfg.Store.Receiving() || len(newest.Packs) != 1 {
		return errors.New("this member is receiving another member's snapshot, which may build on older packs")
	}
	s.wholePack.Store(newest.Packs[0].Number)
	return nil
}

// OldPack returns the name of a pack from before the snapshot of TakeWhole, or "" if all are
// deleted. Such a pack stays while a backup or another member reads it.
func (s *Snapshotter) OldPack() (string, error) {
	return s.cfg.Store.Store.PackBefore(s.wholePack.Load())
}
