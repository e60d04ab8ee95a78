package index

import (
	"crypto/sha256"
	"fmt"
	"os"
	"testing"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/vfs"
)

// sample is a run of 5,000 keys that never change.
func sample(t testing.TB, fsys vfs.FS) *run {
	t.Helper()
	x := &Index{tailKeys: 10000}
	tail, h := x.newTail(100), history{}
	for i := range 5100 {
		h.add(pair{uint16(i + 1), uint16(i % 2)})
		if i < 100 {
			continue
		}
		tail.n = tail.add(tail.n, uint64(i+1), key(7, uint16(i+1)), key(8, uint16(i%2)))
	}
	ends := []journal.Position{h.at(3000), h.at(5000), h.at(5100)}
	r, err := write(fsys, "/sample.run", 7, uint64(tail.n), h.at(100), ends, leastBlocks, tail.parted(tail.from), true)
	must(t, err)
	r.limit = 5100
	return r
}

// TestRunGolden holds the bytes of a run to those on disks: a change is a new format version.
func TestRunGolden(t *testing.T) {
	fsys := vfs.NewMem()
	r := sample(t, fsys)
	const want = "fd123e2dedce95486497f4ad79b147d7a35043b823b54b4ceaaeb825216055a9"
	if got := fmt.Sprintf("%x", sha256.Sum256(fsys.Bytes(r.path))); got != want {
		t.Errorf("a run has the hash %s, want %s", got, want)
	}
	for i := 101; i <= 5100; i++ {
		found := 0
		if r.lacks(idKey(key(7, uint16(i)))) {
			t.Fatalf("the filter lacks entry %d", i)
		}
		must(t, r.find(idKey(key(7, uint16(i))), func(sequence uint64) {
			if sequence == uint64(i) {
				found++
			}
		}))
		if found != 1 {
			t.Fatalf("entry %d is found %d times", i, found)
		}
	}
}

// TestMostAbsentKeysCostOneBlock: the filter answers for them.
func TestMostAbsentKeysCostOneBlock(t *testing.T) {
	r := sample(t, vfs.NewMem())
	hits := 0
	for i := range 10000 {
		if !r.lacks(idKey(key(9, uint16(i+1)))) {
			hits++
		}
	}
	if hits > 300 {
		t.Errorf("the filters let %d of 10000 absent keys pass", hits)
	}
}

// TestDamagedBlockDeniesNothing flips each bit of each block, and clears each block.
func TestDamagedBlockDeniesNothing(t *testing.T) {
	r := sample(t, vfs.NewMem())
	for n := range r.blocks() {
		b, key := r.data[headerLen+n*blockLen:][:blockLen], n<<r.shift
		denies := func() bool { return r.lacks(key) || r.find(key, func(uint64) {}) == nil }
		for bit := range 8 * blockLen {
			if b[bit/8] ^= 1 << (bit % 8); denies() {
				t.Fatalf("bit %d of block %d goes unnoticed", bit, n)
			}
			b[bit/8] ^= 1 << (bit % 8)
		}
		if clear(b); denies() {
			t.Fatalf("block %d is zeros, unnoticed", n)
		}
	}
}

// TestFileThatIsCutIsAnError, not the end of the process: its memory cannot be read any more.
func TestFileThatIsCutIsAnError(t *testing.T) {
	dir := t.TempDir()
	fsys := vfs.NewMem()
	path := dir + "/1.run"
	must(t, os.WriteFile(path, fsys.Bytes(sample(t, fsys).path), 0o600))
	r, err := openRun(vfs.OS{}, path)
	must(t, err)
	must(t, os.Truncate(path, headerLen))
	err = r.guarded(func() error { return r.find(1<<63, func(uint64) {}) })
	if err == nil {
		t.Error("a key was looked up in a file that was cut")
	}
	must(t, r.unmap())
}

// FuzzRun opens any bytes as a run, and searches it.
func FuzzRun(f *testing.F) {
	fsys := vfs.NewMem()
	f.Add(fsys.Bytes(sample(f, fsys).path)[:headerLen+300])
	f.Add([]byte(magic))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := &run{data: b, limit: 1 << 40}
		if r.decodeHeader(b) != nil {
			return
		}
		for key := range uint64(64) {
			_ = r.lacks(key << 58)
			_ = r.find(key<<58, func(uint64) {})
			_, _ = r.items(r.limit, key, 6, nil)
		}
	})
}
