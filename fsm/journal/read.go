package journal

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sort"

	"github.com/ballastdb/ballast/internal/vfs"
)

// Cursor reads entries. It keeps the last file open, so it must be closed. One goroutine may use it
// at a time.
type Cursor struct {
	j       *Journal
	file    vfs.File
	segment *segment // of the open file
	cuts    uint64   // the journal's cuts when the file was opened
	keeps   bool     // see KeepingCursor

	// buf has the open file from the offset bufAt on. last is the offset of the last block, or 0.
	buf         []byte
	bufAt, last int64
	// onward is the entry after those that readOn has read last, and ahead how many bytes it reads
	// from there.
	onward, ahead uint64

	// Index points of the open file, if its segment is full: see indexpoints.go.
	points vfs.File // nil: not open
	seed   uint32
	two    [2 * indexPointLen]byte
	found  *segment // nil: the index points file is usable

	// For a compressed file: see compressed.go.
	stored       uint64 // as in its segment
	table, plain []byte
	rows         []row
	codec        codec
}

// Cursor returns a new cursor.
func (j *Journal) Cursor() *Cursor { return &Cursor{j: j} }

// Close closes the cursor's file.
func (c *Cursor) Close() error {
	if c.keeps {
		c.keeps = false
		c.j.release()
	}
	return c.closeFile()
}

func (c *Cursor) closeFile() error {
	var err error
	if c.points != nil {
		err = c.points.Close()
	}
	if c.file != nil {
		err = errors.Join(err, c.file.Close())
	}
	c.file, c.points, c.found = nil, nil, nil
	c.last = 0
	return err
}

// Entry returns the entry with a sequence number, counted from 1. It is valid until the next call.
// The chain is checked around it. Entry fails with ErrNotFound if the journal does not have it,
// with ErrExpired if it lies before the beginning, with ErrMissing if it lies in a hole, and with
// ErrCorrupt if it is damaged.
func (c *Cursor) Entry(sequence uint64) ([]byte, error) {
	b, err := c.block(sequence)
	if err != nil {
		return nil, c.j.report(sequence, err)
	}
	var found []byte
	err = c.j.walk(b, func(pos Position, entry []byte) {
		if pos.Sequence == sequence {
			found = entry
		}
	})
	return found, c.j.report(sequence, err)
}

// position returns where an entry ends. The entries after it may be torn, because the owner
// continues there.
func (c *Cursor) position(sequence uint64) (found Position, err error) {
	b, err := c.block(sequence)
	if err != nil {
		return Position{}, err
	}
	err = c.j.walk(b, func(pos Position, _ []byte) {
		if pos.Sequence == sequence {
			found = pos
		}
	})
	if found.Sequence == sequence && errors.Is(err, ErrCorrupt) {
		err = nil
	}
	return found, err
}

// block is the entries from one index point to the next, or to the end.
type block struct {
	from, to Position
	data     []byte
}

// block reads the block that contains an entry.
func (c *Cursor) block(sequence uint64) (block, error) { return c.blocks(sequence, 0) }

// blocks reads the block that contains an entry, and in the same read the next ones of its segment,
// up to about this many bytes and never twice as many.
func (c *Cursor) blocks(sequence, about uint64) (block, error) {
	s, b, err := c.locate(sequence)
	if err != nil {
		return block{}, err
	}
	if s.compressed() {
		b, err = c.expand(&s, sequence, about)
		return b, errors.Join(c.j.unchanged(c.cuts), err)
	}
	if n := about / max(b.to.Bytes-b.from.Bytes, 1); n > 1 {
		cuts, opened := c.cuts, c.segment
		now, last, err := c.locate(min(b.from.Sequence+n*indexInterval, s.until().Sequence))
		if err != nil || c.cuts != cuts || c.segment != opened || now.compressed() || last.to.Bytes-b.from.Bytes >= 2*about {
			return c.block(sequence)
		}
		b.to = last.to
	}
	offset := int64(headerLen + b.from.Bytes - s.start)
	end := offset + int64(b.to.Bytes-b.from.Bytes)
	if b.data, err = c.readBlock(offset, end); err != nil && !errors.Is(err, io.EOF) {
		return block{}, damageIf(fmt.Errorf("entry %d cannot be read: %w", sequence, err))
	} else if err != nil {
		err = fmt.Errorf("%w: entry %d: the segment file is shorter than %d bytes", ErrCorrupt, sequence, end)
		return block{}, errors.Join(c.j.unchanged(c.cuts), err)
	}
	return b, c.j.unchanged(c.cuts)
}

// readBehind is the most that a cursor reads at once while it goes backward.
const readBehind = 1 << 20

// readBlock reads a part of the open file. The kernel reads ahead only forward. So while each block
// lies just before the last one, each read takes twice as much as the one before.
func (c *Cursor) readBlock(offset, end int64) ([]byte, error) {
	backward := end == c.last
	if !backward || offset < c.bufAt {
		c.bufAt = offset
		if backward {
			c.bufAt = max(0, min(offset, end-int64(min(2*len(c.buf), readBehind))))
		}
		c.last = 0
		n := int(end - c.bufAt)
		c.buf = slices.Grow(c.buf[:0], n)[:n]
		if _, err := c.file.ReadAt(c.buf, c.bufAt); err != nil {
			return nil, err
		}
	}
	c.last = offset
	return c.buf[offset-c.bufAt : end-c.bufAt], nil
}

// locate opens the segment that contains an entry. In a plain one it also finds the block.
func (c *Cursor) locate(sequence uint64) (segment, block, error) {
	s, b, err := c.open(sequence)
	if err == nil && s.points == nil && !s.compressed() {
		b, err = c.between(&s, sequence)
	}
	return s, b, err
}

// open opens the segment that contains an entry. It opens a file of its own by name, even if the
// writer has the segment open. It does so under the lock, so that the name still means the segment
// that was found. It also looks up the block in the newest segment, because that one's index points
// change.
func (c *Cursor) open(sequence uint64) (s segment, b block, err error) {
	j := c.j
	j.mu.RLock()
	defer j.mu.RUnlock()
	beginning := j.beginning.Sequence
	if c.keeps {
		beginning = 0
	}
	i, err := j.segmentOf(sequence, beginning)
	if err != nil {
		return s, b, err
	}
	s = *j.segments[i]
	if c.file == nil || c.segment != j.segments[i] || c.cuts != j.cuts || c.stored != s.stored {
		if err := c.closeFile(); err != nil {
			return s, b, err
		}
		f, err := j.fs.OpenFile(j.path(s.first), os.O_RDONLY, 0)
		if err != nil {
			return s, b, damageIf(err)
		}
		c.file, c.segment = f, j.segments[i]
		c.cuts = j.cuts
		c.stored, c.seed = s.stored, pointsSeed(s.from())
	}
	if s.points != nil {
		b, err = s.block(sequence)
	}
	return s, b, err
}

// segmentOf returns the index of the segment that contains an entry. It fails with ErrNotFound if
// there is no such entry, with ErrMissing if it lies in a hole, and with ErrExpired if it lies
// before beginning. The caller holds mu.
func (j *Journal) segmentOf(sequence, beginning uint64) (int, error) {
	if sequence == 0 || sequence > j.end.Sequence {
		return 0, fmt.Errorf("%w: sequence %d is outside the range %d to %d", ErrNotFound, sequence, j.beginning.Sequence+1, j.end.Sequence)
	}
	if sequence <= beginning {
		return 0, &ExpiredError{j.beginning}
	}
	i := sort.Search(len(j.segments), func(i int) bool { return j.segments[i].first > sequence })
	var after Position
	if i > 0 {
		if after = j.segments[i-1].until(); sequence <= after.Sequence {
			return i - 1, nil
		}
	}
	if sequence <= j.beginning.Sequence {
		return 0, &ExpiredError{j.beginning} // its file is gone as well
	}
	return 0, &MissingError{Hole{After: later(after, j.beginning.Position), Until: j.segments[i].from()}}
}

// Cuts returns how often the journal was cut or replaced.
func (j *Journal) Cuts() uint64 {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.cuts
}

// unchanged returns ErrReplaced if the journal was cut or replaced since its counter was cuts.
func (j *Journal) unchanged(cuts uint64) error {
	j.mu.RLock()
	defer j.mu.RUnlock()
	if j.cuts != cuts {
		return ErrReplaced
	}
	return nil
}

// walk yields a block's entries, each with the position after it, and checks that the chain leads
// from one end to the other. Use what it yielded only if it returns nil.
func (j *Journal) walk(b block, yield func(Position, []byte)) error {
	pos, rest := b.from, b.data
	for len(rest) > 0 {
		n, err := j.format.Size(rest)
		if err == nil && (n <= 0 || n > len(rest)) {
			err = errors.New("torn entry")
		}
		if err == nil {
			pos.Hash, err = j.format.Chain(pos.Hash, pos.Sequence+1, rest[:n])
		}
		if err != nil {
			return fmt.Errorf("%w: entry %d at byte %d: %w", ErrCorrupt, pos.Sequence+1, pos.Bytes, err)
		}
		pos.Sequence++
		pos.Bytes += uint64(n)
		yield(pos, rest[:n:n])
		rest = rest[n:]
	}
	if pos != b.to {
		return fmt.Errorf("%w: entries %d to %d end with hash %016x, want them to end at entry %d with hash %016x", ErrCorrupt,
			b.from.Sequence+1, pos.Sequence, pos.Hash, b.to.Sequence, b.to.Hash)
	}
	return nil
}
