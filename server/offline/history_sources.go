package offline

import (
	"context"
	"errors"
	"os"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/snapshots/backup"
	"github.com/ballastdb/ballast/snapshots/backup/content"
)

// ArchivedHistory is a History in an archive.
type ArchivedHistory struct {
	Catalog *archive.Catalog
	// Until is its end. The zero value is the newest moment.
	Until archive.Until

	damage oldhistory.Damage
}

// Replay implements History.
func (h *ArchivedHistory) Replay(ctx context.Context, to replay.Journal) (*fsm.Copy, error) {
	return replay.Restore(ctx, h.Catalog, replay.Options{Until: h.Until, Journal: to, Stopped: func(e *fsm.FatalEntryError) {
		h.damage = oldhistory.Damage{Stopped: stoppedInArchive(e), EndUnknown: true}
	}})
}

// Commands implements History.
func (h *ArchivedHistory) Commands(ctx context.Context, after uint64, yield func([]byte) error) error {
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

// Damage implements History. Replay refuses a damaged archive.
func (h *ArchivedHistory) Damage() oldhistory.Damage { return h.damage }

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

// Damage implements History. Replay refuses a damaged backup.
func (BackedUpHistory) Damage() oldhistory.Damage { return oldhistory.Damage{} }
