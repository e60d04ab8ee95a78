package money

import (
	"cmp"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/sums"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// entryStore has the earlier entries whose codes captures and refunds inherit.
type entryStore interface {
	CodeStore
	ReadIndexed(read func(state *ledger.State, index uint64))
	OpenReader() *fsm.Reader
}

// codesIn returns what finds codes with a reader of the store.
func codesIn(store entryStore, reader *fsm.Reader) *sums.Codes {
	var expired uint64
	store.ReadIndexed(func(s *ledger.State, _ uint64) { expired = s.Beginning().Sequence })
	return sums.CodesIn(reader, expired)
}

// entriesProto converts entries for callers, with the codes that they inherit. If an earlier entry
// cannot be read, it leaves that code out, and returns the error beside all entries.
func entriesProto(store entryStore, entries []fsm.StatementEntry) (list []*ballastv1.Entry, unread error) {
	reader := store.OpenReader()
	defer reader.Close()
	codes := codesIn(store, reader)
	for i := range entries {
		e := &entries[i]
		p := EntryProto(e)
		code, known, err := codes.Of(&e.Entry)
		unread = cmp.Or(unread, err)
		if err == nil && known && sums.Inherits(&e.Entry) {
			p.InheritedCode, p.InheritedCodeName = new(code), unlessZero(store.CodeName(e.LedgerName, code))
		}
		list = append(list, p)
	}
	return list, unread
}

// shownEntries is entriesProto for the feed and for reads. They go on while a member fetches older
// history, and an absent `inherited_code` tells their callers that the code is not known.
func (m *Service) shownEntries(entries ...fsm.StatementEntry) []*ballastv1.Entry {
	list, _ := entriesProto(m.cfg.Store, entries)
	return list
}
