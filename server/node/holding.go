package node

import (
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/server/offline"
	"github.com/ballastdb/ballast/server/status"
)

// holding returns the history that this member has. It reads the holes last, so that a snapshot
// that arrives meanwhile does not make the journal look long and whole.
func (co *consensus) holding() (h copies.Holding) {
	co.machine.Read(func(s *ledger.State) {
		h.Expired = s.Beginning().Sequence
		h.End = s.Sequence()
	})
	h.Missing = offline.RangesOf(co.machine.JournalHoles())
	return h
}

// placeHoles adds where the journal begins, and where its holes are.
func (co *consensus) placeHoles(f *status.JournalFacts) {
	h := co.holding()
	f.Expired = h.Expired
	f.Missing = h.Missing
	f.Holes = len(h.Missing)
}
