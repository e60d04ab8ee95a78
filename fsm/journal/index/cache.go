package index

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/internal/vfs"
)

// This file reads the pages of runs that are not in the page cache, so that neither a search nor a
// merge waits in a page fault: see vfs.Mapping.

const (
	// Asking the kernel about a page takes far longer than a search of it. So once trustAfter pages
	// in a row were cached, only one page is checked in each sampleEvery.
	trustAfter  = 1024
	sampleEvery = 5 * time.Millisecond
	// coldAfter is the pause between searches after which the cache counts as cold again.
	coldAfter = time.Minute
	// readAheadBytes is how much a merge reads at once.
	readAheadBytes = 128 << 10
)

var start = time.Now()

// clock returns a monotonic time that fits into an atomic value.
func clock() time.Duration { return time.Since(start) }

// region is the blocks of a run, or its records. Every search needs the blocks, so often only they
// are cached.
type region struct {
	bytes uint64
	// hits counts the pages in a row that were cached, and checked is the clock at the last check.
	hits, checked atomic.Int64
	// read is how many bytes searches have read from the disk since the cache was cold.
	read atomic.Uint64
	// ahead is the offset up to which the run's merge has read.
	ahead uint64
}

// trusted reports whether the next page needs no check.
func (g *region) trusted(now time.Duration) bool {
	return g.hits.Load() >= trustAfter && now-time.Duration(g.checked.Load()) < sampleEvery
}

// loader reads the pages that a search needs. The disk gets all of them before the search waits for
// the first.
type loader struct {
	now     time.Duration
	started []place
	// rereads counts the pages of blocks that were read although a cold cache does not explain it.
	rereads int
}

// place is a byte of a run.
type place struct {
	file   *vfs.Mapping
	offset uint64
}

// need starts reading the page at an offset in a region, unless it is cached.
func (l *loader) need(r *run, g *region, offset uint64) {
	if g.trusted(l.now) {
		return
	}
	if l.now-time.Duration(g.checked.Swap(int64(l.now))) > coldAfter {
		g.read.Store(0)
	}
	if r.file.Cached(offset) {
		g.hits.Add(1)
		return
	}
	g.hits.Store(0)
	r.file.Prefetch(offset)
	l.started = append(l.started, place{r.file, offset})
	// A cold cache reads each page once. Concurrent searches may both count a page.
	if g.read.Add(vfs.PageBytes) > 2*g.bytes && g == &r.blocksRegion {
		l.rereads++
	}
}

// wait waits for all pages that are being read.
func (l *loader) wait() {
	for _, p := range l.started {
		p.file.Load(p.offset, make([]byte, 1))
	}
	l.started = l.started[:0]
}

var scratch = sync.Pool{New: func() any { return new([readAheadBytes]byte) }}

// readAhead loads a region up to at least an offset, for a merge that has come to from.
func (r *run) readAhead(g *region, from, until uint64) {
	if r.file == nil || until <= g.ahead {
		return
	}
	b, _ := scratch.Get().(*[readAheadBytes]byte)
	defer scratch.Put(b)
	for g.ahead = max(g.ahead, from); g.ahead < min(until, uint64(len(r.data))); g.ahead += readAheadBytes {
		r.file.Load(g.ahead, b[:])
	}
}

// The index has outgrown the page cache if searches have read at least leastRereads pages again in
// each of the last pressedPeriods.
const (
	pressurePeriod = 10 * time.Second
	leastRereads   = 100
	pressedPeriods = 3
)

// pressure counts the pages that are read again, in the current period and those before it.
type pressure struct {
	mu      sync.Mutex
	periods [pressedPeriods + 1]struct{ number, rereads int }
}

func (p *pressure) add(now time.Duration, rereads int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	number := int(now / pressurePeriod)
	period := &p.periods[number%len(p.periods)]
	if period.number != number {
		period.number, period.rereads = number, 0
	}
	period.rereads += rereads
}

// rate returns the rereads a second, or 0 unless there were enough in each period.
func (p *pressure) rate(now time.Duration) float64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	current := int(now / pressurePeriod)
	var pressed, sum int
	for _, period := range p.periods {
		if age := current - period.number; age >= 1 && age <= pressedPeriods && period.rereads >= leastRereads {
			pressed++
			sum += period.rereads
		}
	}
	if pressed < pressedPeriods {
		return 0
	}
	return float64(sum) / (pressedPeriods * pressurePeriod).Seconds()
}

// CacheUse describes how the index fits into the page cache.
type CacheUse struct {
	// FilterBytes is what must stay cached, so that a search for a new id reads nothing.
	FilterBytes uint64
	// Rereads is how many pages of filters searches have read from the disk each second. It is 0
	// unless they keep reading pages that were cached before.
	Rereads float64
}

// CacheUse returns the present values.
func (x *Index) CacheUse() CacheUse {
	use := CacheUse{Rereads: x.pressure.rate(clock())}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, r := range x.runs {
		use.FilterBytes += r.blocksRegion.bytes
	}
	return use
}
