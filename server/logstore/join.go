package logstore

import (
	"fmt"
	"iter"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Source is a stopped member's part in a Join.
type Source struct {
	Log *SalvagedLog
	// SnapshotIndex and SnapshotTerm are those of its newest snapshot, or 0.
	SnapshotIndex, SnapshotTerm uint64
	// Applied is an index up to which its own log is known to be committed, or 0.
	Applied uint64
}

// Joined is one valid log that is made of the intact entries of several members.
type Joined struct {
	// SnapshotIndex is that of the newest snapshot, which the log continues.
	SnapshotIndex uint64
	// First is the index of the first entry, or Last+1 if there is none.
	First uint64
	// Last and LastTerm are those of the last entry, or of the snapshot.
	Last, LastTerm uint64
	// Beyond is the last index of the most up-to-date log. If it is above Last, no member has a
	// usable copy of the entry after Last.
	Beyond uint64

	sources []Source
	line    lineage
}

// Join joins logs by index and term. It follows the most up-to-date log, as an election would, from
// the newest snapshot on. It takes an entry from another log only if it is certain to be the same
// one, and ends before the first entry for which there is none.
func Join(sources []Source) (*Joined, error) {
	var snapshot location
	for _, s := range sources {
		if s.SnapshotIndex > snapshot.index {
			snapshot = location{index: s.SnapshotIndex, term: s.SnapshotTerm}
		}
	}
	var logs [][]location
	committed, candidates := []location{snapshot}, [][]location{{snapshot}}
	for _, s := range sources {
		log := s.Log.locations
		logs, committed = append(logs, log), append(committed, location{index: s.SnapshotIndex, term: s.SnapshotTerm})
		if slices.ContainsFunc(log, snapshot.contradicts) {
			continue
		}
		candidates = append(candidates, log)
		if at := position(log, s.Applied+1); at > 0 && log[at-1].index > s.SnapshotIndex {
			committed = append(committed, log[at-1])
		}
	}
	// A log may end with a higher term than the committed entries, and still lack them.
	newest := slices.MaxFunc(committed, byIndex)
	candidates = slices.DeleteFunc(candidates, func(log []location) bool { return slices.ContainsFunc(log, newest.contradicts) })
	end := mostUpToDate(append(candidates, []location{newest}))
	j := &Joined{
		SnapshotIndex: snapshot.index, First: snapshot.index + 1, Last: snapshot.index, LastTerm: snapshot.term, Beyond: end.index,
		sources: sources, line: lineageOf(logs, append(committed, end)...),
	}
	if index := j.line.fork(append(logs, committed), snapshot.index); index > 0 {
		return nil, fmt.Errorf("these members have committed different entries at index %d, so their logs cannot be joined: "+
			"give only the directories of one history (docs/runbooks/two-histories.md)", index)
	}
	for j.First > 1 && j.find(j.First-1) != nil {
		j.First--
	}
	for j.Last < j.Beyond {
		if j.find(j.Last+1) == nil {
			if err := j.bridge(logs); err != nil || j.find(j.Last+1) == nil {
				return j, err
			}
		}
		j.Last++
		j.LastTerm = j.find(j.Last).location(j.Last).term
	}
	return j, nil
}

// contradicts reports whether two entries cannot be in one log.
func (p location) contradicts(q location) bool {
	return q.index <= p.index && q.term > p.term || q.index >= p.index && q.term < p.term
}

// find returns a log that has the joined log's entry at an index, or nil.
func (j *Joined) find(index uint64) *SalvagedLog {
	for _, s := range j.sources {
		if p := s.Log.location(index); p.index == index && j.line.has(p) {
			return s.Log
		}
	}
	return nil
}

// bridge finds out the term of the entries after Last, if it can. A leader begins its term with a
// no-op. If the next known entry is that of the very next term, all before it have LastTerm.
func (j *Joined) bridge(logs [][]location) error {
	next := j.Last + 2
	for next <= j.Beyond && j.find(next) == nil {
		next++
	}
	log := j.find(next)
	if log == nil {
		return nil
	}
	entry, err := log.read(log.location(next))
	if err == nil && entry.Type == raft.LogNoop && entry.Term == j.LastTerm+1 {
		j.line[j.LastTerm] = next - 1
		j.line.grow(logs)
	}
	return err
}

// Entries yields the entries from an index on. It ends after an error.
func (j *Joined) Entries(from uint64) iter.Seq2[*raft.Log, error] {
	return func(yield func(*raft.Log, error) bool) {
		for index := max(from, j.First); index <= j.Last; index++ {
			log := j.find(index)
			if entry, err := log.read(log.location(index)); !yield(entry, err) || err != nil {
				return
			}
		}
	}
}

// Covers reports whether the joined log is certain to be at least as up to date as a member's was
// before the damage. That member would then have voted for a candidate with the joined log.
func (j *Joined) Covers(s Source) bool {
	r := s.Log
	if r.EndLost {
		return false
	}
	if r.Last <= j.SnapshotIndex {
		return true
	}
	last := r.location(r.Last)
	if last.index != r.Last { // damaged: its term is at most the member's
		last.term = r.Term
		if r.TermLost != nil {
			return false
		}
	}
	return last.term < j.LastTerm || last.term == j.LastTerm && r.Last <= j.Last
}

// Write writes the joined log, and then more entries, into the empty directory dir. The member is
// in this term and grants no vote in it.
func (j *Joined) Write(dir string, kind Kind, term uint64, more []*raft.Log, logger hclog.Logger) error {
	return replaceLog(dir, kind, abstainingIn(term), func(yield func(*raft.Log, error) bool) {
		for entry, err := range j.Entries(0) {
			if !yield(entry, err) {
				return
			}
		}
		for _, entry := range more {
			if !yield(entry, nil) {
				return
			}
		}
	}, logger)
}
