package offline

import (
	"cmp"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/server/logstore"
)

// coverage has the entries of a history that were read, as ranges in any order. They may overlap.
type coverage []span

// span is the entries that follow the sequence number after, up to last.
type span struct{ after, last uint64 }

// noting returns a function that adds entries to the coverage, and passes them on.
func (c *coverage) noting(yield yieldFunc) yieldFunc {
	return func(from journal.Position, entries []byte) error {
		read := span{from.Sequence, from.Sequence}
		for rest := entries; len(rest) > 0; read.last++ {
			size, err := format.EntryLen(rest)
			if err != nil {
				return err
			}
			rest = rest[size:]
		}
		switch n := len(*c); {
		case len(entries) == 0:
			return nil
		case n > 0 && (*c)[n-1].last == read.after:
			(*c)[n-1].last = read.last
		default:
			*c = append(*c, read)
		}
		return yield(from, entries)
	}
}

// last returns the newest entry that was read, or 0.
func (c *coverage) last() (last uint64) {
	for _, s := range *c {
		last = max(last, s.last)
	}
	return last
}

// gaps returns what is missing after an entry, up to the entry last or to the newest that was read.
func (c *coverage) gaps(after, last uint64) (gaps []logstore.Gap) {
	spans := append(slices.Clone(*c), span{last, last})
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.after, b.after) })
	for _, s := range spans {
		if s.after > after {
			gaps = append(gaps, logstore.Gap{First: after + 1, Last: s.after})
		}
		after = max(after, s.last)
	}
	return gaps
}
