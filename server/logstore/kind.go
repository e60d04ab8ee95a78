package logstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// Kind is the kind of files that hold a raft log.
type Kind string

// Kinds.
const (
	// Bolt is one bbolt file, as raft-boltdb writes it.
	Bolt Kind = "boltdb"
	// WAL is a directory of segments, as raft-wal writes them.
	WAL Kind = "wal"
)

// Names in the directory of a log. A name without tempSuffix always holds a complete log.
const (
	boltName   = "log.db"
	walName    = "wal"
	tempSuffix = ".tmp"
	newSuffix  = ".new" // see replace.go
)

// walMode is the mode of the directory of segments.
const walMode os.FileMode = 0o700

// Kinds returns all kinds.
func Kinds() []Kind { return []Kind{Bolt, WAL} }

// path returns the path of a log of this kind in the directory dir.
func (k Kind) path(dir string) string {
	if k == WAL {
		return filepath.Join(dir, walName)
	}
	return filepath.Join(dir, boltName)
}

// current is like path, but prefers a complete replacement that is not in its place yet.
func (k Kind) current(dir string) string {
	if _, err := os.Lstat(k.path(dir) + newSuffix); err == nil {
		return k.path(dir) + newSuffix
	}
	return k.path(dir)
}

// sizeOnDisk estimates the disk space for a number of entries of this total weight, rather too high
// than too low.
func (k Kind) sizeOnDisk(weight, count uint64) uint64 {
	if k == WAL {
		return weight
	}
	// raft-boltdb stores the name of each field. bbolt fills pages at most half with small entries,
	// and large entries leave part of their last page empty.
	stored := weight + count*entryOverhead
	return stored + min(2*stored, count*uint64(os.Getpagesize())/2)
}

// other returns the other kind.
func (k Kind) other() Kind {
	if k == WAL {
		return Bolt
	}
	return WAL
}

func (k Kind) check() error {
	if k != Bolt && k != WAL {
		return fmt.Errorf("logstore: expected the kind %s or %s, found %q", Bolt, WAL, string(k))
	}
	return nil
}

// Find returns the kinds of log in a directory. An interrupted conversion leaves more than one.
func Find(dir string) ([]Kind, error) {
	var found []Kind
	for _, k := range Kinds() {
		switch _, err := os.Lstat(k.current(dir)); {
		case err == nil:
			found = append(found, k)
		case !errors.Is(err, fs.ErrNotExist):
			return nil, err
		}
	}
	return found, nil
}

// KindError means that the log is not of the requested kind. Nothing was changed.
type KindError struct {
	// Dir is the directory of the log.
	Dir string
	// Wanted is the kind that was requested.
	Wanted Kind
	// Found is the kind that exists, or both after an interrupted conversion.
	Found []Kind
}

// Error says what was expected and what was found. Remedy says what to do.
func (e *KindError) Error() string {
	if len(e.Found) > 1 {
		return fmt.Sprintf("raft log in %s: expected a log of the kind %s, found logs of both kinds: a conversion was cut short", e.Dir, e.Wanted)
	}
	return fmt.Sprintf("raft log in %s: expected a log of the kind %s, found the kind %s", e.Dir, e.Wanted, e.Found[0])
}

// checkKind refuses a directory that holds another kind of log.
func checkKind(dir string, wanted Kind) error {
	if err := wanted.check(); err != nil {
		return err
	}
	found, err := Find(dir)
	if err != nil {
		return err
	}
	if len(found) == 0 || len(found) == 1 && found[0] == wanted {
		return nil
	}
	return &KindError{Dir: dir, Wanted: wanted, Found: found}
}
