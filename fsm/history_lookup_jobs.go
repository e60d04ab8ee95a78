package fsm

import (
	"bytes"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opid"
)

// jobSearch has the ids under which another operation may have charged an operation's job.
type jobSearch struct {
	op     *format.Operation
	rivals []format.Rival
}

// jobSearchesOf returns what must be searched for the jobs of operations. The state remembers
// everything that has taken effect since a time.
func jobSearchesOf(s *ledger.State, ops []format.Operation, since int64) (searches []jobSearch) {
	for i := range ops {
		op := &ops[i]
		if !op.HasRivals() {
			continue
		}
		job := bytes.TrimPrefix(op.Job(), []byte(opid.Meter))
		if rivals := s.RivalsToSearch(op, isRecent(s, job, since)); len(rivals) > 0 {
			searches = append(searches, jobSearch{op, rivals})
		}
	}
	return searches
}

// setRivals notes in operations what was found. entries has the entry of each rival, or nil.
func (f *FSM) setRivals(searches []jobSearch, entries []*format.Entry) {
	if !slices.ContainsFunc(entries, isFound) {
		return
	}
	f.Read(func(s *ledger.State) {
		for _, search := range searches {
			n := len(search.rivals)
			s.SetRival(search.op, search.rivals, entries[:n])
			entries = entries[n:]
		}
	})
}
