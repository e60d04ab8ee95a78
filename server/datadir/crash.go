package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/durable"
)

// crashName is the file that names the log entry at which a bug has ended the member. A repaired
// program could not find that entry by itself.
const crashName = "crash"

const crashVersion = 1

// Crash describes a log entry that the member could not apply.
type Crash struct {
	Index uint64 `json:"index"`
	// Work names the operation, and Place the function that panicked.
	Work  string `json:"work"`
	Place string `json:"place"`
	// Program is the version of the program that has the bug.
	Program string `json:"program"`
}

// CrashFile is the path of the record that Crash reads.
func (l Layout) CrashFile() string { return filepath.Join(l.root, crashName) }

// Crash returns the entry at which the member has crashed, or nil if there is none.
func (l Layout) Crash() (*Crash, error) {
	data, err := readRecord(l.CrashFile())
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	crash, err := decodeJSON[Crash](crashName, crashVersion, data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; use another member's data directory, or delete this file", l.CrashFile(), err)
	}
	return &crash, nil
}

// ReadCrash is Crash for a data directory that is not open.
func ReadCrash(dir string) (*Crash, error) { return Layout{dir}.Crash() }

// WriteCrash replaces the record durably.
func (d *Dir) WriteCrash(c Crash) error {
	data, err := encodeJSON(crashName, crashVersion, c)
	if err != nil {
		return err
	}
	return durable.WriteFile(d.CrashFile(), data, fileMode)
}

// RemoveCrash removes the record durably.
func (d *Dir) RemoveCrash() error { return durable.Remove(d.CrashFile()) }
