package journal

// Around reads an entry together with its neighbours between two index points, which costs the same
// as reading it alone. It appends them to entries, oldest first, and returns the sequence number of
// the first. They are valid until the next call. It fails like Entry. A cursor that goes forward
// gets more of the following entries.
func (c *Cursor) Around(sequence uint64, entries [][]byte) (_ [][]byte, first uint64, err error) {
	before := len(entries)
	b, err := c.readOn(sequence, func(b block) error {
		entries = entries[:before]
		return c.j.walk(b, func(_ Position, entry []byte) { entries = append(entries, entry) })
	})
	return entries, b.from.Sequence + 1, c.j.report(sequence, err)
}

// readAheadBytes is the most that readOn reads at once.
const readAheadBytes = 32 << 10

// readOn reads the block that contains an entry, and checks it with walk. While each call continues
// where the last one ended, it reads as much again, because a single block costs more in system
// calls than in checks. Only the entry's own block can make it fail.
func (c *Cursor) readOn(sequence uint64, walk func(block) error) (block, error) {
	if sequence != c.onward {
		c.ahead = 0
	}
	for {
		b, err := c.blocks(sequence, c.ahead)
		if err == nil {
			err = walk(b)
		}
		if err == nil {
			c.onward = b.to.Sequence + 1
			c.ahead = min(c.ahead+uint64(len(b.data)), readAheadBytes)
		}
		if err == nil || c.ahead == 0 {
			return b, err
		}
		c.ahead = 0
	}
}
