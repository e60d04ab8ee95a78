package journal

// Listener is notified of changes to a journal's entries. The goroutine that makes the change calls
// it and waits, so a Listener must not call the journal.
type Listener interface {
	// Placed: the journal continues after an entry, and everything that followed it is gone.
	Placed(after uint64)
	// Appended: these entries follow the one numbered after, which was the newest, and end with the
	// one numbered until. The slice belongs to the journal again when Appended returns.
	Appended(after, until uint64, entries []byte)
	// Changed: entries were filled in or set aside.
	Changed()
	// Expired: the journal's beginning has moved forward.
	Expired()
}

// Listen adds a listener. Call it before the journal changes for the first time.
func (j *Journal) Listen(l Listener) { j.listener = append(j.listener, l) }

// listeners passes each notification on to several listeners.
type listeners []Listener

func (all listeners) Placed(after uint64) {
	for _, l := range all {
		l.Placed(after)
	}
}

func (all listeners) Appended(after, until uint64, entries []byte) {
	for _, l := range all {
		l.Appended(after, until, entries)
	}
}

func (all listeners) Changed() {
	for _, l := range all {
		l.Changed()
	}
}

func (all listeners) Expired() {
	for _, l := range all {
		l.Expired()
	}
}

// Next reads the entries from after+1 on, at most up to the next index point, and returns where
// they end. The entries are valid until the next call. It fails like Entry.
func (c *Cursor) Next(after uint64) (entries []byte, until Position, err error) {
	b, err := c.block(after + 1)
	if err != nil {
		return nil, until, c.j.report(after+1, err)
	}
	from := b.from
	err = c.j.walk(b, func(pos Position, _ []byte) {
		if pos.Sequence == after {
			from = pos
		}
	})
	return b.data[from.Bytes-b.from.Bytes:], b.to, c.j.report(after+1, err)
}
