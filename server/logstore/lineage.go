package logstore

import "slices"

// A lineage is what is known of the one log that ends with a certain entry: for each of its terms,
// the highest index that is known to have that term.
//
// It follows from raft's log matching. One leader writes all entries of a term, so an entry belongs
// to the log if a later entry of its term does. And if an entry of any member's log belongs to it,
// so do all entries before that one.
type lineage map[uint64]uint64

func (l lineage) has(p location) bool { return p.index <= l[p.term] }

// fork returns an index after a snapshot's at which the lineage has entries of two terms, or 0 if
// the logs show none. Only committed entries of two histories lead to that.
func (l lineage) fork(logs [][]location, snapshot uint64) uint64 {
	for _, log := range logs {
		for i, p := range log {
			if i > 0 && log[i-1].term == p.term || !l.has(p) {
				continue
			}
			for term, last := range l {
				if index := max(p.index, snapshot+1); term < p.term && last >= index {
					return index
				}
			}
		}
	}
	return 0
}

// lineageOf returns the lineage of the log that has all the known entries.
func lineageOf(logs [][]location, known ...location) lineage {
	line := lineage{}
	for _, p := range known {
		line[p.term] = max(line[p.term], p.index)
	}
	line.grow(logs)
	return line
}

// grow adds what follows from other logs. Each has some entries of one valid log, by index.
func (l lineage) grow(logs [][]location) {
	for grown := true; grown; {
		grown = false
		for _, log := range logs {
			shared := false
			for _, p := range slices.Backward(log) {
				shared = shared || l.has(p)
				if shared && !l.has(p) {
					l[p.term], grown = p.index, true
				}
			}
		}
	}
}

// mostUpToDate returns the last entry of the log that would win an election.
func mostUpToDate(logs [][]location) (end location) {
	for _, log := range logs {
		if n := len(log); n > 0 && (log[n-1].term > end.term || log[n-1].term == end.term && log[n-1].index > end.index) {
			end = log[n-1]
		}
	}
	return end
}
