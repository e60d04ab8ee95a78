package pace

import (
	"iter"
	"sync/atomic"
)

// Job is a kind of work in the background.
type Job int

// Jobs.
const (
	Snapshot Job = iota
	Compression
	Indexing
	Summaries
	Scrub
	LogRewrite
	Transfer
	Search
	LongRead
)

// jobs has each job's name, and how many slices the job has begun in this process.
var jobs = [...]struct {
	name   string
	slices atomic.Uint64
}{
	Snapshot: {name: "snapshot"}, Compression: {name: "compression"}, Indexing: {name: "indexing"}, Summaries: {name: "summaries"},
	Scrub: {name: "scrub"}, LogRewrite: {name: "log_rewrite"}, Transfer: {name: "transfer"}, Search: {name: "search"},
	LongRead: {name: "long_read"},
}

// SlicesBegun yields the name of each job, and how many slices it has begun.
func SlicesBegun() iter.Seq2[string, uint64] {
	return func(yield func(string, uint64) bool) {
		for i := range jobs {
			if !yield(jobs[i].name, jobs[i].slices.Load()) {
				return
			}
		}
	}
}
