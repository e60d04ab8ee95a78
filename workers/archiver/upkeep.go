package archiver

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/archive"
)

// baseLogBytes is the size of the log from which a base is due at once, to keep restores short.
const baseLogBytes = 1 << 30

// baseDue reports whether the log needs a base, or a newer one is worth its upload.
func (s *session) baseDue(at progress) bool {
	if at.snapshot == 0 {
		return false
	}
	old := at.base.Index == 0 || time.Duration(at.point.Time-at.base.Time) >= s.cfg.BaseInterval
	return !at.based || at.snapshot > at.base.Index && (old || at.logBytes >= baseLogBytes)
}

// upkeep compares the store with what should be in it, uploads a base if one is due or the newest
// will not do, and applies the retention.
func (s *session) upkeep(ctx context.Context) error {
	before := s.progress()
	catalog, err := s.archive.Catalog(ctx)
	if err != nil {
		return err
	}
	warm := catalog.Warm()
	written, err := s.keepBase(ctx, warm, before)
	if err != nil {
		return fmt.Errorf("upload a base: %w", err)
	}
	if written {
		if catalog, err = s.archive.Catalog(ctx); err != nil {
			return err
		}
		warm = catalog.Warm()
	}
	windows, err := warm.Windows(ctx)
	if err != nil {
		return err
	}
	if (before.based || written) && !reaches(windows, before.point.Index) {
		return fmt.Errorf("objects have disappeared from the store: %w", errStale)
	}
	s.noteWindows(windows)
	name, base, err := newestBase(ctx, warm)
	if err != nil {
		return err
	}
	s.advance(func(at *progress) {
		at.written = at.written[len(before.written):] // the listing has shown these
		at.needed = neededNow(warm, name, base)
	})
	return s.expire(ctx, catalog)
}

// neededNow returns the names of the newest base, of its blobs, and of the log after it. It leaves
// out log that is older than upkeepEvery, which would cost too many requests to list each minute.
func neededNow(catalog *archive.Catalog, name archive.BaseName, base *archive.Base) (names []string) {
	if name.Index > 0 {
		names = append(base.Blobs(), name.Name())
	}
	since := catalog.Newest().Time - int64(upkeepEvery)
	for _, l := range catalog.Logs {
		if l.End.Index > name.Index && l.End.Time >= since {
			names = append(names, l.Name())
		}
	}
	return names
}

func reaches(windows []archive.Window, index uint64) bool {
	return len(windows) > 0 && windows[len(windows)-1].To.Index >= index
}

// keepBase uploads a base if one is needed, and reports whether it did. before is the progress
// from before the catalog was listed.
func (s *session) keepBase(ctx context.Context, catalog *archive.Catalog, before progress) (bool, error) {
	_, previous, err := newestBase(ctx, catalog)
	if err != nil {
		return false, err
	}
	s.advance(func(at *progress) { at.base = previous.Point.Moment() })
	otherKeys, err := s.needsOtherKeys(ctx, catalog, previous)
	if err != nil {
		return false, err
	}
	incomplete := slices.ContainsFunc(previous.Blobs(), func(blob string) bool { return catalog.Blobs[blob].IsZero() })
	if incomplete { // until it is replaced, the metrics must not count on it
		windows, err := catalog.Windows(ctx)
		if err != nil {
			return false, err
		}
		if !reaches(windows, before.point.Index) {
			s.advance(func(at *progress) { at.based = false })
			s.noteEnd(windows)
		}
	}
	at := s.progress()
	switch {
	case otherKeys || previous.Point.Index < at.otherKeys:
		return true, s.writeBase(ctx, catalog, previous, max(at.index, previous.Point.Index))
	case incomplete || s.baseDue(at):
		return true, s.writeBase(ctx, catalog, previous, previous.Point.Index)
	}
	return false, nil
}

// newestBase returns the newest base that can be read, or an empty one.
func newestBase(ctx context.Context, catalog *archive.Catalog) (archive.BaseName, *archive.Base, error) {
	for _, name := range slices.Backward(slices.Clone(catalog.Bases)) {
		if name.Index == 0 {
			break
		}
		if base, err := catalog.ReadBase(ctx, name); !catalog.Exclude(err) {
			return name, base, err
		}
	}
	return archive.BaseName{}, &archive.Base{}, nil
}

// needsOtherKeys reports whether a base, or the log right after it, is not for this archiver's
// keys.
func (s *session) needsOtherKeys(ctx context.Context, catalog *archive.Catalog, base *archive.Base) (bool, error) {
	ours := s.cfg.Keys.Fingerprint()
	if base.Point.Index > 0 && base.Key != ours {
		return true, nil
	}
	next := slices.IndexFunc(catalog.Logs, func(l archive.Log) bool { return l.End.Index > base.Point.Index })
	if next < 0 || ours == "" {
		return false, nil
	}
	h, err := catalog.Check(ctx, catalog.Logs[next].Name())
	if catalog.Exclude(err) {
		return false, nil
	}
	return h.Key != ours, err
}

// noteEnd takes back what the status says about entries that cannot be restored any more.
func (s *session) noteEnd(windows []archive.Window) {
	var end archive.Moment
	if len(windows) > 0 {
		end = windows[len(windows)-1].To
	}
	s.change(func(status *Status) {
		if end.Sequence < status.Sequence {
			status.Complete = time.Time{}
			if at := time.Unix(0, end.Time); at.After(status.Started) && at.Before(time.Now()) {
				status.Complete = at
			}
		}
		status.Sequence = end.Sequence
	})
}

// noteWindows reports the newest gap, also one from before this process.
func (s *session) noteWindows(windows []archive.Window) {
	if len(windows) < 2 {
		return
	}
	ended := time.Unix(0, windows[len(windows)-1].From.Time)
	s.change(func(status *Status) {
		if ended.After(status.Gap) {
			status.Gap = ended
		}
	})
}
