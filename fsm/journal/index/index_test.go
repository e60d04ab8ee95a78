package index

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// format of entries: length 2 | id 2, reference 2; 0: none | hash behind it 8.
type format struct{}

const entryLen = 14

func (format) Size(b []byte) (int, error) {
	if len(b) < 2 {
		return 0, nil
	}
	if n := le.Uint16(b); n != entryLen {
		return 0, fmt.Errorf("length %d", n)
	}
	return entryLen, nil
}

func (format) MaxSize() int { return entryLen }

func (format) Chain(before journal.Hash, sequence uint64, entry []byte) (journal.Hash, error) {
	lo, hi := page.HashWords(1, before[0], before[1], sequence, uint64(le.Uint32(entry[2:])))
	if le.Uint64(entry[6:]) != lo {
		return journal.Hash{lo, hi}, errors.New("its hash does not fit")
	}
	return journal.Hash{lo, hi}, nil
}

func (format) Ends(b []byte, after journal.Hash) bool { return le.Uint64(b[len(b)-8:]) == after[0] }

func keys(seed uint64, b []byte) (int, uint64, uint64) {
	return entryLen, key(seed, le.Uint16(b[2:])), key(seed+1, le.Uint16(b[4:]))
}

func key(seed uint64, name uint16) uint64 {
	if name == 0 {
		return 0
	}
	lo, _ := page.HashWords(seed, uint64(name), 0, 0, 0)
	return lo
}

// pair is an entry: its id and reference.
type pair struct{ id, reference uint16 }

type history struct {
	entries []pair
	ends    []journal.Position // of each, from the beginning
	bytes   []byte
}

func (h *history) add(p pair) {
	end := journal.Position{}
	if n := len(h.ends); n > 0 {
		end = h.ends[n-1]
	}
	lo, hi := page.HashWords(1, end.Hash[0], end.Hash[1], end.Sequence+1, uint64(p.id)|uint64(p.reference)<<16)
	h.entries, h.ends = append(h.entries, p), append(h.ends, journal.Position{
		Sequence: end.Sequence + 1, Bytes: end.Bytes + entryLen, Hash: journal.Hash{lo, hi},
	})
	h.bytes = le.AppendUint64(le.AppendUint16(le.AppendUint16(le.AppendUint16(h.bytes, entryLen), p.id), p.reference), lo)
}

func (h *history) at(n int) journal.Position {
	if n == 0 {
		return journal.Position{}
	}
	return h.ends[n-1]
}

func (h *history) cut(n int) {
	h.entries, h.ends, h.bytes = h.entries[:n:n], h.ends[:n:n], h.bytes[:n*entryLen:n*entryLen]
}

// model is an index over a journal beside what they should hold.
type model struct {
	fsys      *vfs.Mem
	j         *journal.Journal
	x         *Index
	h         history
	beginning int
	damaged   int // files, so far
	roomFor   func(bytes uint64) error
	keys      Keys
	tailKeys  int
	panics    *panics.Recorder
}

type tester interface {
	Helper()
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

func must(t tester, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (m *model) open(t tester) {
	t.Helper()
	if m.x != nil {
		must(t, errors.Join(m.x.Close(), m.j.Close()))
	}
	var err error
	m.j, err = journal.Open(journal.Config{Dir: "/journal", Marks: "/marks", FS: m.fsys, Format: format{}, SegmentBytes: 100 * entryLen})
	must(t, err)
	if m.keys == nil {
		m.keys = keys
	}
	m.x = Open(Config{
		Dir: "/index", FS: m.fsys, Journal: m.j, Keys: m.keys, TailKeys: cmp.Or(m.tailKeys, 40), RoomFor: m.roomFor, Panics: m.panics,
	})
	m.j.Expire(journal.Beginning{Position: m.h.at(m.beginning)})
	must(t, m.j.Place(m.h.at(len(m.h.entries))))
}

func (m *model) close(t tester) { must(t, errors.Join(m.x.Close(), m.j.Close())) }

func (m *model) append(t tester, pairs []pair) {
	from := len(m.h.entries)
	for _, p := range pairs {
		m.h.add(p)
	}
	var hashes [][2]uint64
	for _, end := range m.h.ends[from:] {
		hashes = append(hashes, end.Hash)
	}
	must(t, m.j.Append(m.h.bytes[from*entryLen:], hashes))
}

// known are the entries that can be found.
func (m *model) known(i int) bool {
	sequence := uint64(i + 1)
	return i >= m.beginning && !slices.ContainsFunc(m.j.Holes(), func(h journal.Hole) bool {
		return h.After.Sequence < sequence && sequence <= h.Until.Sequence
	})
}

func (m *model) knowsPartOf(r Range) bool {
	for i := r.After; i < r.Until; i++ {
		if m.known(int(i)) {
			return true
		}
	}
	return false
}

// check waits until all is indexed and searches for every id and reference.
func (m *model) check(t tester) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	const names = 300
	var ids []uint64
	for name := range uint16(names) {
		ids = append(ids, key(m.x.Seed(), name+1))
	}
	var found Found
	for tries := 0; ; tries++ {
		must(t, m.x.Wait(ctx, uint64(len(m.h.entries))))
		found = m.x.IDs(ids)
		if tries == 2*m.damaged || !slices.ContainsFunc(found.Unknown, m.knowsPartOf) {
			break // who meets damage, a search or a merge, makes that part unknown for a moment
		}
	}
	if found.Through != uint64(len(m.h.entries)) || found.Beginning != uint64(m.beginning) {
		t.Fatalf("searched %d to %d, want %d to %d", found.Beginning, found.Through, m.beginning, len(m.h.entries))
	}
	unknown := func(sequence uint64) bool {
		return slices.ContainsFunc(found.Unknown, func(r Range) bool { return r.After < sequence && sequence <= r.Until })
	}
	hits := map[Hit]bool{}
	for _, h := range found.Hits {
		hits[h] = true
		if m.h.entries[h.Sequence-1].id != uint16(h.Key+1) {
			t.Fatalf("id %d is not that of entry %d", h.Key+1, h.Sequence)
		}
	}
	for i, p := range m.h.entries {
		sequence := uint64(i + 1)
		if m.known(i) && unknown(sequence) {
			t.Fatalf("entry %d is not indexed: %+v", sequence, found.Unknown)
		}
		if i >= m.beginning && !unknown(sequence) && p.id != 0 && p.id <= names && !hits[Hit{int(p.id) - 1, sequence}] {
			t.Fatalf("entry %d is not found by its id %d; unknown are %+v", sequence, p.id, found.Unknown)
		}
	}
	m.checkReference(t, 1)
	m.checkReference(t, 2)
}

func (m *model) checkReference(t tester, reference uint16) {
	t.Helper()
	found := m.x.Reference(key(m.x.Seed()+1, reference))
	places := slices.Concat(found.Dense, found.Unknown)
	if slices.ContainsFunc(places, func(r Range) bool { return r.After < found.Beginning }) {
		t.Fatalf("%+v cannot be read, because history begins after entry %d", places, found.Beginning)
	}
	for _, h := range found.Hits {
		places = append(places, Range{h.Sequence - 1, h.Sequence})
	}
	for i, p := range m.h.entries {
		sequence := uint64(i + 1)
		if i >= m.beginning && p.reference == reference && !slices.ContainsFunc(places, func(r Range) bool {
			return r.After < sequence && sequence <= r.Until
		}) {
			t.Fatalf("entry %d is not found by its reference %d", sequence, reference)
		}
	}
}

// TestAgainstModel has all happen to a journal that may, and searches.
func TestAgainstModel(t *testing.T) {
	long.Sweep(t)
	rapid.Check(t, func(t *rapid.T) {
		m := &model{fsys: vfs.NewMem()}
		m.open(t)
		defer func() { m.close(t) }()
		pairs := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) pair {
			return pair{uint16(rapid.IntRange(0, 1000).Draw(t, "id")), uint16(rapid.IntRange(0, 3).Draw(t, "reference"))}
		}), 0, 300)
		t.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) { m.append(t, pairs.Draw(t, "entries")) },
			"cut": func(t *rapid.T) {
				m.h.cut(rapid.IntRange(min(m.beginning+1, len(m.h.entries)), len(m.h.entries)).Draw(t, "sequence"))
				must(t, m.j.Place(m.h.at(len(m.h.entries))))
			},
			"further": func(t *rapid.T) {
				for _, p := range pairs.Draw(t, "entries") {
					m.h.add(p)
				}
				must(t, m.j.Place(m.h.at(len(m.h.entries))))
			},
			"fill":   func(t *rapid.T) { m.fill(t) },
			"expire": func(t *rapid.T) { m.expire(t) },
			"reopen": func(t *rapid.T) { m.open(t) },
			"damage": func(t *rapid.T) { m.damage(t) },
			"":       func(t *rapid.T) { m.check(t) },
		})
	})
}

// TestAppendedAfterFallingBehind: too many tails waited, and the last was just written: there is
// none until the next step.
func TestAppendedAfterFallingBehind(t *testing.T) {
	m := &model{fsys: vfs.NewMem()}
	m.open(t)
	defer func() { m.close(t) }()
	m.append(t, []pair{{1, 1}})
	m.check(t)
	m.x.mu.Lock()
	m.x.live, m.x.tails = false, nil
	m.x.mu.Unlock()
	m.append(t, []pair{{2, 1}})
	m.x.Changed() // the next step is always due then
	m.check(t)
}

// TestExpiredInPart: history expires up to the middle of a tail that is about to become a run. What
// is left can be found meanwhile.
func TestExpiredInPart(t *testing.T) {
	m := &model{fsys: vfs.NewMem()}
	m.open(t)
	defer func() { m.close(t) }()
	m.append(t, []pair{{1, 1}})
	m.open(t) // the tail begins behind entry 1
	m.append(t, []pair{{2, 1}, {3, 1}, {4, 2}, {5, 0}})
	m.check(t)
	m.x.mu.Lock()
	last := m.x.tails[0]
	m.x.mu.Unlock()
	m.beginning = 3
	m.j.Expire(journal.Beginning{Position: m.h.at(3)})
	must(t, m.x.flushTail(last))
	if found := m.x.IDs([]uint64{key(m.x.Seed(), 3), key(m.x.Seed(), 4)}); len(found.Unknown) > 0 || !slices.Equal(found.Hits, []Hit{{1, 4}}) {
		t.Errorf("found %+v", found)
	}
}

// TestFrequentReferenceExpiredInPart: all entries that a run has for a reference have expired, but
// later entries of that run have the reference too.
func TestFrequentReferenceExpiredInPart(t *testing.T) {
	m := &model{fsys: vfs.NewMem(), tailKeys: 1000}
	m.open(t)
	defer func() { m.close(t) }()
	m.append(t, slices.Repeat([]pair{{0, 1}}, 200))
	m.check(t)
	m.x.mu.Lock()
	last := m.x.tails[0]
	m.x.mu.Unlock()
	must(t, m.x.flushTail(last))
	m.beginning = mostAlike + 4
	m.j.Expire(journal.Beginning{Position: m.h.at(m.beginning)})
	m.check(t)
}

func (m *model) fill(t *rapid.T) {
	holes := m.j.Holes()
	if len(holes) == 0 {
		t.Skip("there are no holes")
	}
	f, err := m.j.Fill(holes[0])
	must(t, err)
	must(t, f.Write(m.h.bytes[f.At().Bytes:holes[0].Until.Bytes]))
	must(t, errors.Join(f.Commit(), f.Close()))
}

func (m *model) expire(t *rapid.T) {
	if len(m.h.entries) < m.beginning+2 {
		t.Skip("there is too little")
	}
	m.beginning = rapid.IntRange(m.beginning, len(m.h.entries)-1).Draw(t, "beginning")
	m.j.Expire(journal.Beginning{Position: m.h.at(m.beginning)})
}

// damage flips a bit of one of the index's files, where it is read the next time.
func (m *model) damage(t *rapid.T) {
	m.close(t)
	m.x = nil
	defer m.open(t)
	names, err := m.fsys.ReadDir("/index")
	must(t, err)
	if len(names) == 0 {
		return
	}
	b := m.fsys.Bytes("/index/" + rapid.SampledFrom(names).Draw(t, "file"))
	b[rapid.IntRange(0, len(b)-1).Draw(t, "byte")] ^= 1 << rapid.IntRange(0, 7).Draw(t, "bit")
	m.damaged++
}
