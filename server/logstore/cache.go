package logstore

import (
	"sync"

	"github.com/hashicorp/raft"
)

// Cache keeps the latest log entries in memory, so that a leader does not have to read back from
// disk, for each follower, what it has just written. It is bounded by bytes too. Raft's own cache
// is bounded only by the number of entries, which may have any size.
//
// Raft uses the same entries, so do not change their Data.
type Cache struct {
	CachedLog
	limit int

	mu sync.RWMutex
	// entries has the latest log entries in order and without a gap, as many as fit in limit bytes.
	// They are copies, because an entry of a leader is part of its future, with its results.
	entries []raft.Log
	bytes   int
}

// CachedLog is the log behind the cache.
type CachedLog interface {
	raft.LogStore
	raft.MonotonicLogStore
}

// CacheBytes is how much of the latest log stays in memory, for followers that are slightly
// behind.
const CacheBytes = 64 << 20

// cacheEntries bounds the number of entries, because the garbage collector visits the data of each.
// A busy leader makes that many in half a minute, which outlasts most transfers of a snapshot. A
// member that then needs older entries delays callers, because raft-wal reads 64 KiB for each.
const cacheEntries = 16384

// cachedOverhead is the memory of an entry besides its data, in bytes.
const cachedOverhead = 128

// NewCache keeps up to limit bytes of the latest entries of store.
func NewCache(store CachedLog, limit int) *Cache {
	return &Cache{CachedLog: store, limit: limit}
}

// GetLog reads from memory if possible. It returns an error for entries that the store has deleted
// by itself, even if they are still in memory.
func (c *Cache) GetLog(index uint64, log *raft.Log) error {
	entry, found := c.find(index)
	if !found {
		return c.CachedLog.GetLog(index, log)
	}
	if first, err := c.CachedLog.FirstIndex(); err != nil || index < first {
		return c.CachedLog.GetLog(index, log)
	}
	*log = entry
	return nil
}

func (c *Cache) find(index uint64) (raft.Log, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if len(c.entries) == 0 {
		return raft.Log{}, false
	}
	first := c.entries[0].Index
	if index < first || index-first >= uint64(len(c.entries)) {
		return raft.Log{}, false
	}
	return c.entries[index-first], true
}

// StoreLog stores one entry and keeps it.
func (c *Cache) StoreLog(log *raft.Log) error { return c.StoreLogs([]*raft.Log{log}) }

// StoreLogs stores entries and caches them once they are on disk.
func (c *Cache) StoreLogs(logs []*raft.Log) error {
	if err := c.CachedLog.StoreLogs(logs); err != nil {
		return err
	}
	c.keep(logs)
	return nil
}

// keep caches entries that continue the log.
func (c *Cache) keep(logs []*raft.Log) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, entry := range logs {
		if n := len(c.entries); n > 0 && entry.Index != c.entries[n-1].Index+1 {
			c.forget()
		}
		c.entries = append(c.entries, *entry)
		c.bytes += weight(entry)
	}
	c.trim()
}

// trim drops the oldest entries until the rest fits in the limits.
func (c *Cache) trim() {
	drop := 0
	for c.bytes > c.limit || len(c.entries)-drop > cacheEntries {
		c.bytes -= weight(&c.entries[drop])
		c.entries[drop] = raft.Log{}
		drop++
	}
	c.entries = c.entries[drop:]
}

// DeleteRange deletes entries of the store. If the end of the log is deleted, it first clears the
// cache, because new entries will have the same indexes.
func (c *Cache) DeleteRange(low, high uint64) error {
	c.mu.Lock()
	if n := len(c.entries); n > 0 && high >= c.entries[n-1].Index {
		c.forget()
	}
	c.mu.Unlock()
	return c.CachedLog.DeleteRange(low, high)
}

// IsMonotonic returns what the store returns. Raft asks the outermost log.
func (c *Cache) IsMonotonic() bool { return c.CachedLog.IsMonotonic() }

func (c *Cache) forget() { c.entries, c.bytes = nil, 0 }

func weight(entry *raft.Log) int { return len(entry.Data) + len(entry.Extensions) + cachedOverhead }
