package fsm

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/journal/index"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// This file implements the leader's search of history for the ids of operations that it is about to
// propose: see ledger.State.EnableHistoryLookup.

// RemembersSince returns the time, in Unix nanoseconds, since which the state remembers everything
// that took effect. An id that carries this time or a later one needs no search. 0: ids are not
// looked up in history.
func (f *FSM) RemembersSince() int64 { return f.remembers.Load() }

// Recall searches history for operations that are about to be proposed, and records in them what it
// found and up to when it searched. If this member lacks a part of history, it asks the others. It
// fails with ErrMissing if they lack it too.
func (f *FSM) Recall(ctx context.Context, ops []format.Operation) error {
	var newest, legacy, expired uint64
	var lacking []*format.Operation
	var late []lateCharge
	var jobs []jobSearch
	f.Read(func(s *ledger.State) {
		newest = s.Sequence()
		legacy = s.LegacyThrough()
		expired = s.Beginning().Sequence
		for i := range ops {
			ops[i].Searched = s.LogTime()
			ops[i].Found = nil
			ops[i].HoldEnd = nil
		}
		lacking, late = s.LackingHolds(ops), lateChargesOf(s, ops, f.RemembersSince())
		jobs = jobSearchesOf(s, ops, f.RemembersSince())
	})
	if err := f.recallHolds(ctx, lacking, newest); err != nil {
		return err
	}
	ids := make([][]byte, 0, len(ops)+len(late))
	for i := range ops {
		ids = append(ids, ops[i].Text())
	}
	for i := range late {
		ids = append(ids, late[i].id)
	}
	for _, job := range jobs {
		for _, rival := range job.rivals {
			ids = append(ids, rival.ID)
		}
	}
	entries, err := f.firstEntries(ctx, ids, newest)
	if err != nil {
		return err
	}
	// An entry under the id itself overrules these two below.
	f.refuseBooked(late, entries[len(ops):][:len(late)])
	f.setRivals(jobs, entries[len(ops)+len(late):])
	entries = entries[:len(ops)]
	if legacy > expired {
		if err := f.findLegacyRetries(ctx, ops, ids, entries, newest, legacy); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(entries, isFound) {
		return nil
	}
	if err := f.ReadMoney(ctx, func(s *ledger.State, _ uint64) { s.SetFound(ops, entries) }); err != nil {
		return err
	}
	return f.refuseLegacyParts(ctx, ops, newest, legacy)
}

// Requested returns the entry of the operation that took effect under an id, or false if there is
// none.
func (f *FSM) Requested(ctx context.Context, id []byte) (format.Entry, bool, error) {
	var newest uint64
	f.Read(func(s *ledger.State) { newest = s.Sequence() })
	entries, err := f.firstEntries(ctx, [][]byte{id}, newest)
	if err != nil || entries[0] == nil {
		return format.Entry{}, false, err
	}
	return *entries[0], true, nil
}

// firstEntries returns, for each id, the oldest entry up to newest that took effect under it, or
// nil.
func (f *FSM) firstEntries(ctx context.Context, ids [][]byte, newest uint64) ([]*format.Entry, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	found, err := f.searchAnywhere(ctx, f.finder, ids, newest)
	if err != nil {
		return nil, err
	}
	entries := make([]*format.Entry, len(ids))
	for i := range found {
		if entries[found[i].Key] == nil { // the oldest entry comes first
			entries[found[i].Key] = &found[i].Entry
		}
	}
	return entries, nil
}

// searchAnywhere returns the entries, up to newest, that an index has under these ids. It searches
// here. If a part of history is missing or damaged here, or the index is behind, it asks the other
// members. If none of them can answer, it waits for an index of ids that is making progress. For
// the index of holds, see searchWithoutHoldsIndex.
func (f *FSM) searchAnywhere(ctx context.Context, x idIndex, ids [][]byte, newest uint64) ([]FoundEntry, error) {
	for {
		found, err := f.searchHere(ctx, x, ids, newest)
		behind := errors.Is(err, errIndexBehind)
		if behind && x.holdEnds {
			return f.searchWithoutHoldsIndex(ctx, ids, newest)
		}
		if (behind || errors.Is(err, ErrMissing) || errors.Is(err, journal.ErrCorrupt)) && f.others != nil {
			found, err = f.searchElsewhere(ctx, x, ids, newest)
		}
		if err == nil || !behind || ctx.Err() != nil {
			return found, err
		}
		if failure := x.Err(); failure != nil {
			return nil, errors.Join(err, failure)
		}
		x.hasSoon(ctx, newest)
	}
}

// searchHere is searchAnywhere in this member's own journal. It fails with ErrMissing
// if a part of history that must be searched is not here, and with errIndexBehind if it is not
// indexed.
func (f *FSM) searchHere(ctx context.Context, x idIndex, ids [][]byte, newest uint64) ([]FoundEntry, error) {
	if newest == 0 {
		return nil, nil
	}
	if err := x.await(ctx, newest); err != nil {
		return nil, fmt.Errorf("cannot search history for operation ids: %w", err)
	}
	found, err := f.findIn(ctx, x, ids)
	if err != nil {
		return nil, fmt.Errorf("cannot search history for operation ids: %w", err)
	}
	for _, r := range found.Unknown {
		if r.After < newest {
			return nil, fmt.Errorf("cannot search history for operation ids: %w: entries %d to %d cannot be searched here",
				ErrMissing, r.After+1, min(r.Until, newest))
		}
	}
	return found.Entries, nil
}

// searchElsewhere asks the other members.
func (f *FSM) searchElsewhere(ctx context.Context, x idIndex, ids [][]byte, newest uint64) (found []FoundEntry, err error) {
	entries, err := f.others(ctx, ids, newest, x.holdEnds)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMissing, err)
	}
	places := make(map[ledger.IDKey][]int, len(ids)) // a UUID may be there in several spellings
	for i, id := range ids {
		key := ledger.KeyOfID(id)
		places[key] = append(places[key], i)
	}
	for _, encoded := range entries {
		e, _, err := format.DecodeEntry(encoded)
		if err != nil {
			return nil, fmt.Errorf("another member's answer: %w", err)
		}
		id := x.idOf(&e)
		if id == nil {
			continue
		}
		for _, i := range places[ledger.KeyOfID(id)] {
			found = append(found, FoundEntry{i, e})
		}
	}
	slices.SortFunc(found, func(a, b FoundEntry) int { return int(a.Sequence) - int(b.Sequence) })
	return found, nil
}

// Unsearchable returns how many entries of history cannot be searched here, because they are
// missing or not indexed yet.
func (f *FSM) Unsearchable() uint64 { return f.finder.unknown() }

// IndexCacheUse describes how the index of ids fits into the page cache.
func (f *FSM) IndexCacheUse() index.CacheUse { return f.finder.CacheUse() }

// unknown returns how many entries the index does not cover.
func (x idIndex) unknown() (n uint64) {
	for _, r := range x.IDs(nil).Unknown {
		n += r.Until - r.After
	}
	return n
}

// SearchFunc returns the encoded entries, up to a sequence number, of the operations with these
// ids. With holdEnds, it returns the entries that have ended the holds with these ids.
type SearchFunc func(ctx context.Context, ids [][]byte, through uint64, holdEnds bool) ([][]byte, error)

// EntriesOf is a SearchFunc. It serves a member that lacks a part of history, and fails with
// ErrMissing if this member lacks it too.
func (f *FSM) EntriesOf(ctx context.Context, ids [][]byte, through uint64, holdEnds bool) (entries [][]byte, err error) {
	err = f.panics.Do("a search of the history for another member", func() (err error) {
		entries, err = f.entriesOf(ctx, ids, through, holdEnds)
		return err
	})
	return entries, err
}

func (f *FSM) entriesOf(ctx context.Context, ids [][]byte, through uint64, holdEnds bool) ([][]byte, error) {
	if err := f.hasStarted(); err != nil {
		return nil, err
	}
	x := f.finder
	if holdEnds {
		x = f.ends
	}
	if holdEnds {
		x.catchesUp(ctx, through)
	} else if x.Err() == nil {
		x.hasSoon(ctx, through) // an index is often behind for a moment only
	}
	found, err := f.searchHere(ctx, x, ids, through)
	if err != nil {
		return nil, err
	}
	entries := make([][]byte, len(found))
	for i := range found {
		if entries[i], err = f.ReadJournal(found[i].Sequence-1, 1); err != nil {
			return nil, err
		}
	}
	return entries, nil
}
