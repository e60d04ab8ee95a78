package fsm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/journal/index"
)

// Found is the result of a search in the journal's index.
type Found struct {
	// Entries are sorted by Key, then by sequence number.
	Entries []FoundEntry
	// Unknown lists the parts of history that could not be searched here, oldest first, because
	// they are missing or not indexed yet. If it is empty, the search was complete.
	Unknown []index.Range
	// Through is the newest entry that was searched. Beginning is the newest expired entry: no
	// member can find it or anything before it.
	Through, Beginning uint64
}

// FoundEntry is an entry that was found.
type FoundEntry struct {
	// Key is the position, in the list of searched ids, of the one that matched.
	Key int
	format.Entry
}

// idIndex finds entries by the id of their operation or, with holdEnds, by the id of the hold that
// they have ended. These are two indexes, so that writes go on while the second one is built.
type idIndex struct {
	*index.Index
	holdEnds bool
}

func openIndex(c *Config, dir string, j *journal.Journal, holdEnds bool) idIndex {
	name, keys := "index", format.EntryKeys
	if holdEnds {
		name, keys = "holds", format.HoldEndKeys
	}
	config := index.Config{Dir: filepath.Join(dir, name), FS: c.FS, Journal: j, Keys: keys, Logger: c.Logger.Named(name), Panics: c.Panics}
	if c.RoomFor != nil {
		config.RoomFor = c.RoomFor(config.Dir)
	}
	return idIndex{index.Open(config), holdEnds}
}

// idOf returns the id under which the index has an entry, or nil.
func (x idIndex) idOf(e *format.Entry) []byte {
	switch {
	case x.holdEnds && e.Ended:
		return e.Hold
	case !x.holdEnds && format.Asked(e.Kind):
		return e.OperationID
	}
	return nil
}

// WaitIndexed waits until FindOperations and FindReference can find all entries here up to a
// sequence number. Usually it returns at once.
func (f *FSM) WaitIndexed(ctx context.Context, sequence uint64) error {
	return f.finder.Wait(ctx, sequence)
}

// FindOperations finds operations' entries by id, for thousands of ids in one call. Only entries
// that an operation asked for count. UUIDs match in any letter case.
func (f *FSM) FindOperations(ctx context.Context, ids [][]byte) (Found, error) {
	return f.findIn(ctx, f.finder, ids)
}

func (f *FSM) findIn(ctx context.Context, x idIndex, ids [][]byte) (found Found, err error) {
	keys := make([]uint64, len(ids))
	for i, id := range ids {
		keys[i] = format.OperationKey(x.Seed(), id)
	}
	r := f.newReader(x.IDs(keys))
	defer func() { err = errors.Join(err, r.cursor.Close()) }()
	for _, hit := range r.hits.Hits {
		err := r.read(ctx, index.Range{After: hit.Sequence - 1, Until: hit.Sequence}, func(e *format.Entry) bool {
			if format.SameOperationID(x.idOf(e), ids[hit.Key]) {
				r.found.Entries = append(r.found.Entries, FoundEntry{hit.Key, *e})
			}
			return true
		})
		if err != nil {
			return r.found, err
		}
	}
	return r.found, nil
}

// FindReference finds entries with a reference in some ledgers, or in all if none is named, oldest
// first. It returns at most limit entries, all above the sequence number after.
func (f *FSM) FindReference(ctx context.Context, reference []byte, ledgers []string, after uint64, limit int) (found Found, err error) {
	r := f.newReader(f.finder.Reference(format.ReferenceKey(f.finder.Seed(), reference)))
	defer func() { err = errors.Join(err, r.cursor.Close()) }()
	places := r.hits.Dense
	for _, hit := range r.hits.Hits {
		places = append(places, index.Range{After: hit.Sequence - 1, Until: hit.Sequence})
	}
	slices.SortFunc(places, func(a, b index.Range) int { return cmp.Compare(a.After, b.After) })
	for _, place := range places {
		place.After = max(place.After, after) // places may overlap
		err := r.read(ctx, place, func(e *format.Entry) bool {
			if after = e.Sequence; string(e.Reference) == string(reference) && format.Asked(e.Kind) && f.within(e, ledgers) {
				r.found.Entries = append(r.found.Entries, FoundEntry{0, *e})
			}
			return len(r.found.Entries) < limit
		})
		if err != nil || len(r.found.Entries) >= limit {
			return r.found, err
		}
	}
	return r.found, nil
}

// entryFinder reads the entries that the index names.
type entryFinder struct {
	hits   index.Found
	found  Found
	cursor *journal.Cursor
}

func (f *FSM) newReader(hits index.Found) *entryFinder {
	return &entryFinder{
		hits: hits, cursor: f.journal.Cursor(), found: Found{Unknown: hits.Unknown, Through: hits.Through, Beginning: hits.Beginning},
	}
}

// read yields the entries of a range until yield returns false. It adds missing parts to Unknown.
func (r *entryFinder) read(ctx context.Context, place index.Range, yield func(*format.Entry) bool) error {
	for at := place.After; at < place.Until; {
		if err := ctx.Err(); err != nil {
			return err
		}
		entries, _, err := r.cursor.Next(at)
		var missing *journal.MissingError
		switch {
		case errors.As(err, &missing):
			next := min(place.Until, missing.Hole.Until.Sequence)
			r.found.Unknown, at = append(r.found.Unknown, index.Range{After: at, Until: next}), next
			continue
		case errors.Is(err, ErrExpired):
			return nil
		case err != nil:
			return readError(at+1, err)
		}
		for len(entries) > 0 && at < place.Until {
			size, _ := format.EntryLen(entries) // if that fails, so does DecodeEntry
			e, n, err := format.DecodeEntry(bytes.Clone(entries[:min(len(entries), size)]))
			if err != nil {
				return err
			}
			if at, entries = e.Sequence, entries[n:]; !yield(&e) {
				return nil
			}
		}
	}
	return nil
}
