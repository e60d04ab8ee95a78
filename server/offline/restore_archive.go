package offline

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/backup/content"
)

// RestoreArchive is RestoreBackup for a moment of an archive. If the catalog already shows that the
// moment cannot be reached, nothing is created. Afterwards the catalog has the damage that was met.
func RestoreArchive(ctx context.Context, catalog *archive.Catalog, until archive.Until, o RestoreOptions) (*Restored, error) {
	var stopped string
	options := replay.Options{Until: until, Progress: o.Progress, Stopped: func(e *fsm.FatalEntryError) { stopped = stoppedInArchive(e) }}
	if err := replay.Reachable(ctx, catalog, options); err != nil {
		return nil, err
	}
	histories, err := archive.Histories(ctx, catalog.Store)
	if err != nil {
		return nil, err
	}
	from := source{kind: "archive", cluster: catalog.History.Cluster, origin: catalog.History.String(), stopsEarly: until != archive.Until{}}
	for _, h := range histories {
		if h.Cluster == o.ClusterID {
			from.epoch, from.hasNewID = max(from.epoch, h.Epoch), true
		}
	}
	from.fill = func(place content.Place) (_ *fsm.Copy, err error) {
		to := &newJournal{place: place}
		defer func() { err = errors.Join(err, to.close()) }()
		options.Journal = to
		state, err := replay.Restore(ctx, catalog, options)
		if err != nil {
			return nil, err
		}
		if err := to.Sync(); err != nil { // first, because the snapshot refers to it
			return nil, err
		}
		return state, writeSnapshot(state, place)
	}
	restored, err := o.restore(ctx, from)
	if err == nil {
		restored.Stopped = stopped
	}
	return restored, err
}

// newJournal is the journal of the new member.
type newJournal struct {
	*journal.Journal
	place content.Place
}

// Begin implements replay.Journal.
func (j *newJournal) Begin(of *fsm.Copy) error {
	if err := j.close(); err != nil {
		return err
	}
	files, err := os.ReadDir(j.place.Journal)
	for _, file := range files {
		if !file.IsDir() {
			err = errors.Join(err, os.Remove(filepath.Join(j.place.Journal, file.Name())))
		}
	}
	if err == nil {
		j.Journal, err = fsm.NewJournal(vfs.OS{}, j.place.Journal, of, j.place.Logger)
	}
	return err
}

func (j *newJournal) close() (err error) {
	if j.Journal != nil {
		err, j.Journal = j.Close(), nil
	}
	return err
}

func writeSnapshot(state *fsm.Copy, place content.Place) (err error) {
	store, err := snapshots.Open(vfs.OS{}, place.Snapshots)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	point := state.Point()
	w, err := store.Begin(point.Index, point.Term, state.ClusterVersion())
	if err != nil {
		return err
	}
	meta, err := state.Write(w.Page)
	if err != nil {
		return errors.Join(fmt.Errorf("write the snapshot: %w", err), w.Abort())
	}
	return w.Found(point.Digest, meta, place.Only)
}
