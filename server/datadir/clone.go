package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/ballastdb/ballast/internal/durable"
)

// CloneOptions say how a clone differs from its data directory.
type CloneOptions struct {
	// Snapshots is the data directory whose snapshots the clone gets.
	Snapshots *Dir
	// Epoch is its recovery epoch. With a new one, it forgets what it knew of the other members'
	// progress, which belongs to the old history.
	Epoch uint64
}

// CloneWithoutLog durably copies this data directory to a new one, whose directory for the raft log
// is empty. The two share no file.
func (d *Dir) CloneWithoutLog(to string, o CloneOptions) (Layout, error) {
	clone := Layout{filepath.Clean(to)}
	entries, err := os.ReadDir(d.root)
	if err != nil {
		return clone, err
	}
	for _, dir := range []string{clone.root, clone.Raft()} {
		if err := durable.Mkdir(dir, dirMode); err != nil {
			return clone, err
		}
	}
	omitted := []string{raftName, identityName, erasureName} // the new log may have erased values
	if o.Epoch != d.identity.RecoveryEpoch {
		omitted = append(omitted, heardName, findingsName)
	}
	for _, e := range entries {
		if !worthCopying(e.Name()) || slices.Contains(omitted, e.Name()) {
			continue
		}
		from := d
		if e.Name() == snapshotName {
			from = o.Snapshots
		}
		if err := copyTree(filepath.Join(from.root, e.Name()), filepath.Join(clone.root, e.Name()), copyFile); err != nil {
			return clone, fmt.Errorf("copy %s: %w", filepath.Join(from.root, e.Name()), err)
		}
	}
	identity := d.identity
	identity.RecoveryEpoch = o.Epoch
	return clone, writeIdentity(clone, identity, max(d.format, o.Snapshots.format))
}
