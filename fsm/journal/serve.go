package journal

import (
	"bytes"
	"errors"
)

// MaxRead is the largest number of bytes that ReadEntries returns.
const MaxRead = 4 << 20

// ReadEntries reads whole, checked entries from after+1 on.
// It returns at most maxBytes, but at least one entry. At the end of the journal it
// returns none. It fails with ErrMissing if the next entry lies in a hole here too, with
// ErrNotFound if after is beyond the end of the journal, and with ErrCorrupt if the next entry is
// damaged.
func (j *Journal) ReadEntries(after uint64, maxBytes int) ([]byte, error) {
	c := j.Cursor()
	b, err := c.Following(after, maxBytes)
	if err = errors.Join(err, c.Close()); err != nil {
		return nil, err
	}
	return b, nil
}

// Following does the same as ReadEntries for a reader that continues: the cursor's file stays open.
// The caller may keep the result.
func (c *Cursor) Following(after uint64, maxBytes int) ([]byte, error) {
	if after == c.j.End().Sequence {
		return nil, nil
	}
	b, _, err := c.following(after, min(maxBytes, MaxRead))
	return b, c.j.report(after+1, err)
}

// MaxPiece is the largest number of bytes that Send passes on at once.
const MaxPiece = 512 << 10

// Request says what Send should send.
type Request struct {
	// After is the position before the first entry. If only its sequence number is known, files
	// that were set aside are of no use.
	After Position
	// MaxBytes limits the entries, but at least one is sent.
	MaxBytes int
	// FilesThrough asks for the file of a compressed segment instead of entries, if the segment
	// begins right after After and ends at or before this entry. 0: entries only.
	FilesThrough uint64
}

// Piece is what Send passes on at once.
type Piece struct {
	// Data is whole, checked entries if FileSize is 0. Otherwise it is the part of a compressed
	// segment's file that begins at Offset, and only the receiver checks it.
	Data             []byte
	Offset, FileSize uint64
}

// Send passes on a part of the journal for another member's Filler. send may keep the pieces. If
// the first entry lies in a hole, Send looks for it in the files that were set aside. It fails like
// ReadEntries.
func (j *Journal) Send(r Request, send func(Piece) error) (err error) {
	c, after := j.Cursor(), r.After.Sequence
	defer func() { err = errors.Join(err, c.Close()) }()
	s, _, err := c.open(after + 1)
	switch until := s.until(); {
	case errors.Is(err, ErrMissing):
		return j.sendSetAside(r, err, send)
	case err != nil || r.FilesThrough == 0:
	case s.compressed() && s.first == after+1 && until.Sequence <= r.FilesThrough:
		return c.sendFile(&s, send)
	case r.After.Bytes < until.Bytes: // so that the next request begins with a segment
		r.MaxBytes = int(min(uint64(r.MaxBytes), until.Bytes-r.After.Bytes))
	}
	return c.sendEntries(after, r.MaxBytes, send)
}

// sendFile passes on the open file of a compressed segment.
func (c *Cursor) sendFile(s *segment, send func(Piece) error) error {
	size := s.stored
	for at := uint64(0); at < size; at += MaxPiece {
		part := make([]byte, min(MaxPiece, size-at))
		_, err := tolerantFile{c.file}.ReadAt(part, int64(at))
		if err != nil {
			return c.j.report(s.first, damageIf(err))
		}
		err = send(Piece{Data: part, Offset: at, FileSize: size})
		if err != nil {
			return err
		}
	}
	return nil
}

// sendSetAside passes on the entries of the first file that was set aside and has the next entry.
// If there is none, it returns missing.
func (j *Journal) sendSetAside(r Request, missing error, send func(Piece) error) error {
	names, err := j.fs.ReadDir(j.dir)
	for _, first := range numbered(names, damagedSuffix) {
		sent, failed := j.sendRemains(first, r, send)
		if sent {
			return failed
		}
		err = errors.Join(err, failed)
	}
	return errors.Join(missing, err)
}

// sendRemains passes on intact entries of one file, and reports whether there were any.
func (j *Journal) sendRemains(first uint64, r Request, send func(Piece) error) (sent bool, err error) {
	file, err := j.openRemains(j.pathOf(first, damagedSuffix), first)
	if err != nil {
		return false, err
	}
	defer file.close()
	for at, left := r.After, max(r.MaxBytes, 1); left > 0 && err == nil; sent = true {
		var entries []byte
		entries, at, err = file.following(at, uint64(left))
		if len(entries) == 0 || len(entries) > left && sent {
			break
		}
		left -= len(entries)
		err = send(Piece{Data: bytes.Clone(entries)})
	}
	return sent, err
}

// sendEntries passes on what ReadEntries would return without its limit of MaxRead.
func (c *Cursor) sendEntries(after uint64, maxBytes int, send func(Piece) error) error {
	j := c.j
	for left := maxBytes; after != j.End().Sequence; {
		entries, until, err := c.following(after, min(left, MaxPiece))
		if err != nil {
			return j.report(after+1, err)
		}
		if len(entries) > left && left < maxBytes {
			return nil
		}
		after = until
		left -= len(entries)
		err = send(Piece{Data: entries})
		if err != nil || left <= 0 {
			return err
		}
	}
	return nil
}

// readAhead is about how much following reads at once.
const readAhead = 128 << 10

// following returns entries, and the sequence number of the last one.
func (c *Cursor) following(after uint64, maxBytes int) (entries []byte, until uint64, err error) {
	until = after
	singly := false // after a failure, to get all blocks before the damage
	for full := false; !full; {
		room := uint64(max(maxBytes-len(entries), 0))
		about := min(room, readAhead)
		if singly {
			about = 0
		}
		b, err := c.blocks(until+1, about)
		from, to := b.from, b.from
		if err == nil {
			err = c.j.walk(b, func(pos Position, _ []byte) {
				switch {
				case pos.Sequence <= until:
					from, to = pos, pos
				case pos.Bytes-from.Bytes <= room || pos.Sequence == after+1:
					to = pos
				}
			})
		}
		switch {
		case errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrReplaced) && !singly:
			singly = true
			continue
		case err != nil:
			return entries, until, unlessSome(entries, err)
		case entries == nil && len(b.data) > readAhead/2: // more is likely to follow
			entries = make([]byte, 0, room)
		}
		entries = append(entries, b.data[from.Bytes-b.from.Bytes:to.Bytes-b.from.Bytes]...)
		until, full = to.Sequence, to != b.to
	}
	return entries, until, nil
}

// unlessSome hides an error while there are entries to return. The next read meets the error again.
func unlessSome(entries []byte, err error) error {
	if len(entries) > 0 && !errors.Is(err, ErrReplaced) {
		return nil
	}
	return err
}
