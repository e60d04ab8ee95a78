package offline

import (
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/copies"
)

// RangesOf returns the entries that lie in holes.
func RangesOf(holes []journal.Hole) (list copies.Ranges) {
	for _, h := range holes {
		list = append(list, copies.Range{First: h.After.Sequence + 1, Last: h.Until.Sequence})
	}
	return list
}

// holding returns the history on the disk. The raft log has the entries after the snapshot, so only
// those before it can be missing. The journal must have been read.
func (l *Report) holding() copies.Holding {
	end, needed := l.Journal.End.Sequence, l.Needed.Sequence
	h := copies.Holding{End: max(end, needed)}
	for _, r := range append(RangesOf(l.Journal.Holes), copies.Range{First: end + 1, Last: needed}) {
		r.Last = min(r.Last, needed)
		if r.First <= r.Last {
			h.Missing = append(h.Missing, r)
		}
	}
	return h
}

// Holders returns the members that were seen with entries of the history that s lacks.
func (r *Recovery) Holders(s *Survivor) (list []*Survivor) {
	for _, other := range r.All() {
		if other.History.CanFill(s.History) {
			list = append(list, other)
		}
	}
	return list
}

// LossOfStart says what is lost if the survivor and the running members go on as a majority.
func (r *Recovery) LossOfStart() string {
	var held []copies.Holding
	for _, s := range r.All() {
		if s.Running || s == r.Survivor {
			held = append(held, s.History)
		}
	}
	if tally := copies.Count(held); tally.Least == 0 {
		return "no balance is lost, but keep all other disks: they may have the only copy of " + tally.LostText()
	}
	return "nothing is lost"
}
