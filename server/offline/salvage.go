package offline

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/archive/replay"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/snapshots/backup"
)

// Salvager passes on the entries that can be read from a source, which may be incomplete or
// damaged. The members that take them check them against their own history.
type Salvager struct {
	// Yield gets whole entries, and the position before them. After a gap, the position may have
	// only Bytes.
	Yield func(from journal.Position, entries []byte) error
	// Starts has the positions at which the members' holes begin, in order. After damage, the chain
	// can be followed again from there.
	Starts []journal.Position

	at journal.Position
}

// Advance returns the position after entries, as far as it is known.
func Advance(from journal.Position, entries []byte) (journal.Position, error) {
	if from.Sequence == 0 && from.Bytes > 0 {
		return journal.Position{Bytes: from.Bytes + uint64(len(entries))}, nil
	}
	return fsm.FollowJournal(from, entries)
}

// Begin implements replay.Journal.
func (s *Salvager) Begin(of *fsm.Copy) error {
	s.at = of.Begin()
	return nil
}

// Import implements replay.Journal.
func (s *Salvager) Import(entries []byte, _ int, _ journal.Hash) (err error) {
	from := s.at
	if s.at, err = Advance(from, entries); err != nil {
		return err
	}
	return s.Yield(from, entries)
}

// Archive reads an archive as far as it is whole: after a gap, an archiver cannot make a new base
// while no member has all of the history.
func (s *Salvager) Archive(ctx context.Context, h *ArchivedHistory) error {
	_, err := h.Replay(ctx, s)
	if refused, ok := errors.AsType[*replay.RefusedError](err); ok && refused.Whole.Index != 0 {
		h.Until = archive.Until{Index: refused.Whole.Index}
		_, err = h.Replay(ctx, s)
	}
	return err
}

// Backup reads the intact entries of a backup file, and then returns its damage. If the manifest is
// damaged, the entries count as beginning with the first.
func (s *Salvager) Backup(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	var manifest []byte
	err = backup.Salvage(file, func(f backup.Frame, intact bool) error {
		if f.Kind == backup.Manifest {
			manifest = append(manifest, f.Content...)
		}
		if f.Kind != backup.Entries {
			return nil
		}
		if manifest != nil {
			s.at, manifest = beginningOf(manifest), nil
		}
		if !intact {
			return s.damagedFrame(f.Content)
		}
		return s.Import(f.Content, 0, journal.Hash{})
	})
	if damaged, ok := errors.AsType[*backup.DamagedError](err); ok {
		return errors.New(damaged.Finding())
	}
	return err
}

// damagedFrame passes on the entries that follow the frame's beginning, or one of Starts, without
// damage.
func (s *Salvager) damagedFrame(content []byte) error {
	begin, end := s.at.Bytes, s.at.Bytes+uint64(len(content))
	for _, from := range append([]journal.Position{s.at}, s.Starts...) {
		if from.Bytes < s.at.Bytes || from.Bytes >= end {
			continue
		}
		rest, n := content[from.Bytes-begin:], 0
		for chain := (format.Chain{Hash: page.Digest(from.Hash), Sequence: from.Sequence}); ; {
			size, err := chain.Step(rest[n:])
			if err != nil {
				break
			}
			n += size
		}
		if n > 0 {
			s.at = from
			if err := s.Import(rest[:n], 0, journal.Hash{}); err != nil {
				return err
			}
		}
	}
	if s.at.Bytes < end {
		s.at = journal.Position{Bytes: end}
	}
	return nil
}

func beginningOf(manifest []byte) (at journal.Position) {
	if imported, err := snapshots.NewImport(manifest); err == nil {
		if state, err := fsm.NewCopy(imported.OwnerMeta()); err == nil {
			at = state.Begin()
		}
	}
	return at
}

// Directory reads the journal in a data directory, and then the entries that only its raft log has.
// After that, it returns the directory's gaps as an error.
func (s *Salvager) Directory(ctx context.Context, path string) error {
	var read coverage
	if err := fsm.SalvageJournal(vfs.OS{}, path, s.Starts, read.noting(s.Yield)); err != nil {
		return err
	}
	damage, err := s.raftLog(ctx, path, read)
	if refused, ok := errors.AsType[*datadir.RefusedError](err); ok { // its remedy is for a start
		err = fmt.Errorf("reading the raft log needs the data directory of a stopped member (%s: %s)", refused.Problem, refused.Found)
	}
	if err != nil {
		return fmt.Errorf("entries that only the raft log has were not read: %w", err)
	}
	if len(damage.Findings) > 0 {
		return errors.New(strings.Join(damage.Findings, "; "))
	}
	return nil
}

// raftLog passes on the entries that result from the log. read has those of the journal.
func (s *Salvager) raftLog(ctx context.Context, path string, read coverage) (damage oldhistory.Damage, err error) {
	h, err := OpenStoppedHistory(path)
	if err != nil {
		return damage, err
	}
	defer func() { err = errors.Join(err, h.Close()) }()
	h.read = read
	state, err := h.loadState()
	if err != nil {
		return damage, err
	}
	yield := h.read.noting(s.Yield)
	if err := h.applyOlderLog(ctx, yield); err != nil {
		return damage, err
	}
	_, err = h.applyNewerLog(ctx, state, yield)
	return h.Damage(), err
}
