package logstore

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// checkInterval is how often the store looks for entries that have become too old and for pins
	// that have expired. Less than a full step is deleted only every trimInterval.
	checkInterval = time.Second
	trimInterval  = 10 * time.Second
	// One step of trimming deletes at most this much, and appends wait for one step. Entries stay
	// until a step is worthwhile, so that trimming costs one write for many appends.
	boltChunkBytes, boltChunkEntries = 4 << 20, deleteChunk
	walChunkBytes, walChunkEntries   = 32 << 20, 1 << 20
	// A step is at most this fraction of the retention, so that small retentions are kept
	// accurately, too.
	trimFraction = 16
	// sampleReads limits how many samples are taken to estimate the size of the log at open.
	sampleReads = 16_384
)

// trimmer is the store's own goroutine. It weighs the entries that were there at open, then deletes
// those that are not needed.
type trimmer struct {
	chunkBytes, chunkEntries uint64
	// last is when the store last started to trim, and target the index up to which. It looks again
	// when the log's size reaches due. keeping guards all three.
	last        time.Time
	target, due uint64

	wakes   chan struct{}
	closing chan struct{}
	once    sync.Once
	// weighing ends once the entries that were there at open are weighed.
	weighing, done sync.WaitGroup
}

func (t *trimmer) init(kind Kind) {
	t.chunkBytes, t.chunkEntries = boltChunkBytes, boltChunkEntries
	if kind == WAL {
		t.chunkBytes, t.chunkEntries = walChunkBytes, walChunkEntries
	}
	t.wakes, t.closing = make(chan struct{}, 1), make(chan struct{})
}

func (t *trimmer) start(s *Store) {
	t.weighing.Go(s.weighOpened)
	t.done.Go(s.keepTrimmed)
}

func (t *trimmer) stop() {
	t.once.Do(func() { close(t.closing) })
	t.done.Wait()
}

// ending reports whether Close was called.
func (t *trimmer) ending() bool {
	select {
	case <-t.closing:
		return true
	default:
		return false
	}
}

// rest waits as long as the last step took, so that trimming uses at most half of the disk's time.
func (t *trimmer) rest(took time.Duration) {
	select {
	case <-t.closing:
	case <-time.After(min(took, time.Second)):
	}
}

// wake makes the trimmer look immediately. It never blocks.
func (s *Store) wake() {
	select {
	case s.trimming.wakes <- struct{}{}:
	default:
	}
}

// keepTrimmed runs until Close.
func (s *Store) keepTrimmed() {
	s.trimming.weighing.Wait()
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for {
		if err := s.trimAll(); err != nil {
			// Fatal already received a write error.
			s.logger.Error("the oldest entries of the log cannot be deleted", "error", err)
		}
		select {
		case <-s.trimming.closing:
			return
		case <-s.trimming.wakes:
		case <-ticker.C:
		}
	}
}

// trimAll deletes everything that is not needed, step by step.
func (s *Store) trimAll() error {
	for _, step := range []func() (bool, error){s.sweep, func() (bool, error) { return s.trimStep(time.Now()) }} {
		for more := true; more && !s.trimming.ending(); {
			began := time.Now()
			var err error
			if more, err = step(); err != nil {
				return err
			}
			if more {
				s.trimming.rest(time.Since(began))
			}
		}
	}
	return nil
}

// trimStep deletes one chunk of what the retention does not keep, and reports whether there may be
// more.
func (s *Store) trimStep(now time.Time) (more bool, err error) {
	s.appends.Lock()
	defer s.appends.Unlock()
	s.keeping.Lock()
	set := s.retainer.set && s.weighed
	s.keeping.Unlock()
	if s.hooks.Load() == nil {
		return false, nil
	}
	if !set {
		// Pins must expire even so.
		s.keepFrom(now, 0)
		return false, nil
	}
	lowest := s.keepFrom(now, 0)
	first, last := s.bounds()
	if last == 0 || !s.worthwhile(now, max(first, lowest)) {
		return false, nil
	}
	if err := s.deleteOldest(s.chunk(lowest)); err != nil {
		return false, err
	}
	s.logger.Debug("deleted old entries of the log", "first", s.first.Load())
	return true, nil
}

// worthwhile reports whether the entries below lowest are worth a write: a full step, or anything
// after a while.
func (s *Store) worthwhile(now time.Time, lowest uint64) bool {
	s.keeping.Lock()
	defer s.keeping.Unlock()
	w := &s.retainer.weights
	s.trimming.due = max(w.total, s.retainer.limits.Bytes) + s.step()
	going := w.total - w.from(lowest)
	switch {
	case going == 0:
		return false
	case s.first.Load() < s.trimming.target:
		return true // it has begun
	case going < s.step() && now.Sub(s.trimming.last) < trimInterval:
		return false
	}
	s.trimming.last, s.trimming.target = now, lowest
	return true
}

// step returns how much must exceed the retention before it is deleted at once. The caller holds
// keeping.
func (s *Store) step() uint64 {
	step := s.trimming.chunkBytes
	if limit := s.retainer.limits.Bytes; limit > 0 {
		step = min(step, limit/trimFraction)
	}
	return step
}

// weightFrom returns the weight of the entries from an index on.
func (s *Store) weightFrom(index uint64) uint64 {
	s.keeping.Lock()
	defer s.keeping.Unlock()
	return s.retainer.weights.from(index)
}

// weighAppended adds the weight of appended entries. The caller holds appends.
func (s *Store) weighAppended(logs []*raft.Log) {
	s.keeping.Lock()
	var bytes uint64
	for _, log := range logs {
		at := log.AppendedAt
		if at.IsZero() {
			at = time.Now()
		}
		s.retainer.weights.add(log.Index, weigh(log), at)
		bytes += weigh(log)
	}
	k := &s.retainer
	due := k.set && k.limits.Bytes > 0 && k.weights.total >= s.trimming.due
	s.keeping.Unlock()
	if due {
		s.wake()
	}
}

// weighOpened estimates the weight of the entries that were there at open from samples: one entry
// stands for its neighbours. It takes at most sampleReads samples, the newest first. Entries
// without a time get the time of the next newer one that has it.
func (s *Store) weighOpened() {
	s.appends.Lock()
	first, last := s.bounds()
	s.appends.Unlock()
	older := s.sample(first, last)
	s.appends.Lock()
	defer s.appends.Unlock()
	s.keeping.Lock()
	defer s.keeping.Unlock()
	w := &s.retainer.weights
	// The log may have been cut at either end in the meantime, and have grown again.
	if first, last := s.bounds(); last == 0 {
		older.clear()
	} else {
		older.dropBelow(first)
		older.cutFrom(last + 1)
	}
	w.prepend(older)
	s.weighed = true
}

func (s *Store) sample(first, last uint64) weights {
	if last == 0 {
		return weights{}
	}
	stride := max(blockEntries, (last-first)/sampleReads+1)
	var blocks []block // the newest first
	var total uint64
	newest := time.Now()
	for high := last; high >= first && !s.trimming.ending(); {
		low := first
		if high-first >= stride {
			low = high - stride + 1
		}
		// The size comes from the middle entry, because a new leader's small entry is more often at
		// an end. The time comes from the last one, so that no entry counts as older than it is.
		var log, end raft.Log
		if s.read(low+(high-low)/2, &log) != nil || s.read(high, &end) != nil {
			// It was deleted in the meantime, and needs no weight.
			break
		}
		if !end.AppendedAt.IsZero() {
			newest = end.AppendedAt
		}
		count := high - low + 1
		blocks = append(blocks, block{first: low, count: count, bytes: count * weigh(&log), oldest: newest, newest: newest})
		total += count * weigh(&log)
		high = low - 1
	}
	older := weights{total: total}
	for _, block := range slices.Backward(blocks) {
		older.blocks = append(older.blocks, block)
	}
	return older
}
