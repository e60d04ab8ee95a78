package ids

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// Reset forgets all that is not in the tables, and takes the default settings.
func (s *Store) Reset() {
	s.log = Log{}
	s.marks = Marks{}
	s.lookups = historyLookup{}
	s.configure(format.DefaultSettings())
	s.horizons.slots = map[scope]uint64{}
	s.byKey = page.NewIndex()
	s.byKey.LetGo(s.done.live)
	s.done.index = s.byKey
	s.byRefusedKey = s.byKey.Alike()
	s.byCall = callIndex{}
	s.done.ahead = 0
	s.lateUntil = 0
	for b := range s.refused {
		s.refused[b].index = s.byRefusedKey
		s.refused[b].ahead = 0
	}
}

// ErrRecords means that the loaded records contradict each other.
var ErrRecords = errors.New("the stored operation ids are invalid")

// yieldRecords is the number of records read between two calls of a page.YieldFunc.
const yieldRecords = 512

func yieldAt(pos uint64, yield page.YieldFunc) error {
	if pos%yieldRecords != 0 {
		return nil
	}
	return yield()
}

// Rebuild derives the indexes after the tables were loaded. An error is the crew's or wraps
// ErrRecords.
func (s *Store) Rebuild(log Log, v format.Settings, marks Marks, crew page.Crew) error {
	s.Reset()
	s.log = log
	s.marks = marks
	s.configure(v)
	if err := cmp.Or(s.rebuildLookups(), s.rebuildQueues()); err != nil {
		return fmt.Errorf("%w: %w", ErrRecords, err)
	}
	s.lateUntil = s.done.Tail() // a key does not show how its id ends
	if err := s.byKey.Build(crew, s.done.Len(), s.doneKey); err != nil {
		return err
	}
	return crew.Do(1, func(_ int, yield page.YieldFunc) error {
		if err := s.rebuildHorizons(yield); err != nil {
			return err
		}
		return s.rebuildRefusals(yield)
	})
}

func (s *Store) rebuildQueues() error {
	for i := range Queues {
		rec, q := s.queues.Get(uint64(i)), s.queue(i)
		head, tail := le.Uint64(rec[8:]), le.Uint64(rec[16:])
		q.ahead = le.Uint64(rec[24:])
		if head == tail { // an empty queue has no page that shows its position
			if err := q.Reset(tail); err != nil {
				return fmt.Errorf("queue %d: %w", i, err)
			}
		}
		if q.Head() != head || q.Tail() != tail {
			return fmt.Errorf("queue %d holds positions %d to %d, but its record says %d to %d", i, q.Head(), q.Tail(), head, tail)
		}
	}
	return nil
}

// doneKey is the page.KeyFunc of the operations that took effect.
func (s *Store) doneKey(i uint64) (hash, locator uint64, err error) {
	pos := s.done.Head() + i
	r := record(s.done.Get(pos))
	switch {
	case !r.applied():
		return 0, 0, fmt.Errorf("%w: the id at position %d in the queue of applied operations has code %d", ErrRecords, pos, r.code())
	case s.forgotten(r) || r.isText():
		return 0, page.NoLocator, nil
	}
	return r.hash(s.byKey), s.done.locator(pos), nil
}

// rebuildRefusals indexes the refusals that are not forgotten: the newest normal record of each id
// that has not taken effect, and the newest exact record of each payload. Before cluster version 2,
// records with the same id and payload are in one queue, in order, and only the last of them can
// have taken effect. From then on, a record that was replaced is marked as overruled.
func (s *Store) rebuildRefusals(yield page.YieldFunc) error {
	for b := range s.refused {
		q := &s.refused[b]
		for pos := q.Head(); pos < q.Tail(); pos++ {
			if err := yieldAt(pos, yield); err != nil {
				return err
			}
			r := record(q.Get(pos))
			if r.applied() || r.cell() >= Cells || BucketOf(r.cell()) != b {
				return fmt.Errorf("%w: the id at position %d of bucket %d has code %d and cell %d", ErrRecords, pos, b, r.code(), r.cell())
			}
			if !s.forgotten(r) && !r.isText() && !r.overruled() {
				s.rebuildRefused(r, q.locator(pos))
			}
		}
	}
	return nil
}

func (s *Store) rebuildRefused(r record, at uint64) {
	p, hash := s.probeRecord(r)
	_, done := s.byKey.Find(hash, p.sameDone)
	switch {
	case !r.exact() && done:
		return
	case r.exact() && p.exact != nil:
		s.unindexRefusal(p.exact, hash, p.exactAt)
	case !r.exact() && p.normal != nil:
		s.unindexRefusal(p.normal, hash, p.normalAt)
	}
	s.indexRefusal(r, hash, at)
}

func (s *Store) probeRecord(r record) (p probe, hash uint64) { return s.probeKey(r.key(), r.payload) }
