package sums

import (
	"cmp"

	"github.com/ballastdb/ballast/fsm/format"
)

// sweep reads the records of many accounts, from summaries where it can. An account's records come
// oldest first. A net record stands for each piece that counts wholly after the period.
type sweep struct {
	*view
	period *Period
	// wants reports whether an account's records are needed, and whether their codes are.
	wants func(slot uint32) (records, codes bool)
	take  func(slot uint32, r *record)
}

// journalCost is how many times as much an entry costs from the journal as from a summary.
const journalCost = 8

// run passes on the records of all entries above after.
func (s *sweep) run(after uint64) (err error) {
	c := cursor{catalog: &s.store.catalog, ahead: groupBytes}
	defer c.Close()
	for least := s.store.cfg.SummaryEntries; err == nil && after < s.Sequence; {
		in := span{after, min(s.Sequence, (after/least+1)*least)}
		if c.open(after+1) && (c.last-after)*journalCost >= c.entries() {
			in.last = min(s.Sequence, c.last)
			err = s.fromSummary(&c, in)
		} else {
			err = s.fromJournal(in, key{})
		}
		after = in.last
	}
	return err
}

// fromSummary reads the open summary. If that turns out to be damaged, the journal gives the rest.
func (s *sweep) fromSummary(c *cursor, in span) error {
	var done key
	for p, ok := c.seek(done); ok; p, ok = c.next() {
		if p == nil {
			return nil
		}
		var records []record
		if wanted, _ := s.wants(p.slot); wanted && p.net.sequence > in.after {
			if records, ok = c.read(p, in, s.period.endsBefore(p)); !ok {
				break
			}
		}
		for i := range records {
			records[i].expireCode(s.Beginning.Sequence)
			s.take(p.slot, &records[i])
		}
		if err := s.step(1 + len(records)); err != nil {
			return err
		}
		done = p.last()
	}
	return s.fromJournal(in, done)
}

// fromJournal reads entries, and leaves out the records with keys up to done.
func (s *sweep) fromJournal(in span, done key) (err error) {
	var e format.Entry
	var slots [2 + format.MaxLevels]uint32
	for sequence := in.after + 1; sequence <= in.last; sequence++ {
		if err := cmp.Or(s.step(1), s.reader.Read(sequence, &e)); err != nil {
			return err
		}
		for _, slot := range appendSlots(slots[:0], &e) {
			wanted, withCode := s.wants(slot)
			if !wanted || done.compare(key{slot, sequence}) >= 0 {
				continue
			}
			var code entryCode
			if withCode {
				s.codes.note(&e)
				if code, err = s.codeIn(s.period, &e); err != nil {
					return err
				}
			}
			records := s.recordsOf(&e, slot, code)
			for i := range records {
				s.take(slot, &records[i])
			}
		}
	}
	return nil
}
