package ledger

import (
	"errors"
	"fmt"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// beginningBytes is the length of an encoded beginning: sequence 8 | bytes 8 | hash 16 | time 8.
const beginningBytes = 40

func encodeBeginning(b []byte, f *Beginning) {
	_ = b[beginningBytes-1]
	le.PutUint64(b, f.Sequence)
	le.PutUint64(b[8:], f.Bytes)
	le.PutUint64(b[16:], f.Hash[0])
	le.PutUint64(b[24:], f.Hash[1])
	putI64(b[32:], f.Time)
}

func decodeBeginning(b []byte) Beginning {
	return Beginning{
		Sequence: le.Uint64(b), Bytes: le.Uint64(b[8:]), Hash: page.Digest{le.Uint64(b[16:]), le.Uint64(b[24:])}, Time: i64(b[32:]),
	}
}

// ErrExpire: the requested beginning is not allowed, and nothing has expired.
var ErrExpire = errors.New("cannot expire history")

// Beginning returns where the journal begins.
func (s *State) Beginning() Beginning { return s.meta.beginning }

// Expire raises the journal's beginning. It fails with ErrExpire if the new beginning is not above
// the current one, if no entry would remain, or if it would remove an entry within the id window. A
// caller that is unsure about a recent operation must still be able to look it up.
func (s *State) Expire(index uint64, now int64, to Beginning) error {
	s.begin(index, now)
	err := s.mayExpire(&to)
	if err == nil {
		s.meta.beginning = to
	}
	s.flush()
	return err
}

// AcceptLoss raises the journal's beginning past entries that no member has. Unlike with Expire,
// they may be within the id window, and may be all entries. It fails with ErrExpire if the new
// beginning is not within the journal.
func (s *State) AcceptLoss(index uint64, now int64, to Beginning) error {
	s.begin(index, now)
	defer s.flush()
	from := &s.meta.beginning
	if to.Sequence <= from.Sequence || to.Bytes <= from.Bytes || !s.meta.withinJournal(&to) {
		return fmt.Errorf("%w: entry %d is not among the entries %d to %d", ErrExpire, to.Sequence, from.Sequence+1, s.meta.sequence)
	}
	*from = to
	return nil
}

func (s *State) mayExpire(to *Beginning) error {
	from, youngest := &s.meta.beginning, s.ids.WindowStart()
	switch {
	case to.Sequence <= from.Sequence || to.Bytes <= from.Bytes:
		return fmt.Errorf("%w: the oldest entry is already %d, so it cannot be advanced to %d", ErrExpire, from.Sequence+1, to.Sequence+1)
	case to.Sequence >= s.meta.sequence || to.Bytes >= s.meta.bytes:
		return fmt.Errorf("%w: the newest entry is %d, so the history cannot start at entry %d", ErrExpire, s.meta.sequence, to.Sequence+1)
	case to.Time > youngest:
		return fmt.Errorf("%w: entry %d is dated %s, within the id window, which begins at %s", ErrExpire, to.Sequence+1,
			time.Unix(0, to.Time).UTC().Format(time.RFC3339), time.Unix(0, youngest).UTC().Format(time.RFC3339))
	}
	return nil
}

func (m *meta) withinJournal(f *Beginning) bool {
	atEnd := f.Sequence == m.sequence && f.Bytes == m.bytes
	return f.Sequence > 0 && f.Time <= m.logTime && (atEnd || f.Sequence < m.sequence && f.Bytes < m.bytes)
}

// checkBeginning rejects a beginning that neither Expire nor AcceptLoss could have set.
func (m *meta) checkBeginning() error {
	f := &m.beginning
	if *f != (Beginning{}) && !m.withinJournal(f) {
		return stateError("the journal begins after entry %d, byte %d, but ends at entry %d, byte %d", f.Sequence, f.Bytes, m.sequence, m.bytes)
	}
	return nil
}
