package logstore

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/vfs"
)

// A damaged log is never patched. A new one is written beside it, and is renamed to a name with
// newSuffix once it is complete. From then on it is the log, even if a crash leaves the old one.

// placeholderCandidate is stored in place of a lost vote's candidate. No member has this address,
// so raft grants no other vote in that term.
const placeholderCandidate = "nobody"

// abstainingIn returns the hard state of a member that is in a term and grants no vote in it.
func abstainingIn(term uint64) map[string][]byte {
	vote, _ := encodeVote(term, []byte(placeholderCandidate)) // it refuses only long candidates
	return map[string][]byte{TermKey: encodeTerm(term), voteKey: vote}
}

// Rebuild replaces the damaged log in dir, from which r was read, by one with its entries from an
// index on. These must be intact. If the hard state is lost, term must be at least the
// highest one in which the member may have voted. Otherwise it is ignored.
func (r *SalvagedLog) Rebuild(dir string, from, term uint64, logger hclog.Logger) error {
	hardState := map[string][]byte{TermKey: encodeTerm(r.Term), voteKey: r.vote}
	if r.HardStateLost() {
		hardState = abstainingIn(max(term, r.Term))
	}
	if from < r.IntactFrom() {
		return fmt.Errorf("cannot rebuild the raft log from entry %d on: it is intact only from entry %d on", from, r.IntactFrom())
	}
	return replaceLog(dir, r.Kind, hardState, r.Entries(from), logger)
}

// RebuiltSize returns about how much disk space Rebuild needs for the entries from an index on.
func (r *SalvagedLog) RebuiltSize(from uint64) uint64 {
	var weight, count uint64
	for _, entry := range r.locations[position(r.locations, from):] {
		weight, count = weight+uint64(entry.size)+frameHeader+indexSlot, count+1
	}
	return r.Kind.sizeOnDisk(weight, count)
}

// replaceLog writes a log into dir, in place of the one that may be there.
func replaceLog(dir string, kind Kind, hardState map[string][]byte, entries iter.Seq2[*raft.Log, error], logger hclog.Logger) error {
	path := kind.path(dir)
	if err := finishReplacing(path); err != nil {
		return err
	}
	target, err := openBackend(kind, path+tempSuffix, logger)
	if err == nil {
		err = errors.Join(storeMetadata(target, hardState), storeEntries(target, entries, logger), target.Close())
	}
	if err == nil {
		err = durable.Rename(path+tempSuffix, path+newSuffix)
	}
	return errors.Join(err, finishReplacing(path))
}

// finishReplacing removes an incomplete replacement, and moves a complete one into place. The
// complete one may be in use.
func finishReplacing(path string) error {
	if err := removeLog(path + tempSuffix); err != nil {
		return err
	}
	info, err := os.Lstat(path + newSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil { // the last process may have been killed before it had synced that name
		err = durable.SyncDir(filepath.Dir(path))
	}
	if err == nil && info.IsDir() {
		err = removeLog(path)
	} else if err == nil && exists(path) { // a data directory without this file counts as incomplete
		err = vfs.Shrink(vfs.OS{}, path, vfs.FreeStep)
	}
	if err != nil {
		return err
	}
	return durable.Rename(path+newSuffix, path)
}

// removeLog removes a closed log, if it exists. It frees the space in steps, which appends to
// another log hardly notice.
func removeLog(path string) error {
	if !exists(path) {
		return nil
	}
	err := filepath.WalkDir(path, func(path string, file fs.DirEntry, err error) error {
		if err != nil || !file.Type().IsRegular() {
			return err
		}
		return vfs.Free(vfs.OS{}, path, vfs.FreeStep)
	})
	return errors.Join(err, durable.RemoveAll(path))
}

func storeMetadata(target backend, values map[string][]byte) error {
	for key, value := range values {
		if len(value) == 0 {
			continue
		}
		if err := target.Set([]byte(key), value); err != nil {
			return fmt.Errorf("write %s: %w", key, err)
		}
	}
	return nil
}
