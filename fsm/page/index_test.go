package page

import (
	"testing"

	"pgregory.net/rapid"
)

// TestIndexAgainstMap drives an index and a map alike, with hashes that collide on purpose.
func TestIndexAgainstMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x, want := emptied(t, rapid.SampledFrom([]uint64{0, 1, 100, 5000}).Draw(t, "size")), map[uint64]uint64{} // key -> locator
		keep := rapid.SampledFrom([]uint64{0xf, 0xfff, ^uint64(0)}).Draw(t, "spread")
		hash := func(key uint64) uint64 { return avalanche(key) & (keep<<34 | keep<<60 | 0x3ff<<34) }
		keys := map[uint64]uint64{} // locator -> key
		next := uint64(0)
		for range rapid.IntRange(1, 3000).Draw(t, "steps") {
			key := rapid.Uint64Range(0, 1500).Draw(t, "key")
			loc, known := want[key]
			got, ok := x.Find(hash(key), func(l uint64) bool {
				if _, there := keys[l]; !there {
					t.Fatalf("key %d: asked about locator %d, which was never inserted", key, l)
				}
				return keys[l] == key
			})
			if ok != known || (ok && got != loc) {
				t.Fatalf("key %d: found %d %v, want %d %v", key, got, ok, loc, known)
			}
			switch k := rapid.IntRange(0, 5).Draw(t, "op"); {
			case !known:
				x.Insert(hash(key), next)
				want[key], keys[next] = next, key
				next++
			case k == 0:
				if !x.Delete(hash(key), loc) {
					t.Fatalf("key %d cannot be deleted", key)
				}
				delete(want, key)
			case k == 1:
				if !x.Replace(hash(key), loc, next) {
					t.Fatalf("key %d cannot be replaced", key)
				}
				want[key], keys[next] = next, key
				next++
			}
		}
		if x.Len() != len(want) {
			t.Fatalf("%d entries, want %d", x.Len(), len(want))
		}
		if x.Delete(hash(9999), 1) || x.Replace(hash(9999), 1, 2) {
			t.Fatal("changed an entry that is not there")
		}
	})
}

// TestFreePlacesHaveNoTag: whatever the hash, a free place is not taken for an entry.
func TestFreePlacesHaveNoTag(t *testing.T) {
	for bit := range 64 {
		for _, hash := range []uint64{0, 1 << bit, ^uint64(0) << bit, ^uint64(0) >> bit} {
			x := emptied(t, 100)
			if at, ok := x.Find(hash, func(uint64) bool { return true }); ok {
				t.Errorf("hash %016x: an empty index finds locator %d", hash, at)
			}
			if at, ok := x.First(hash); ok {
				t.Errorf("hash %016x: the first of an empty index is locator %d", hash, at)
			}
		}
	}
}

// TestIndexGrows checks a million entries, and what they cost.
func TestIndexGrows(t *testing.T) {
	const n = 1_000_000
	x := NewIndex()
	key := func(i uint64) []byte { return []byte{byte(i), byte(i >> 8), byte(i >> 16), 'k'} }
	for i := range uint64(n) {
		x.Insert(x.Hash(key(i)), i)
	}
	for i := range uint64(n) {
		if got, ok := x.Find(x.Hash(key(i)), func(l uint64) bool { return l == i }); !ok || got != i {
			t.Fatalf("entry %d is lost", i)
		}
	}
	if perEntry := float64(x.Bytes()) / n; perEntry > 13 {
		t.Errorf("%.1f bytes an entry", perEntry)
	} else {
		t.Logf("%.1f bytes an entry, directory of %d", perEntry, len(x.dir))
	}
}

// near gives numbers that follow one another hashes that begin alike, in all bits that owners may
// use for that.
func near(i uint64) uint64 { return i/50<<(64-alikeBits) | avalanche(i)>>alikeBits }

// TestNearEntriesAreFoundSoon: where entries fill a part of the index after the other, searches do
// not take longer for it.
func TestNearEntriesAreFoundSoon(t *testing.T) {
	const n = 500_000
	x := NewIndex()
	lines := 0
	for i := range uint64(n) {
		s, hash := &x.dir[x.place(near(i))], tagOf(near(i))
		for at := s.home(hash); ; at = s.nextLine(at) {
			if lines++; !s.line(at).Full() {
				break
			}
		}
		x.Insert(near(i), i)
	}
	if each := float64(lines) / n; each > 2 {
		t.Errorf("a new entry's place is found after %.1f lines", each)
	}
}

// TestIndexLetsGo: of keys that come and go, without being deleted, all that are there are found,
// and the others take next to no room.
func TestIndexLetsGo(t *testing.T) {
	t.Run("spread", func(t *testing.T) { letGo(t, avalanche) })
	t.Run("near", func(t *testing.T) { letGo(t, near) })
}

func letGo(t *testing.T, hash func(uint64) uint64) {
	const live, all = 50_000, 1_000_000
	x, first := NewIndex(), uint64(0)
	x.LetGo(func() Window { return Window{First: first, Len: live + 1, Bits: LocatorBits} })
	for i := range uint64(all) {
		x.Insert(hash(i), i)
		first = max(i, live) - live
		if i%(all/20) != 0 {
			continue
		}
		for j := first; j <= i; j++ {
			if _, ok := x.Find(hash(j), func(locator uint64) bool { return locator == j }); !ok {
				t.Fatalf("%d is not found when %d was inserted", j, i)
			}
		}
	}
	if x.Len() > live*8/5 || x.Bytes() > live*16 {
		t.Errorf("%d entries in %d bytes, for %d that are there", x.Len(), x.Bytes(), live)
	}
}

func TestUnwrap(t *testing.T) {
	for _, head := range []uint64{0, 1, 1<<10 - 1, 1 << 10, 1<<40 + 77} {
		for _, d := range []uint64{0, 1, 500, 1023} {
			if got := Unwrap(head, (head+d)&1023, 10); got != head+d {
				t.Errorf("Unwrap(%d, low bits of %d) = %d", head, head+d, got)
			}
		}
	}
}

func BenchmarkIndexFind(b *testing.B) {
	x := NewIndex()
	const n = 1 << 20
	for i := range uint64(n) {
		x.Insert(avalanche(i), i)
	}
	i := uint64(0)
	for b.Loop() {
		i = (i*6364136223846793005 + 1442695040888963407)
		k := i >> 40 & (n - 1)
		x.Find(avalanche(k), func(l uint64) bool { return l == k })
	}
}

func BenchmarkIndexInsert(b *testing.B) {
	x, i := NewIndex(), uint64(0)
	for b.Loop() {
		x.Insert(avalanche(i), i&MaxLocator)
		i++
	}
}
