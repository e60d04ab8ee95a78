package ids

import (
	"cmp"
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
	s.indexDone(page.NewIndex())
	s.byRefusedKey = s.byKey.Alike(0)
	s.byCall = callIndex{}
	s.done.ahead = 0
	for b := range s.refused {
		s.refused[b].index = s.byRefusedKey
		s.refused[b].ahead = 0
	}
}

// Rebuild derives the indexes after the tables were loaded. It calls pause for each record, and
// returns its error, or one that says what is wrong with the records.
func (s *Store) Rebuild(log Log, v format.Settings, marks Marks, pause func() error) error {
	s.Reset()
	s.log = log
	s.marks = marks
	s.configure(v)
	if err := cmp.Or(s.rebuildLookups(), s.rebuildQueues()); err != nil {
		return err
	}
	if err := s.rebuildHorizons(pause); err != nil {
		return err
	}
	return s.rebuildKeys(pause)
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
			return fmt.Errorf("queue %d holds positions %d to %d, its record says %d to %d", i, q.Head(), q.Tail(), head, tail)
		}
	}
	return nil
}

// rebuildKeys indexes the records that are not forgotten: the newest normal record of each id, and
// the newest exact record of each payload. Before cluster version 2, records with the same id and
// payload are in one queue, in order, and only the last of them can have taken effect. From then
// on, a record that was replaced is marked as overruled.
func (s *Store) rebuildKeys(pause func() error) error {
	for b := range s.refused {
		q := &s.refused[b]
		for pos := q.Head(); pos < q.Tail(); pos++ {
			if err := pause(); err != nil {
				return err
			}
			r := record(q.Get(pos))
			if r.applied() || r.cell() >= Cells || BucketOf(r.cell()) != b {
				return fmt.Errorf("the id at position %d of bucket %d has code %d and cell %d", pos, b, r.code(), r.cell())
			}
			if !s.forgotten(r) && !r.isText() && !r.overruled() {
				s.rebuildRefused(r, q.locator(pos))
			}
		}
	}
	s.indexDone(s.byRefusedKey.Alike(s.done.Len()))
	for pos := s.done.Head(); pos < s.done.Tail(); pos++ {
		if err := pause(); err != nil {
			return err
		}
		r := record(s.done.Get(pos))
		if !r.applied() {
			return fmt.Errorf("the id at position %d of those that took effect has code %d", pos, r.code())
		}
		if s.forgotten(r) || r.isText() {
			continue
		}
		s.byKey.Insert(r.hash(s.byKey), s.done.locator(pos))
		if p, hash := s.probeRecord(r); p.normal != nil {
			s.byRefusedKey.Delete(hash, p.normalAt)
		}
	}
	return nil
}

func (s *Store) rebuildRefused(r record, at uint64) {
	p, hash := s.probeRecord(r)
	switch {
	case r.exact() && p.exact != nil:
		s.unindexRefusal(p.exact, hash, p.exactAt)
	case !r.exact() && p.normal != nil:
		s.unindexRefusal(p.normal, hash, p.normalAt)
	}
	s.indexRefusal(r, hash, at)
}

// indexDone makes x the index of operations that took effect.
func (s *Store) indexDone(x *page.Index) {
	x.LetGo(s.done.live)
	s.byKey, s.done.index = x, x
}

func (s *Store) probeRecord(r record) (p probe, hash uint64) { return s.probeKey(r.key(), r.payload) }
