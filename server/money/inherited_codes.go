package money

import (
	"context"
	"errors"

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

// entriesProto converts entries for callers, with the codes that they inherit. It fails if this
// member cannot read an earlier entry, because other members would show that code.
func entriesProto(store entryStore, entries []fsm.StatementEntry) (list []*ballastv1.Entry, _ error) {
	reader := store.OpenReader()
	defer reader.Close()
	codes := codesIn(store, reader)
	for i := range entries {
		e := &entries[i]
		p := EntryProto(e)
		code, inherited, err := codes.Of(&e.Entry)
		if err != nil && !errors.Is(err, fsm.ErrExpired) { // the earlier entry may have expired a moment ago
			return nil, err
		}
		if err == nil && inherited {
			p.InheritedCode, p.InheritedCodeName = new(code), unlessZero(store.CodeName(e.LedgerName, code))
		}
		list = append(list, p)
	}
	return list, nil
}

// shownEntries is entriesProto for reads. Errors are *outcome.Failure.
func (m *Service) shownEntries(ctx context.Context, entries ...fsm.StatementEntry) ([]*ballastv1.Entry, error) {
	list, err := entriesProto(m.cfg.Store, entries)
	if err != nil {
		return nil, journalFailure(ctx, err)
	}
	return list, nil
}
