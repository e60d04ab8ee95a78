package transport

import (
	"cmp"
	"math"
	"testing"

	"github.com/hashicorp/raft"
)

func TestAnAppendIsExtendedWithinItsBounds(t *testing.T) {
	for name, c := range map[string]struct {
		entries, size, limit, want int
		last, missing, term        uint64
	}{
		"to the end of the log": {last: 500, want: 500},
		"by count":              {want: maxExtendedEntries},
		"by the window":         {limit: 100*128 + 127, want: 100},
		"by bytes":              {size: maxExtendedBytes / 128, want: 128},
		"to a missing entry":    {missing: 200, want: 199},
		"a short one":           {entries: 3, last: 5, want: 5},
		"not in a later term":   {term: 4, want: RaftAppendEntries},
	} {
		data := make([]byte, cmp.Or(c.size, 128)-entryOverhead)
		config := Config{
			CurrentTerm: func() uint64 { return cmp.Or(c.term, 3) },
			LastIndex:   func() uint64 { return cmp.Or(c.last, 100_000) },
			GetLog: func(index uint64, entry *raft.Log) error {
				if index == c.missing {
					return raft.ErrLogNotFound
				}
				*entry = raft.Log{Index: index, Data: data}
				return nil
			},
		}
		r := appendOf(&member{}, 0, cmp.Or(c.entries, RaftAppendEntries), len(data))
		config.extend(r, cmp.Or(c.limit, math.MaxInt))
		if n := len(r.Entries); n != c.want || r.Entries[n-1].Index != uint64(n) {
			t.Errorf("%s: %d entries up to index %d, want %d", name, n, r.Entries[n-1].Index, c.want)
		}
	}
}
