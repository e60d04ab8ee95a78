package logstore

import (
	"fmt"
	"iter"
	"slices"

	"github.com/hashicorp/raft"
)

// Configuration is a configuration with its log index.
type Configuration struct {
	raft.Configuration
	Index uint64
}

// Lists reports whether a server is a member.
func (c *Configuration) Lists(id raft.ServerID) bool {
	return slices.ContainsFunc(c.Servers, func(s raft.Server) bool { return s.ID == id })
}

// LatestConfiguration returns the latest configuration of a running member, committed or not. Raft
// v1.7.3 does not return its log index: the future's is always 0.
func LatestConfiguration(r *raft.Raft) (raft.Configuration, error) {
	future := r.GetConfiguration()
	return future.Configuration(), future.Error()
}

// ConfigurationsOnDisk returns the configurations of a stopped member, in the order in which raft
// would find them: the one in its latest snapshot, then newer ones in its log. last is the one in
// force, or empty if there is none.
func ConfigurationsOnDisk(log raft.LogStore, snapshots []*raft.SnapshotMeta) (all []Configuration, last Configuration, err error) {
	from := uint64(1)
	if len(snapshots) > 0 {
		all = append(all, Configuration{snapshots[0].Configuration, snapshots[0].ConfigurationIndex})
		from = snapshots[0].Index + 1
	}
	begin, err := log.FirstIndex()
	if err != nil {
		return nil, last, err
	}
	end, err := log.LastIndex()
	if err != nil {
		return nil, last, err
	}
	for i := max(from, begin); i <= end && end > 0; i++ {
		var entry raft.Log
		if err := log.GetLog(i, &entry); err != nil {
			return nil, last, fmt.Errorf("cannot read entry %d of the raft log: %w", i, err)
		}
		if entry.Type == raft.LogConfiguration {
			all = append(all, Configuration{raft.DecodeConfiguration(entry.Data), entry.Index})
		}
	}
	if len(all) > 0 {
		last = all[len(all)-1]
	}
	return all, last, nil
}

// NewestConfiguration returns the last configuration among entries, or before if there is none.
func NewestConfiguration(entries iter.Seq2[*raft.Log, error], before raft.Configuration) (raft.Configuration, error) {
	for entry, err := range entries {
		if err != nil {
			return before, err
		}
		if entry.Type == raft.LogConfiguration {
			before = raft.DecodeConfiguration(entry.Data)
		}
	}
	return before, nil
}

// TermKey is the key under which raft v1.7.3 stores its term. Raft does not export it
// (raft.go).
const TermKey = "CurrentTerm"

// CurrentTerm returns the term of a stopped member, or 0 if it has never seen one.
func CurrentTerm(store raft.StableStore) (uint64, error) {
	term, err := store.GetUint64([]byte(TermKey))
	if err != nil && err.Error() == "not found" { // raft itself compares this text
		return 0, nil
	}
	return term, err
}
