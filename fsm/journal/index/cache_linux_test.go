package index

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/internal/vfs"
)

// coldRun is a run on a real disk. Each entry's key is in keys, and its records are spread evenly.
type coldRun struct {
	*run
	keys []uint64
}

func newColdRun(t *testing.T) coldRun {
	if vfs.PageBytes != 4096 {
		t.Skip("the run is too small for these pages")
	}
	const count = 1 << 19
	random, all := rand.New(rand.NewPCG(1, 1)), (&Index{tailKeys: count}).newTail(0)
	c := coldRun{}
	for sequence := range uint64(count) {
		c.keys = append(c.keys, idKey(random.Uint64()))
		all.n = all.add(all.n, sequence+1, c.keys[sequence], 0)
	}
	path := filepath.Join(t.TempDir(), "1.run")
	written, err := write(vfs.OS{}, path, 1, count, journal.Position{}, []journal.Position{{Sequence: count}},
		leastBlocks, all.parted(0), true)
	must(t, err)
	must(t, written.unmap())
	f, err := os.Open(path)
	must(t, err)
	defer f.Close()
	must(t, vfs.Evict(f))
	c.run, err = openRun(vfs.OS{}, path)
	must(t, err)
	t.Cleanup(func() { must(t, c.unmap()) })
	c.limit = count
	if c.cachedPages() > 100 {
		t.Skip("this file system keeps its files in memory")
	}
	return c
}

func (c coldRun) cachedPages() (n int) {
	for at := uint64(0); at < uint64(len(c.data)); at += vfs.PageBytes {
		if c.file.Cached(at) {
			n++
		}
	}
	return n
}

func (c coldRun) find(t *testing.T, keys []uint64) (hits, rereads int) {
	s := runSearch{runs: []*run{c.run}, errs: make([]error, 1), keys: keys, found: &Found{}}
	s.findGroup(0, keys)
	must(t, s.errs[0])
	return len(s.found.Hits), s.rereads
}

// diskFaults returns how often work has waited for the disk in a page fault.
func diskFaults(t *testing.T, work func()) int64 {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, after unix.Rusage
	must(t, unix.Getrusage(unix.RUSAGE_THREAD, &before))
	work()
	must(t, unix.Getrusage(unix.RUSAGE_THREAD, &after))
	return after.Majflt - before.Majflt
}

// ownFaults allows for the test's own program, whose pages may not be cached either.
const ownFaults = 10

func TestColdSearchReadsOnePageForANewKeyAndWaitsInNoFault(t *testing.T) {
	c := newColdRun(t)
	random, before := rand.New(rand.NewPCG(2, 2)), c.cachedPages()
	var unused []uint64
	for range 50 {
		unused = append(unused, idKey(random.Uint64()))
	}
	faults := diskFaults(t, func() { c.find(t, unused) })
	if read := c.cachedPages() - before; read > len(unused)+2 || faults > ownFaults {
		t.Errorf("%d new keys read %d pages, with %d faults", len(unused), read, faults)
	}
	var hits int
	if faults := diskFaults(t, func() { hits, _ = c.find(t, c.keys[:together]) }); hits < together || faults > ownFaults {
		t.Errorf("%d of %d used keys were found, with %d faults", hits, together, faults)
	}
}

func TestColdMergeWaitsInNoFault(t *testing.T) {
	c := newColdRun(t)
	var items []item
	var err error
	faults := diskFaults(t, func() { items, err = c.items(c.limit, 0, 0, nil) })
	if err != nil || len(items) != len(c.keys) || faults > ownFaults {
		t.Errorf("%d of %d keys were read, with %d faults: %v", len(items), len(c.keys), faults, err)
	}
}

func TestOnlyPagesThatKeepLeavingTheCacheAreRereads(t *testing.T) {
	c := newColdRun(t)
	f, err := os.Open(c.path)
	must(t, err)
	defer f.Close()
	readAll := func() (sum int) {
		for first := 0; first < 8*together; first += together {
			_, rereads := c.find(t, c.keys[first:first+together])
			sum += rereads
		}
		must(t, unix.Madvise(c.data, unix.MADV_DONTNEED)) // mapped pages cannot be evicted
		must(t, vfs.Evict(f))
		return sum
	}
	if rereads := readAll(); rereads > 0 {
		t.Errorf("a cold cache has %d rereads", rereads)
	}
	if rereads := readAll() + readAll(); rereads < leastRereads {
		t.Errorf("after two evictions there are %d rereads", rereads)
	}
	c.blocksRegion.checked.Add(-int64(2 * coldAfter))
	if rereads := readAll(); rereads > 0 {
		t.Errorf("a member that leads again has %d rereads", rereads)
	}
}
