package journal

// Around reads an entry together with its neighbours between two index points, which costs the same
// as reading it alone. It appends them to entries, oldest first, and returns the sequence number of
// the first. They are valid until the next call. It fails like Entry.
func (c *Cursor) Around(sequence uint64, entries [][]byte) (_ [][]byte, first uint64, err error) {
	b, err := c.block(sequence)
	if err == nil {
		err = c.j.walk(b, func(_ Position, entry []byte) { entries = append(entries, entry) })
	}
	return entries, b.from.Sequence + 1, c.j.report(sequence, err)
}
