package journal

import (
	"bufio"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/vfs"
)

// A segment changes its form by a draft, which is synced and then renamed over it. So after a crash
// the name has either form, whole.

// Compress compresses the oldest plain segment that is finished and ends at entry through or before
// it. more is false if there is none, or if Config.MayCompress forbids it. It calls pace after each
// block. pace may wait, and its error ends Compress. After a failure the segment stays plain. One
// goroutine may call it, beside everything else.
func (j *Journal) Compress(through uint64, pace func() error) (more bool, err error) {
	if !j.mayCompress() {
		return false, nil
	}
	s, unsynced := j.nextPlain(through)
	if s == nil {
		return false, nil
	}
	if unsynced {
		return true, j.Sync()
	}
	err = j.compress(s, pace)
	switch {
	case err == nil, errors.Is(err, ErrReplaced), errors.Is(err, ErrExpired), errors.Is(err, ErrMissing), errors.Is(err, ErrNotFound):
		return true, nil
	case errors.Is(err, ErrCorrupt):
		j.mu.Lock()
		s.unreadable = true
		j.mu.Unlock()
	}
	return true, j.report(s.first, fmt.Errorf("cannot compress %s: %w", j.path(s.first), err))
}

// compressAll compresses all finished segments without a rest.
func (j *Journal) compressAll() error {
	for {
		more, err := j.Compress(math.MaxUint64, func() error { return nil })
		if !more || err != nil {
			return err
		}
	}
}

// nextPlain returns the segment that Compress takes next, or nil.
func (j *Journal) nextPlain(through uint64) (_ *segment, unsynced bool) {
	j.mu.RLock()
	defer j.mu.RUnlock()
	if j.undecided || j.failed != nil || len(j.segments) == 0 {
		return nil, false
	}
	for _, s := range j.segments[:len(j.segments)-1] {
		last := s.until().Sequence
		if !s.compressed() && !s.unreadable && s.count > 0 && j.beginning.Sequence < last && last <= through {
			return s, s.file != nil || s.synced < s.size
		}
	}
	return nil, false
}

// compress replaces a segment's file. Each block is expanded again and checked by the chain first.
func (j *Journal) compress(s *segment, pace func() error) error {
	// The file system frees the plain file when this cursor closes it, and so outside the locks.
	c := j.Cursor()
	defer c.Close()
	opened, _, err := c.open(max(s.first, j.Beginning().Sequence+1))
	if err != nil {
		return err
	}
	if opened.first != s.first || opened.compressed() || opened.file != nil {
		return ErrReplaced
	}
	plain, err := j.withPoints(&opened, c.file)
	if err == nil {
		err = plain.fault
	}
	if err != nil {
		return errors.Join(err, j.unchanged(c.cuts))
	}
	check := func(b block, compressed []byte) (err error) {
		c.plain, err = c.codec.expand(c.plain[:0], compressed, int(b.to.Bytes-b.from.Bytes))
		if err != nil {
			return fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
		b.data = c.plain
		return errors.Join(j.walk(b, func(Position, []byte) {}), pace())
	}
	draft := j.pathOf(s.first, compressDraft)
	stored, err := j.draftCompressed(draft, c.file, plain, check)
	if err != nil {
		return errors.Join(err, j.unchanged(c.cuts))
	}
	err = j.replace(s, c.cuts, draft, stored)
	if err != nil {
		return errors.Join(err, removeIfThere(j.fs, draft))
	}
	j.dropPoints(s.first)
	return nil
}

// replace gives a compressed draft the name of its segment, unless that has changed meanwhile.
func (j *Journal) replace(s *segment, cuts uint64, draft string, stored uint64) error {
	defer panics.KeepFatal()
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.cuts != cuts || !slices.Contains(j.segments, s) {
		return ErrReplaced
	}
	j.dirty = true
	err := j.fs.Rename(draft, j.path(s.first))
	if err != nil { // it may have been done all the same
		found, unread := j.readEndsOf(j.path(s.first), s.first)
		if found.compressed == nil {
			return errors.Join(err, unread)
		}
	}
	s.stored = stored
	return nil
}

// compress replaces a file of a Filler with a durable, compressed one. If it cannot be
// written, the plain one stays.
func (f *Filler) compress(s *segment) error {
	draft := f.j.pathOf(s.first, fillDraft)
	stored, err := f.j.draftCompressed(draft, s.file, s, nil)
	if err != nil {
		f.j.logger.Warn("fetched entries of the journal stay uncompressed for now", "error", err)
		return s.settle()
	}
	s.stored, s.synced = stored, s.size
	return errors.Join(f.j.fs.Rename(draft, f.path(s)), s.rest())
}

// decompress makes a segment plain again, up to where it is cut. The caller holds all locks.
func (j *Journal) decompress(s *segment, end Position) error {
	from, err := j.fs.OpenFile(j.path(s.first), os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	defer from.Close()
	var found *segment
	write := func(to vfs.File) error {
		w := bufio.NewWriterSize(to, scanBuffer)
		_, err := w.Write(encodeHeader(s.from()))
		if err == nil {
			found, err = j.scanCompressed(from, s, end.Sequence, w)
		}
		if err != nil {
			return err
		}
		return errors.Join(found.fault, w.Flush(), to.Truncate(int64(headerLen+end.Bytes-s.start)))
	}
	draft := j.pathOf(s.first, cutDraft)
	err = j.withRoom(func() error { return j.writeDraft(draft, write) })
	if err != nil {
		return err
	}
	s.stored, s.points = 0, found.points
	j.dirty = true
	return j.fs.Rename(draft, j.path(s.first))
}

// draftCompressed makes a draft with writeCompressed.
func (j *Journal) draftCompressed(path string, from vfs.File, s *segment, check func(block, []byte) error) (stored uint64, err error) {
	err = j.writeDraft(path, func(to vfs.File) (err error) {
		stored, err = j.writeCompressed(to, from, s, check)
		return err
	})
	if err == nil {
		j.noteCompressed(s.size, stored)
	}
	return stored, err
}

// writeDraft leaves a synced file, or none.
func (j *Journal) writeDraft(path string, write func(vfs.File) error) (err error) {
	file, err := j.fs.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	synced := false
	defer func() {
		if err = errors.Join(err, file.Close()); err != nil || !synced {
			err = errors.Join(err, removeIfThere(j.fs, path))
		}
	}()
	if err = write(file); err == nil {
		err = file.Sync()
	}
	synced = err == nil
	return err
}

// removeDrafts removes the drafts that a crash has left.
func (j *Journal) removeDrafts() error {
	names, err := j.fs.ReadDir(j.dir)
	for _, name := range names {
		if isDraft(name) {
			err = errors.Join(err, j.fs.Remove(filepath.Join(j.dir, name)))
		}
	}
	return err
}

func (j *Journal) noteCompressed(plain, stored uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.shrunk.from += plain
	j.shrunk.to += stored
}

// StoredShare returns the disk space that a byte of entries takes in the end, going by the
// compressed segments so far. Without any, it is 1.
func (j *Journal) StoredShare() float64 {
	j.mu.RLock()
	defer j.mu.RUnlock()
	if j.shrunk.to >= j.shrunk.from {
		return 1
	}
	return float64(j.shrunk.to) / float64(j.shrunk.from)
}
