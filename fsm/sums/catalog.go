package sums

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm"
)

// catalog has the summaries that readers may use. Any goroutine may use it.
type catalog struct {
	machine *fsm.FSM
	logger  hclog.Logger
	dir     string
	// sizes are the numbers of entries that a summary can have, the largest first. A summary begins
	// at a multiple of its size.
	sizes [4]uint64
	// incomplete is set when a summary must be written although the journal has not changed.
	incomplete atomic.Bool

	mu        sync.RWMutex
	summaries map[span]*summary
	cuts      uint64 // the machine's JournalCuts when the summaries were compared with the journal
}

func (c *catalog) pathOf(s span) string { return filepath.Join(c.dir, s.fileName()) }

// find returns the largest summary that has an entry, or nil.
func (c *catalog) find(sequence uint64) *summary {
	for _, size := range c.sizes {
		after := (sequence - 1) / size * size
		if s := c.get(span{after, after + size}); s != nil && !c.outdated() {
			return s
		}
	}
	return nil
}

func (c *catalog) get(of span) *summary {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.summaries[of]
}

// outdated reports whether the journal may have other entries than the summaries.
func (c *catalog) outdated() bool {
	cuts := c.machine.JournalCuts()
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.cuts != cuts
}

// reset forgets all summaries. Their files stay.
func (c *catalog) reset() {
	cuts := c.machine.JournalCuts()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.summaries, c.cuts = map[span]*summary{}, cuts
}

func (c *catalog) forget(of span) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.summaries, of)
}

// keepOnly forgets the summaries whose files have been removed. files is in order of name.
func (c *catalog) keepOnly(files []os.DirEntry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.summaries, func(of span, _ *summary) bool {
		_, found := slices.BinarySearchFunc(files, of.fileName(), func(f os.DirEntry, name string) int { return cmp.Compare(f.Name(), name) })
		return !found
	})
}

// load adds a file, if it belongs to this member's journal.
func (c *catalog) load(of span) error {
	link, err := c.machine.LinkAt(of.last)
	if err != nil {
		return err
	}
	file, err := os.Open(c.pathOf(of))
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	s, err := readSummary(file, info.Size(), of, link)
	if err == nil {
		c.mu.Lock()
		c.summaries[of] = s
		c.mu.Unlock()
	}
	return err
}

// discard gives up a summary that a reader cannot use, unless it was replaced meanwhile. Run then
// removes the file, and writes the summary again.
func (c *catalog) discard(s *summary, reason error) {
	if c.get(s.span) != s {
		return
	}
	path := c.pathOf(s.span)
	if errors.Is(reason, errDamaged) {
		c.logger.Warn("a summary of the journal cannot be used, and is written again", "file", path, "error", reason)
		_ = os.Rename(path, path+".damaged") // if it stays, the next reader passes it over too
	}
	c.forget(s.span)
	c.incomplete.Store(true)
}
