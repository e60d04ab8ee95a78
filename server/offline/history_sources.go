package offline

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/backup"
	"github.com/ballastdb/ballast/snapshots/backup/content"
)

// ArchivedHistory is a History in an archive.
type ArchivedHistory struct {
	Catalog *archive.Catalog
	// Until is its end. The zero value is the newest moment.
	Until archive.Until
}

// Replay implements History.
func (h ArchivedHistory) Replay(ctx context.Context, to replay.Journal) (*fsm.Copy, error) {
	return replay.Restore(ctx, h.Catalog, replay.Options{Until: h.Until, Journal: to})
}

// Commands implements History.
func (h ArchivedHistory) Commands(ctx context.Context, after uint64, yield func([]byte) error) error {
	var names []string
	for _, l := range h.Catalog.Logs {
		if !l.HasPoint || l.End.Sequence > after {
			names = append(names, l.Name())
		}
	}
	read := func(ctx context.Context, name string) ([]archive.Record, error) {
		_, records, err := h.Catalog.Read(ctx, name)
		if _, damaged := errors.AsType[*archive.DamagedError](err); damaged {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		return archive.Records(records)
	}
	return archive.Each(ctx, names, read, func(_ int, records []archive.Record) error {
		for _, r := range records {
			if raft.LogType(r.Tag) != raft.LogCommand {
				continue
			}
			if err := yield(r.Data); err != nil {
				return err
			}
		}
		return nil
	})
}

// StoppedHistory is the History in the data directory of a stopped member. It ends with the last
// entry of the log, whether that was committed or not.
type StoppedHistory struct {
	dir *datadir.Dir
	log *logstore.Store
}

// OpenStoppedHistory locks a data directory until Close. It refuses that of a running member.
func OpenStoppedHistory(path string, logger hclog.Logger) (*StoppedHistory, error) {
	dir, err := datadir.Inspect(path)
	if err != nil {
		return nil, err
	}
	log, err := openStopped(dir, logger)
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	return &StoppedHistory{dir: dir, log: log}, nil
}

// Close releases the directory.
func (h *StoppedHistory) Close() error { return errors.Join(h.log.Close(), h.dir.Close()) }

// Replay implements History.
func (h *StoppedHistory) Replay(ctx context.Context, to replay.Journal) (*fsm.Copy, error) {
	state, err := h.snapshot()
	if err != nil {
		return nil, fmt.Errorf("read the snapshot: %w", err)
	}
	if err := to.Begin(state); err != nil {
		return nil, err
	}
	keep := func(entries []byte) error { return to.Import(entries, 0, journal.Hash{}) }
	if err := state.ReadJournal(vfs.OS{}, h.dir.Journal(), keep); err != nil {
		return nil, fmt.Errorf("read the journal: %w", err)
	}
	return state, h.each(ctx, state.Point().Index+1, func(entry *raft.Log) error {
		applied, err := state.Apply(entry, fsm.AllOperations)
		if err != nil {
			return err
		}
		return keep(applied.Entries)
	})
}

// snapshot returns the state in the latest snapshot, or the empty state if there is none.
func (h *StoppedHistory) snapshot() (_ *fsm.Copy, err error) {
	store, err := snapshots.Open(vfs.OS{}, h.dir.Snapshots())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	export, err := snapshots.NewRaftStore(snapshots.RaftConfig{Store: store}).Export()
	if err != nil || export == nil {
		return fsm.EmptyCopy(), err
	}
	defer export.Close()
	state, err := fsm.NewCopy(export.Meta())
	if err != nil {
		return nil, err
	}
	pages, err := store.Newest()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(pages.Walk(state.Page), pages.Close()); err != nil {
		return nil, err
	}
	state.SkipJournal()
	return state, state.Verify()
}

// Commands implements History.
func (h *StoppedHistory) Commands(ctx context.Context, _ uint64, yield func([]byte) error) error {
	first, err := h.log.FirstIndex()
	if err != nil {
		return err
	}
	return h.each(ctx, max(first, 1), func(entry *raft.Log) error {
		if entry.Type != raft.LogCommand {
			return nil
		}
		return yield(entry.Data)
	})
}

// each passes the log's entries on, from an index to the end.
func (h *StoppedHistory) each(ctx context.Context, from uint64, yield func(*raft.Log) error) error {
	last, err := h.log.LastIndex()
	for index := from; index <= last && err == nil; index++ {
		var entry raft.Log
		if err := h.log.GetLog(index, &entry); err != nil {
			return fmt.Errorf("cannot read entry %d of the raft log: %w", index, err)
		}
		err = errors.Join(yield(&entry), ctx.Err())
	}
	return err
}

// BackedUpHistory is the History in the backup file with this path. It has no log.
type BackedUpHistory string

// Replay implements History.
func (h BackedUpHistory) Replay(_ context.Context, to replay.Journal) (_ *fsm.Copy, err error) {
	file, err := os.Open(string(h))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	r, err := backup.NewReader(file)
	if err != nil {
		return nil, err
	}
	return content.ReadJournal(r, to)
}

// Commands implements History.
func (BackedUpHistory) Commands(context.Context, uint64, func([]byte) error) error { return nil }
