package fsm

import (
	"cmp"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/ballastdb/ballast/fsm/page"
)

// crew verifies a loaded state and builds its indexes in several goroutines.
type crew struct {
	size int
	// alive is called before each piece of work, never twice at once, and without access.
	alive func() error
	// access is held while pages are read, and usable says under it whether they still may be.
	access sync.Locker
	usable func() error

	mu  sync.Mutex
	err error // the first failure, which ends all work
}

// crewSize returns how many processors loading may use. A running member leaves half of them to its
// callers and to raft.
func (f *FSM) crewSize() int {
	if f.running.Load() {
		return max(1, runtime.GOMAXPROCS(0)/2)
	}
	return runtime.GOMAXPROCS(0)
}

// do is a page.Crew. The caller holds access, and gives it up meanwhile: a writer that waited for
// the caller would block the others.
func (c *crew) do(n int, job page.Job) error {
	var taken atomic.Int64
	work := func() {
		for i := int(taken.Add(1)) - 1; i < n; i = int(taken.Add(1)) - 1 {
			if c.part(i, job) != nil {
				return
			}
		}
	}
	c.access.Unlock()
	var others sync.WaitGroup
	for range min(c.size, n) - 1 {
		others.Go(work)
	}
	work()
	others.Wait()
	return c.enter()
}

func (c *crew) part(i int, job page.Job) error {
	err := c.enter()
	if err == nil {
		err = job(i, c.yield)
	}
	c.access.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = cmp.Or(c.err, err)
	return c.err
}

func (c *crew) yield() error {
	c.access.Unlock()
	return c.enter()
}

// enter takes access, even if it fails.
func (c *crew) enter() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err == nil {
		c.err = c.alive()
	}
	c.access.Lock()
	c.err = cmp.Or(c.err, c.usable())
	return c.err
}
