package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/runas"
)

// Dir is an open data directory, locked for this process.
type Dir struct {
	Layout
	identity Identity
	boots    uint64
	lock     io.Closer

	raising sync.Mutex
	format  int // version of the identity record
}

// Open locks a data directory, checks it and counts the boot durably. It creates nothing else, and
// it leaves a directory that it refuses (*RefusedError) unchanged.
func Open(dir string) (*Dir, error) {
	d, err := Inspect(dir)
	if err != nil {
		return nil, err
	}
	if err := d.Count(); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// Count turns an Inspect into an Open: it counts the boot durably. If it fails, nothing was counted
// and the caller may try again.
func (d *Dir) Count() error {
	if err := tidy(d.Layout); err != nil {
		return err
	}
	boot := bootRecord{Boots: d.boots + 1, PID: os.Getpid(), At: time.Now().UTC().Truncate(time.Second)}
	if err := writeBoot(d.Layout, boot); err != nil {
		return fmt.Errorf("data directory %s: cannot increase the boot counter: %w", d.root, err)
	}
	d.boots++
	d.markStores()
	return nil
}

// Inspect locks and checks a data directory like Open, but changes nothing in it. Use it to examine
// the data of a member that does not run, or to free space on a disk that is too full to count the
// boot.
func Inspect(dir string) (*Dir, error) { return lockAndCheck(dir, false) }

// InspectForRepair is Inspect, but accepts a directory without any file of a raft log if it knows
// other members. The caller must not mistake that for an empty log.
func InspectForRepair(dir string) (*Dir, error) { return lockAndCheck(dir, true) }

func lockAndCheck(dir string, forRepair bool) (_ *Dir, err error) {
	layout := Layout{filepath.Clean(dir)}
	if err := checkDirectory(layout.root); err != nil {
		return nil, err
	}
	held, err := lock(layout.root)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, held.Close())
		}
	}()

	if err := checkState(layout); err != nil {
		return nil, err
	}
	var format int
	identity, err := load(layout, layout.identity(), func(data []byte) (Identity, error) {
		format = formatOf(data)
		return decodeIdentity(data)
	})
	if err != nil {
		return nil, err
	}
	boot, err := load(layout, layout.boot(), decodeBoot)
	if err != nil {
		return nil, err
	}
	if err := checkComplete(layout); err != nil {
		return nil, err
	}
	if err := checkOwnStores(layout, identity); err != nil {
		return nil, err
	}
	d := &Dir{Layout: layout, identity: identity, boots: boot.Boots, lock: held, format: format}
	if peers, _ := d.Peers(); forRepair && len(peers) > 0 {
		return d, nil
	}
	if err := checkHasLog(layout); err != nil {
		return nil, err
	}
	return d, nil
}

// Identity says which member this is.
func (d *Dir) Identity() Identity { return d.identity }

// Boots counts the successful Opens of this directory, including this one. After an Inspect, it
// counts only those before.
func (d *Dir) Boots() uint64 { return d.boots }

// Uncount durably reverts the count of this opening.
func (d *Dir) Uncount() error {
	boot := bootRecord{Boots: d.boots - 1, PID: os.Getpid(), At: time.Now().UTC().Truncate(time.Second)}
	if err := writeBoot(d.Layout, boot); err != nil {
		return fmt.Errorf("data directory %s: cannot undo the increase of the boot counter: %w", d.root, err)
	}
	return nil
}

// Close releases the lock. Everything that writes to the directory must have ended.
func (d *Dir) Close() error { return d.lock.Close() }

func checkState(layout Layout) error {
	found, names, err := inspect(layout.root)
	if err != nil {
		return err
	}
	switch found {
	case stateInitialised:
		return nil
	case stateEmpty:
		return &RefusedError{
			Problem: Empty, Dir: layout.root, Expected: "an initialised data directory", Found: names,
			Remedy: "if this is a new member: " + initCommand(layout.root) + "; if it is not, find out where its data went " +
				"(wrong path? disk not mounted?) before anything else",
		}
	case stateHalf:
		return &RefusedError{
			Problem: HalfInitialised, Dir: layout.root, Expected: "an initialised data directory",
			Found: "the marker file of an unfinished init or restore (" + markerName + ") and no identity",
			Remedy: initCommand(layout.root) + ", or, if you were restoring a backup to this member, run " +
				runas.Member("ballastd restore") + " again; both start over",
		}
	default:
		return &RefusedError{
			Problem: Foreign, Dir: layout.root, Expected: "a file named " + identityName, Found: names,
			Remedy: "name the right directory with --data-dir; if this is the right one, its identity is lost: " +
				replaceMember(layout.root),
		}
	}
}

// load reads and decodes one record.
func load[T any](layout Layout, path string, decode func([]byte) (T, error)) (T, error) {
	var none T
	data, err := readRecord(path)
	if errors.Is(err, os.ErrNotExist) {
		return none, incomplete(layout, path)
	}
	if err != nil {
		return none, err
	}
	record, err := decode(data)
	var newer *newerRecordError
	switch {
	case errors.As(err, &newer):
		return none, &RefusedError{
			Problem: Newer, Dir: layout.root, Expected: fmt.Sprintf("format version %d or older", newer.supported),
			Found:  fmt.Sprintf("%s of format version %d", filepath.Base(path), newer.version),
			Remedy: "run the version of ballastd that wrote it, or a later one; there is no way back to an older format",
		}
	case err != nil:
		return none, &RefusedError{
			Problem: Corrupt, Dir: layout.root, Expected: "an undamaged file " + filepath.Base(path), Found: err.Error(),
			Remedy: "check the disk; " + replaceMember(layout.root),
		}
	}
	return record, nil
}

// checkComplete checks that the directories that Init made still exist.
func checkComplete(layout Layout) error {
	for _, dir := range layout.directories() {
		info, err := os.Stat(dir)
		if errors.Is(err, os.ErrNotExist) || err == nil && !info.IsDir() {
			return incomplete(layout, dir)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkHasLog checks that there are files of a raft log. A member that started on an empty log with
// its old identity would forget what it has acknowledged.
func checkHasLog(layout Layout) error {
	for _, log := range layout.logs() {
		info, err := os.Stat(log)
		if err == nil && info.Mode().IsRegular() && info.Size() > 0 {
			return nil
		}
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	// A start repairs a wal that has lost its list of segments, and finishes replacing one.
	for _, dir := range []string{"wal", "wal.new"} {
		if segments, _ := fs.Glob(os.DirFS(layout.Raft()), dir+"/*.wal"); len(segments) > 0 {
			return nil
		}
	}
	return incomplete(layout, layout.logs()...)
}

// incomplete refuses a directory that has none of paths, of which it needs one.
func incomplete(layout Layout, paths ...string) error {
	var names []string
	for _, path := range paths {
		name, err := filepath.Rel(layout.root, path)
		if err != nil {
			name = path
		}
		names = append(names, name)
	}
	name := strings.Join(names, " or ")
	return &RefusedError{
		Problem: Incomplete, Dir: layout.root, Expected: name + ", which init made", Found: "an identity, but no " + name,
		Remedy: "look for where it went (partial copy? disk not mounted?); " + replaceMember(layout.root),
	}
}

// tidy removes temporary files that a crash left beside the records.
func tidy(layout Layout) error {
	rests, err := filepath.Glob(filepath.Join(layout.root, durable.TempPattern))
	if err != nil {
		return err
	}
	for _, path := range append(rests, layout.marker()) {
		if err := durable.Remove(path); err != nil {
			return err
		}
	}
	return nil
}
