package logstore

import (
	"errors"
	"fmt"
	"iter"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/durable"
)

const (
	// A copy of the log writes this much in one batch.
	batchBytes   = 4 << 20
	batchEntries = 4096
	// convertProgressInterval is how often it reports progress.
	convertProgressInterval = 5 * time.Second
)

// raftTerm is the key for raft's current term (unexported in raft.go of raft v1.7.3).
const raftTerm = "CurrentTerm"

// Convert turns the log in dir into one of the kind to. Nothing may have the log open. Convert
// writes the new log completely beside the old one, renames it, and only then removes the old one.
// If it is interrupted at any point, run it again.
func Convert(dir string, to Kind, logger hclog.Logger) error {
	if err := to.check(); err != nil {
		return err
	}
	found, err := Find(dir)
	if err != nil {
		return err
	}
	from := to.other()
	switch {
	case len(found) == 0:
		return fmt.Errorf("there is no raft log to convert in %s", dir)
	case len(found) > 1:
		// The last conversion was interrupted after the rename and before the old log was removed.
		// Both logs are complete, so either will do.
		if err := durable.RemoveAll(to.path(dir)); err != nil {
			return err
		}
	case found[0] == to:
		return nil
	}
	temp := to.path(dir) + tempSuffix
	if err := durable.RemoveAll(temp); err != nil {
		return err
	}
	if err := copyLog(dir, from, to, temp, logger); err != nil {
		return errors.Join(fmt.Errorf("cannot convert the raft log in %s from %s to %s: %w", dir, from, to, err), os.RemoveAll(temp))
	}
	if err := durable.Rename(temp, to.path(dir)); err != nil {
		return err
	}
	return durable.RemoveAll(from.path(dir))
}

// copyLog copies the log of the kind from into one of the kind to at path.
func copyLog(dir string, from, to Kind, path string, logger hclog.Logger) (err error) {
	// A failed write ends the conversion, and with it the process.
	source, err := Open(Options{Dir: dir, Kind: from, Logger: logger, Fatal: func(error) {}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	target, err := openBackend(to, path, logger)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	if err := copyHardState(source, target); err != nil {
		return err
	}
	return storeEntries(target, source.entries(source.bounds()), logger)
}

// copyHardState copies the term and the vote. It omits the markers about entries in the file that
// are not part of the log, because copyLog does not copy those entries.
func copyHardState(source *Store, target backend) error {
	term, err := source.backend.GetUint64([]byte(raftTerm))
	if err == nil {
		err = target.SetUint64([]byte(raftTerm), term)
	}
	if err != nil && err.Error() != errKeyNotFound.Error() {
		return fmt.Errorf("copy the term: %w", err)
	}
	vote, err := source.backend.Get([]byte(voteKey))
	if err == nil {
		err = target.Set([]byte(voteKey), vote)
	}
	if err != nil && err.Error() != errKeyNotFound.Error() {
		return fmt.Errorf("copy the vote: %w", err)
	}
	return nil
}

// storeEntries appends entries to a new log.
func storeEntries(target backend, entries iter.Seq2[*raft.Log, error], logger hclog.Logger) error {
	told := time.Now()
	var batch []*raft.Log
	bytes := uint64(0)
	flush := func() error {
		if len(batch) == 0 {
			return nil
		}
		if err := target.StoreLogs(withChecksums(batch)); err != nil {
			return fmt.Errorf("write entries from %d on: %w", batch[0].Index, err)
		}
		batch, bytes = nil, 0
		return nil
	}
	for log, err := range entries {
		if err != nil {
			return err
		}
		batch, bytes = append(batch, log), bytes+weigh(log)
		if bytes < batchBytes && len(batch) < batchEntries {
			continue
		}
		if err := flush(); err != nil {
			return err
		}
		if time.Since(told) >= convertProgressInterval {
			told = time.Now()
			logger.Info("copying the raft log", "entry", log.Index)
		}
	}
	return flush()
}
