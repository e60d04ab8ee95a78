package catchup

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/snapshots/marks"
)

// writePastSnapshot makes the cluster take a snapshot, and then writes at full load until just
// before the next one is due.
func (r *rig) writePastSnapshot(ctx context.Context, m *testcluster.Member) error {
	index, err := r.committed(ctx)
	if err != nil {
		return err
	}
	// Without the log before the snapshot, the size of the log is what follows the snapshot.
	if err := errors.Join(r.littleLog(ctx), r.snapshotOnce(ctx)); err != nil {
		return err
	}
	if err := r.beyondLog(ctx, index); err != nil {
		return err
	}
	l := r.steady(ctx, "writing past the snapshot, full load", 0)
	r.report.Timelines = append(r.report.Timelines, l.timeline)
	l.timeline.begin("writing")
	settings := upkeep.Default()
	if r.Smoke {
		settings.SnapshotMinLogBytes = 256 << 10
	}
	writing, cancel := context.WithTimeout(ctx, 15*time.Minute)
	defer cancel()
	err = testcluster.Until(writing, "the next snapshot would be due", func(ctx context.Context) error {
		s, err := m.Status(ctx)
		// Under this load nearly every page changes, so the next snapshot writes as much as the
		// last one contains.
		w := fsm.SnapshotStats{LogBytes: s.GetLog().GetBytes(), SnapshotBytes: s.GetSnapshot().GetBytes()}
		if err == nil && marks.Due(w, settings, 0) == marks.NotDue {
			err = fmt.Errorf("the log weighs %d bytes, the snapshot %d", w.LogBytes, w.SnapshotBytes)
		}
		return err
	})
	if err := errors.Join(err, l.stop(ctx)); err != nil {
		return err
	}
	s, err := m.Status(ctx)
	if err != nil {
		return err
	}
	r.report.add("log_behind_snapshot", float64(s.GetLog().GetBytes()), unitBytes)
	r.report.add("entries_behind_snapshot", float64(s.LastLogIndex-s.GetSnapshot().GetIndex()), unitCount)
	return nil
}

// Log messages about the two slow parts of a member's start.
var (
	loadedMessage   = regexp.MustCompile(`"@message":"the newest snapshot is loaded"`)
	replayedMessage = regexp.MustCompile(`"@message":"the log is applied again"`)
)

// startRows reports how long it took to load the snapshot and to apply the log after it, according
// to the member's own log.
func (r *rig) startRows(m *testcluster.Member, mark logMark) error {
	loaded, err := mark.said(m, loadedMessage)
	if err != nil {
		return err
	}
	replayed, err := mark.said(m, replayedMessage)
	if err != nil {
		return err
	}
	if len(loaded) != 1 || len(replayed) != 1 {
		return fmt.Errorf("expected %s to say once that its snapshot is loaded and once that its log is applied, found %d and %d times; "+
			"its log is %s",
			m.Name, len(loaded), len(replayed), m.LogPath())
	}
	took, err := time.ParseDuration(fmt.Sprint(loaded[0]["took"]))
	if err != nil {
		return err
	}
	after, _ := replayed[0]["after"].(float64)
	r.report.add("snapshot_loaded", took.Seconds(), unitSeconds)
	r.report.add("log_applied", time.Duration(after).Seconds(), unitSeconds)
	return nil
}
