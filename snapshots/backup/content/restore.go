package content

import (
	"errors"
	"fmt"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/backup"
)

// Place is where a backup is restored. Both directories must exist and be empty.
type Place struct {
	// FS is the file system. nil: the real one.
	FS vfs.FS
	// Snapshots and Journal are the new member's directories.
	Snapshots, Journal string
	// Only is the first and only member of the new cluster.
	Only raft.Server
	// Logger is optional.
	Logger hclog.Logger
}

// Restore creates a member's snapshot and journal from a backup. The new member has the same index,
// term, digest, ids and journal, but is the only member of another cluster. Restore keeps the state
// in memory and verifies it before it publishes anything. Apart from that, it needs little memory.
//
// When it returns nil, everything is durable. After an error, the contents of the directories are
// unusable and must be deleted. progress works as in Verify.
func Restore(r *backup.Reader, p Place, progress func(read uint64)) (_ *Summary, err error) {
	if p.FS == nil {
		p.FS = vfs.OS{}
	}
	if p.Logger == nil {
		p.Logger = hclog.NewNullLogger()
	}
	d := &disk{place: p}
	defer func() { err = errors.Join(err, d.close()) }()
	imported, s, err := read(r, d, progress)
	if err != nil {
		return nil, err
	}
	if err := d.publish(imported); err != nil {
		return nil, fmt.Errorf("cannot save the restored snapshot and journal to disk: %w", err)
	}
	return s, nil
}

// disk is a target that writes to a member's directories.
type disk struct {
	place   Place
	store   *snapshots.Store
	writer  *snapshots.Writer
	journal *journal.Journal
}

func (d *disk) begin(from *snapshots.Import, of *fsm.Copy) (err error) {
	if d.journal, err = fsm.NewJournal(d.place.FS, d.place.Journal, of, d.place.Logger); err != nil {
		return err
	}
	if d.store, err = snapshots.Open(d.place.FS, d.place.Snapshots); err != nil {
		return err
	}
	d.writer, err = from.Begin(d.store)
	return err
}

func (d *disk) page(p page.Page) error { return d.writer.Page(p) }

func (d *disk) entries(entries []byte, count int, after journal.Hash) error {
	return d.journal.Import(entries, count, after)
}

// publish makes the journal durable first, and then the manifest, which refers to it.
func (d *disk) publish(from *snapshots.Import) error {
	if err := d.journal.Sync(); err != nil {
		return err
	}
	return from.Found(d.writer, d.place.Only)
}

func (d *disk) close() error {
	var errs []error
	if d.writer != nil {
		errs = append(errs, d.writer.Abort()) // harmless after the commit
	}
	if d.store != nil {
		errs = append(errs, d.store.Close())
	}
	if d.journal != nil {
		errs = append(errs, d.journal.Close())
	}
	return errors.Join(errs...)
}
