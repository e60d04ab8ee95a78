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
	"strconv"
	"strings"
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
	chargeOrigin
	Uncharged int64  `json:"uncharged,omitempty"`
	Reason    string `json:"reason,omitempty"`
}

// chargeFiles is a directory with a file for each pending charge. Processes share it without a
// lock, because settling a charge twice is harmless. It logs its failures.
type chargeFiles struct {
	dir       string
	addresses chargeOrigin // of the client, without a cluster
	log       hclog.Logger
	warned    map[string]bool // the unreadable files and the other clusters; only scan uses it
}

func openChargeFiles(dir string, endpoints []string, log hclog.Logger) (*chargeFiles, error) {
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
	if err := errors.Join(probe.Close(), os.Remove(probe.Name())); err != nil {
		return nil, err
	}
	return &chargeFiles{dir: dir, addresses: newChargeOrigin(endpoints), log: log, warned: map[string]bool{}}, nil
}

// origin returns what the client writes into the files of a cluster, whose id may be empty.
func (f *chargeFiles) origin(cluster string) chargeOrigin {
	return chargeOrigin{Cluster: cluster, Endpoints: f.addresses.Endpoints}
}

func (f *chargeFiles) path(id, ending string) string {
	return filepath.Join(f.dir, stem(id)+ending)
}

func stem(id string) string {
	sum := sha256.Sum256([]byte(id))
	return hex.EncodeToString(sum[:16])
}

// stemOf returns the part of a file's name that comes from its id, without a cluster's tag.
func stemOf(path string) string {
	name, _, _ := strings.Cut(strings.TrimSuffix(filepath.Base(path), pendingEnding), "-")
	return name
}

// pathFor returns a path for a file that no other cluster's file has. If the client has used a
// name with a tag before, it keeps that name.
func (f *chargeFiles) pathFor(file chargeFile, ending string) string {
	plain, tagged := f.path(file.ID, ending), f.taggedPath(file, ending)
	if _, err := os.Stat(tagged); err == nil || file.isForeign(plain) {
		return tagged
	}
	return plain
}

// taggedPath returns the first path with the file's tag that no other cluster's file has. Clusters
// at the same addresses share a tag, because a file keeps its name when it gets its cluster's id.
func (f *chargeFiles) taggedPath(file chargeFile, ending string) string {
	path := f.path(file.ID, file.tag()+ending)
	for n := 2; file.isForeign(path); n++ {
		path = f.path(file.ID, file.tag()+"-"+strconv.Itoa(n)+ending)
	}
	return path
}

// isForeign reports whether the path has a file that may be another cluster's.
func (o chargeOrigin) isForeign(path string) bool {
	found, err := readCharge(path)
	return err == nil && !o.owns(found.chargeOrigin)
}

// write returns the path of the charge's file, or "" if the charge is not on the disk.
func (f *chargeFiles) write(record chargeRecord, cluster string) string {
	content := chargeFile{chargeRecord: record, chargeOrigin: f.origin(cluster)}
	path := f.pathFor(content, pendingEnding)
	err := f.create(path, content, linkOrRename)
	if errors.Is(err, fs.ErrExist) { // this cluster's file, unless another process has just taken the name
		if found, unread := readCharge(path); unread != nil || !content.owns(found.chargeOrigin) {
			path = f.taggedPath(content, pendingEnding)
		}
		err = f.create(path, content, os.Rename)
	}
	if err != nil {
		f.log.Warn("a charge could not be written to its directory, so a crash can lose it", "id", record.ID, "error", err)
		return ""
	}
	return path
}

// linkOrRename is like os.Rename, but returns fs.ErrExist if the name is taken. A volume without
// hard links cannot tell that.
func linkOrRename(from, to string) error {
	if err := os.Link(from, to); err == nil || errors.Is(err, fs.ErrExist) {
		return err
	}
	return os.Rename(from, to)
}

// nameCluster writes a cluster's id into a file, which may have had only addresses.
func (f *chargeFiles) nameCluster(path string, record chargeRecord, cluster string) {
	if found, err := readCharge(path); err != nil || found.Cluster != "" {
		return
	}
	if err := f.create(path, chargeFile{chargeRecord: record, chargeOrigin: f.origin(cluster)}, os.Rename); err != nil {
		f.log.Warn("the file of a charge could not be given its cluster's id", "file", path, "error", err)
	}
}

// claimReport records what stays uncharged. It returns false if another process has done that.
func (f *chargeFiles) claimReport(record chargeRecord, cluster string, charge Charge) bool {
	content := chargeFile{chargeRecord: record, chargeOrigin: f.origin(cluster), Uncharged: charge.Uncharged, Reason: charge.Err.Error()}
	err := f.create(f.pathFor(content, unchargedEnding), content, renameOnce)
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
func (f *chargeFiles) create(path string, content chargeFile, publish func(from, to string) error) error {
	temp, err := os.CreateTemp(f.dir, "*"+tempEnding)
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp.Name())
	content.Version = fileVersion
	if err := errors.Join(json.NewEncoder(temp).Encode(content), temp.Sync(), temp.Close()); err != nil {
		return err
	}
	if err := publish(temp.Name(), path); err != nil {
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

func (f *chargeFiles) remove(path string) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.log.Warn("the file of a settled charge could not be removed", "file", path, "error", err)
	}
}

// leftOver is a charge that its writer has not settled.
type leftOver struct {
	chargeRecord
	path    string
	written time.Time
	// unconfirmed: the file names a cluster, and the client does not know its own yet.
	unconfirmed bool
}

// scan yields a cluster's charges that are older than adoptAfter, and skips known paths. If the
// cluster's id is empty, it also yields those that may be the cluster's.
func (f *chargeFiles) scan(cluster string, known map[string]bool) iter.Seq[leftOver] {
	return func(yield func(leftOver) bool) {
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
				file, ok := f.read(path)
				unconfirmed := cluster == "" && file.Cluster != ""
				if !ok || !unconfirmed && !f.maySend(cluster, file, path) {
					continue
				}
				if !yield(leftOver{file.chargeRecord, path, info.ModTime(), unconfirmed}) {
					return
				}
			}
		}
	}
}

// maySend reports whether a file is for a cluster. It warns once of each other cluster.
func (f *chargeFiles) maySend(cluster string, file chargeFile, path string) bool {
	if f.origin(cluster).owns(file.chargeOrigin) {
		return true
	}
	if other := file.name(); !f.warned[other] {
		f.warned[other] = true
		f.log.Warn("this client leaves another cluster's charges alone: "+handOverAdvice, "file", path, "file_cluster", other)
	}
	return false
}

func (f *chargeFiles) read(path string) (file chargeFile, ok bool) {
	file, err := readCharge(path)
	if err == nil && stemOf(path) != stem(file.ID) {
		err = fmt.Errorf("its name does not match its id: rename it to %s", f.path(file.ID, pendingEnding))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !f.warned[path] {
		f.warned[path] = true
		f.log.Warn("the file of a charge cannot be read, and is left alone", "file", path, "error", err)
	}
	return file, err == nil
}

func readCharge(path string) (chargeFile, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return chargeFile{}, err
	}
	return parseCharge(text)
}

func parseCharge(text []byte) (chargeFile, error) {
	var file chargeFile
	switch err := json.Unmarshal(text, &file); {
	case err != nil:
		return chargeFile{}, err
	case file.Version != fileVersion:
		return chargeFile{}, fmt.Errorf("it has version %d, and this library reads version %d", file.Version, fileVersion)
	case file.ID != "" && file.Hold == holdRefund && file.RefundOf != "" && file.Amount >= 0:
	case file.ID == "" || file.Amount < 1 || !slices.Contains([]holdState{holdNone, holdMade, holdMaybe}, file.Hold):
		return chargeFile{}, errors.New("its id, amount or hold is missing")
	}
	return file, nil
}
