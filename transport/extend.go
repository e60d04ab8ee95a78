package transport

import "github.com/hashicorp/raft"

// Raft loads the entries of an append by count, so that count must suit the largest entries. With
// small entries it is far too low for a distant member, or for a slow disk. So the transport adds
// further entries by their size. Raft reads from the request afterwards what was sent.

const (
	// RaftAppendEntries is the value for raft's MaxAppendEntries. An append of that length is full.
	RaftAppendEntries = 64
	// maxExtendedEntries and maxExtendedBytes bound an append that the transport extends.
	maxExtendedEntries = 8192
	maxExtendedBytes   = 8 << 20
)

func isFull(r *raft.AppendEntriesRequest) bool { return len(r.Entries) >= RaftAppendEntries }

// extend adds the following entries of the log to an append, up to a size in bytes.
func (c *Config) extend(r *raft.AppendEntriesRequest, limit int) {
	if c.GetLog == nil {
		return
	}
	entries, bytes := r.Entries, appendBytes(r.Entries)
	limit = min(limit, maxExtendedBytes)
	last := min(c.LastIndex(), r.PrevLogEntry+maxExtendedEntries)
	for index := r.PrevLogEntry + uint64(len(entries)) + 1; index <= last && bytes < limit; index++ {
		entry := new(raft.Log)
		if c.GetLog(index, entry) != nil { // raft handles the error when it reads that entry
			break
		}
		bytes += entryBytes(entry)
		if bytes <= limit {
			entries = append(entries, entry)
		}
	}
	if c.CurrentTerm() == r.Term { // in a later term, another leader may have replaced the entries
		r.Entries = entries
	}
}
