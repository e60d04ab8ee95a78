package client

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	// pendingEnding differs from that of Python and TypeScript, whose amounts are decimal text.
	pendingEnding   = ".gocharge"
	unchargedEnding = ".uncharged"
	tempEnding      = ".gotemp"
	fileVersion     = 1
	// adoptAfter is how long a file is left to its writer, and the time between scans.
	adoptAfter = 5 * time.Second
	// tempLifetime is the age at which a temporary file must be that of a dead process.
	tempLifetime = time.Hour
)

// chargeFile is the content of a file, as JSON.
type chargeFile struct {
	Version int `json:"version"`
	chargeRecord
	Uncharged int64  `json:"uncharged,omitempty"`
	Reason    string `json:"reason,omitempty"`
}

// chargeFiles is a directory with a file for each pending charge. Processes share it without a
// lock, because settling a charge twice is harmless. It logs its failures.
type chargeFiles struct {
	dir    string
	log    hclog.Logger
	warned map[string]bool // the unreadable files; only scan uses it
}

func openChargeFiles(dir string, log hclog.Logger) (*chargeFiles, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	probe, err := os.CreateTemp(dir, "*"+tempEnding)
	if err != nil {
		return nil, err
	}
	return &chargeFiles{dir: dir, log: log, warned: map[string]bool{}}, errors.Join(probe.Close(), os.Remove(probe.Name()))
}

func (f *chargeFiles) path(id, ending string) string {
	sum := sha256.Sum256([]byte(id))
	return filepath.Join(f.dir, hex.EncodeToString(sum[:16])+ending)
}

// write reports whether the charge is on the disk.
func (f *chargeFiles) write(record chargeRecord) bool {
	err := f.create(pendingEnding, chargeFile{chargeRecord: record}, os.Rename)
	if err != nil {
		f.log.Warn("a charge could not be written to its directory, and is kept in memory", "id", record.ID, "error", err)
	}
	return err == nil
}

// claimReport records what stays uncharged. It returns false if another process has done that.
func (f *chargeFiles) claimReport(record chargeRecord, charge Charge) bool {
	content := chargeFile{chargeRecord: record, Uncharged: charge.Uncharged, Reason: charge.Err.Error()}
	err := f.create(unchargedEnding, content, renameOnce)
	if errors.Is(err, fs.ErrExist) {
		return false
	}
	if err != nil {
		f.log.Warn("an uncharged amount could not be written to the directory", "id", record.ID, "error", err)
	}
	return true
}

// renameOnce is like os.Rename, but returns fs.ErrExist if another process has claimed the name.
// The claim is an empty file, because some volumes have no hard links. A claim that has stayed
// empty is that of a dead process.
func renameOnce(from, to string) error {
	claim, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		return errors.Join(claim.Close(), os.Rename(from, to))
	}
	info, statErr := os.Stat(to)
	if statErr != nil || info.Size() > 0 {
		return err
	}
	if renameErr := os.Rename(from, to); renameErr != nil || time.Since(info.ModTime()) > adoptAfter {
		return renameErr
	}
	return err // the other process may be alive, and about to report
}

// create writes and syncs a temporary file. publish gives that file its name.
func (f *chargeFiles) create(ending string, content chargeFile, publish func(from, to string) error) error {
	temp, err := os.CreateTemp(f.dir, "*"+tempEnding)
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp.Name())
	content.Version = fileVersion
	if err := errors.Join(json.NewEncoder(temp).Encode(content), temp.Sync(), temp.Close()); err != nil {
		return err
	}
	if err := publish(temp.Name(), f.path(content.ID, ending)); err != nil {
		return err
	}
	if runtime.GOOS == "windows" { // it cannot sync a directory
		return nil
	}
	dir, err := os.Open(f.dir)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

func (f *chargeFiles) remove(id string) {
	if err := os.Remove(f.path(id, pendingEnding)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.log.Warn("the file of a settled charge could not be removed", "id", id, "error", err)
	}
}

// scan yields the charges that are older than adoptAfter, with their times. It skips known paths.
func (f *chargeFiles) scan(known map[string]bool) iter.Seq2[chargeRecord, time.Time] {
	return func(yield func(chargeRecord, time.Time) bool) {
		entries, err := os.ReadDir(f.dir)
		if err != nil {
			f.log.Warn("the directory for charges cannot be read", "error", err)
		}
		for _, entry := range entries {
			path := filepath.Join(f.dir, entry.Name())
			ending := filepath.Ext(path)
			if known[path] || ending != pendingEnding && ending != tempEnding {
				continue
			}
			info, err := entry.Info()
			if err != nil {
				continue // another process has removed it
			}
			switch age := time.Since(info.ModTime()).Abs(); {
			case ending == tempEnding && age > tempLifetime:
				_ = os.Remove(path) // it only takes space
			case ending == pendingEnding && age > adoptAfter:
				if record, ok := f.read(path); ok && !yield(record, info.ModTime()) {
					return
				}
			}
		}
	}
}

func (f *chargeFiles) read(path string) (record chargeRecord, ok bool) {
	text, err := os.ReadFile(path)
	if err == nil {
		record, err = parseCharge(text)
	}
	if err == nil && path != f.path(record.ID, pendingEnding) {
		err = fmt.Errorf("its name does not match its id: rename it to %s", f.path(record.ID, pendingEnding))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !f.warned[path] {
		f.warned[path] = true
		f.log.Warn("the file of a charge cannot be read, and is left alone", "file", path, "error", err)
	}
	return record, err == nil
}

func parseCharge(text []byte) (chargeRecord, error) {
	var file chargeFile
	switch err := json.Unmarshal(text, &file); {
	case err != nil:
		return chargeRecord{}, err
	case file.Version != fileVersion:
		return chargeRecord{}, fmt.Errorf("it has version %d, and this library reads version %d", file.Version, fileVersion)
	case file.ID != "" && file.Hold == holdRefund && file.RefundOf != "" && file.Amount >= 0:
	case file.ID == "" || file.Amount < 1 || !slices.Contains([]holdState{holdNone, holdMade, holdMaybe}, file.Hold):
		return chargeRecord{}, errors.New("its id, amount or hold is missing")
	}
	return file.chargeRecord, nil
}
