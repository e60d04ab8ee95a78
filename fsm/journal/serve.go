package journal

import "errors"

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

// Send passes on what ReadEntries would return without its limit of MaxRead, in pieces of whole
// entries. send may keep them. The entries are plain, however their segment stores them.
func (j *Journal) Send(after uint64, maxBytes int, send func(entries []byte) error) (err error) {
	c := j.Cursor()
	defer func() { err = errors.Join(err, c.Close()) }()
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
		err = send(entries)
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
