package journal

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/ballastdb/ballast/internal/vfs"
)

// Verify reads the journal again, beginning with entry from+1, and checks the chain until the end
// or the first damage. It starts with entries that readers found damaged. It splits a damaged
// segment, which leaves a hole for each damaged block, and returns ErrCorrupt with the names of the
// segment and the entry. Any other error changes nothing.
//
// next is where to continue; it is the journal's end if nothing is left. Verify calls pace with the
// number of bytes just read. pace may wait, and its error ends Verify. Verify may run beside
// everything else.
func (j *Journal) Verify(ctx context.Context, from uint64, pace func(ctx context.Context, bytes int) error) (next uint64, err error) {
	defer func() {
		if errors.Is(err, ErrCorrupt) { // damage that hit no entry leaves no hole
			err = errors.Join(err, j.tidy())
		}
	}()
	if from == 0 && !j.shortened.Load() {
		if err := j.shortenHoles(); err != nil {
			j.logger.Warn("intact entries of a damaged segment of the journal are not restored yet", "error", err)
		}
	}
	if sequence := j.reported.Swap(0); sequence > 0 {
		if _, err := j.damagedAfter(sequence-1, fmt.Errorf("%w: entry %d could not be read", ErrCorrupt, sequence)); err != nil {
			return from, err
		}
	}
	c := j.Cursor()
	next, err = c.verify(ctx, from, pace)
	return next, errors.Join(err, c.Close())
}

func (c *Cursor) verify(ctx context.Context, at uint64, pace func(context.Context, int) error) (uint64, error) {
	var checked *segment
	for at < c.j.End().Sequence {
		if err := ctx.Err(); err != nil {
			return at, err
		}
		b, err := c.readOn(at+1, func(b block) error { return c.j.walk(b, func(Position, []byte) {}) })
		if err == nil && c.segment != checked {
			checked, err = c.segment, checkEnds(c.file, c.segment)
		}
		var missing *MissingError
		var expired *ExpiredError
		switch {
		case errors.As(err, &expired):
			at = expired.Beginning.Sequence
			continue
		case errors.As(err, &missing):
			at = missing.Hole.Until.Sequence
			continue
		case errors.Is(err, ErrReplaced), errors.Is(err, ErrNotFound):
			return at, nil // the part that was cut will be written again
		case errors.Is(err, ErrCorrupt):
			return c.j.damagedAfter(at, err)
		case err != nil:
			return at, err
		}
		at = b.to.Sequence
		if err := pace(ctx, len(b.data)); err != nil {
			return at, err
		}
	}
	return at, nil
}

// report makes Verify start with an entry that a reader found damaged.
func (j *Journal) report(sequence uint64, err error) error {
	if errors.Is(err, ErrCorrupt) {
		j.reported.Store(sequence)
	}
	return err
}

// checkEnds checks what a start reads of a segment besides its entries: the header, and the last
// row of a compressed file.
func checkEnds(file vfs.File, s *segment) error {
	e, err := readHeader(file, s.first)
	switch {
	case err != nil:
		return err
	case e.unfit != nil:
		return damageIf(e.unfit)
	case e.from != s.from():
		return fmt.Errorf("%w: the segment's header has the wrong start position", ErrCorrupt)
	}
	return nil
}

// damagedAfter splits the segment that contains entry at+1, unless the segment turns out to be
// valid. next is then the segment's last entry.
func (j *Journal) damagedAfter(at uint64, reason error) (next uint64, err error) {
	j.mending.Lock()
	defer j.mending.Unlock()
	j.mu.RLock()
	i, gone := j.segmentOf(at+1, j.beginning.Sequence)
	if gone != nil {
		j.mu.RUnlock()
		return at, nil
	}
	s, copied := j.segments[i], *j.segments[i]
	j.mu.RUnlock()
	err = j.recheck(&copied)
	if !errors.Is(err, ErrCorrupt) {
		return at, err
	}
	reason = fmt.Errorf("segment %s: %w", segmentName(s.first, suffix), reason)
	err = j.split(s, reason)
	if err != nil { // err is not wrapped, so that a full disk does not hide the damage
		reason = fmt.Errorf("%w; the segment is not repaired yet: %s", reason, err.Error())
	}
	return copied.until().Sequence, reason
}

// recheck fails with ErrCorrupt if a segment is damaged. It reads the whole segment without its
// index points, because the index points may be what is damaged.
func (j *Journal) recheck(s *segment) error {
	f, err := j.fs.OpenFile(j.path(s.first), os.O_RDONLY, 0)
	if err != nil {
		return damageIf(err)
	}
	defer f.Close()
	err = checkEnds(f, s)
	if err != nil {
		return err
	}
	found, err := j.readAgain(s, f)
	if err != nil {
		return err
	}
	if found.fault == nil && s.points == nil {
		j.savePoints(found)
	}
	return found.fault
}
