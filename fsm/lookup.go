package fsm

import (
	"cmp"
	"context"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opid"
)

// Lookup returns entries whose operation id or reference equals text: the first limit of those
// above the sequence number after. They are of the named ledgers, or of all if none is named. whole
// is false if a part of history could not be searched here. An id also finds the charge that a
// library has booked for it, and a hold's id finds all entries of the hold.
func (f *FSM) Lookup(
	ctx context.Context, text []byte, ledgers []string, after uint64, limit int,
) (entries []StatementEntry, whole bool, err error) {
	var newest uint64
	f.Read(func(s *ledger.State) { newest = s.Sequence() })
	if err := f.WaitIndexed(ctx, newest); err != nil {
		return nil, false, err
	}
	ids := [][]byte{text, []byte(opid.OfCharge(string(text), "/charge"))}
	if canonical := opid.ChargeOf(string(text)); canonical != string(ids[1]) {
		ids = append(ids, []byte(canonical))
	}
	for _, id := range opid.LateCharges(string(text)) {
		ids = append(ids, []byte(id))
	}
	byID, err := f.FindOperations(ctx, ids)
	if err != nil {
		return nil, false, err
	}
	byID.Entries = slices.DeleteFunc(byID.Entries, func(found FoundEntry) bool { return !f.within(&found.Entry, ledgers) })
	whole = len(byID.Unknown) == 0
	for _, found := range byID.Entries {
		if found.Key != 0 || found.Kind != format.EntryHoldCreated {
			continue
		}
		var isAll bool
		if entries, isAll, err = f.entriesOfHold(ctx, &found.Entry, after, limit); err != nil {
			return nil, false, err
		}
		whole = whole && isAll
	}
	byReference, err := f.FindReference(ctx, text, ledgers, after, limit)
	if err != nil {
		return nil, false, err
	}
	for _, found := range slices.Concat(byID.Entries, byReference.Entries) {
		entries = append(entries, StatementEntry{Entry: found.Entry})
	}
	entries = slices.DeleteFunc(entries, func(e StatementEntry) bool { return e.Sequence <= after })
	slices.SortFunc(entries, func(a, b StatementEntry) int { return cmp.Compare(a.Sequence, b.Sequence) })
	entries = slices.CompactFunc(entries, func(a, b StatementEntry) bool { return a.Sequence == b.Sequence })
	entries = entries[:min(limit, len(entries))]
	f.name(entries)
	return entries, whole && len(byReference.Unknown) == 0, nil
}

// within reports whether an entry is in one of the ledgers, or none is named.
func (f *FSM) within(e *format.Entry, ledgers []string) bool {
	if len(ledgers) == 0 {
		return true
	}
	named := []StatementEntry{{Entry: *e}}
	f.name(named)
	return slices.Contains(ledgers, named[0].LedgerName)
}
