package diskpolicy

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/version"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/operator"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/backup"
	"github.com/ballastdb/ballast/snapshots/backup/content"
)

// backupPiece is how much of a backup goes in one message.
const backupPiece = 128 << 10

// Backups makes backups for operators.
type Backups struct {
	Member    datadir.Identity
	Machine   *fsm.FSM
	Snapshots *snapshots.RaftStore
	// Pace waits until that much bulk data may be sent.
	Pace func(ctx context.Context, bytes int) error
}

// Backup implements operator.Backups. It uses the pace of all bulk data that this member sends, so
// it slows down for callers as a transfer to another member does.
func (b Backups) Backup(ctx context.Context, least uint64, start func(index, expected uint64) error, send func(data []byte) error) error {
	entries := b.Machine.KeepJournal() // first, because the journal must reach back to the snapshot
	defer entries.Close()
	source, about, err := b.source(least)
	if err != nil {
		return err
	}
	source.Journal = entries.Read
	defer source.Snapshot.Close()
	if err := start(about.Index, about.Bytes()); err != nil {
		return err
	}
	to := bufio.NewWriterSize(pacedWriter{ctx, b.Pace, send}, backupPiece)
	if err := content.Write(ctx, to, source, about); err != nil {
		return err
	}
	return to.Flush()
}

// source returns what this member can back up.
func (b Backups) source(least uint64) (content.Source, backup.About, error) {
	refuse := func(format string, args ...any) (content.Source, backup.About, error) {
		return content.Source{}, backup.About{}, fmt.Errorf("%w: %w", operator.ErrNoBackup, fmt.Errorf(format, args...))
	}
	if err := b.Machine.Halted(); err != nil {
		return refuse("its state cannot be trusted: %w", err)
	}
	if holes := b.Machine.JournalHoles(); len(holes) > 0 {
		return refuse("it lacks entries %d to %d of its journal; ballast status shows whether another member has them",
			holes[0].After.Sequence+1, holes[0].Until.Sequence)
	}
	snapshot, err := b.Snapshots.Export()
	if err != nil {
		return content.Source{}, backup.About{}, err
	}
	if snapshot == nil {
		return refuse("%w; to make a snapshot, run ballast snapshot take", content.ErrNothing)
	}
	source := content.Source{Snapshot: snapshot}
	id := b.Member
	about, err := source.Describe(backup.About{
		ClusterID: id.ClusterID.String(), Member: id.Name, Version: version.String(), TakenAt: time.Now().UTC().Truncate(time.Second),
	})
	if err == nil && about.Index < least {
		_, _, err = refuse("it needs a snapshot of index %d or later, but its newest is of index %d: "+
			"wait, or ask another member", least, about.Index)
	}
	if err != nil {
		snapshot.Close()
		return content.Source{}, backup.About{}, err
	}
	return source, about, nil
}

// pacedWriter sends at the pace for bulk data.
type pacedWriter struct {
	ctx  context.Context
	wait func(ctx context.Context, bytes int) error
	send func([]byte) error
}

// Write implements io.Writer.
func (w pacedWriter) Write(b []byte) (int, error) {
	for at := 0; at < len(b); {
		n := min(len(b)-at, backupPiece)
		if err := w.wait(w.ctx, n); err != nil {
			return at, err
		}
		// A copy, because gRPC may read it after send has returned.
		if err := w.send(bytes.Clone(b[at : at+n])); err != nil {
			return at, errors.Join(context.Cause(w.ctx), err)
		}
		at += n
	}
	return len(b), nil
}
