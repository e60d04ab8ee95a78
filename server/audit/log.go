// Package audit records what operators did on a member. It has a bounded log in its own directory,
// and the interceptor that writes it. docs/reference/access.md describes it for operators.
//
//	audit.log, audit.log.1 (older) ... audit.log.4; each at most maxFileBytes
//	a line: one JSON object, "\n"; the two lines of a call have the same id
//
// Recovery: after a crash, the last line may be incomplete. The next write ends it, and readers
// skip it. Existing files are never changed, whatever they contain.
package audit

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ballastdb/ballast/internal/vfs"
)

const (
	fileName = "audit.log"
	// maxFileBytes bounds the current file. olderFiles older ones are kept.
	maxFileBytes = 1 << 20
	olderFiles   = 4
	// maxText bounds the request and the error in a line, in bytes.
	maxText = 1 << 10
	// MaxEntries bounds how many actions a page has.
	MaxEntries = 1000
)

// begun is the outcome of a call in progress.
const begun = "begun"

// Entry is one action of an operator.
type Entry struct {
	// ID is the same in both lines of a call. It is unique until the member restarts.
	ID string `json:"id"`
	// Time is when the request was made, by the member's own clock.
	Time time.Time `json:"time"`
	// By is the role and name in the certificate, or the user who ran a restore. From is the host.
	By   string `json:"by"`
	From string `json:"from"`
	// Call is the full gRPC name, or the name of an action on a stopped member's data.
	Call string `json:"call"`
	// Request is the request as JSON, possibly shortened.
	Request string `json:"request"`
	// Outcome is a gRPC code, or "begun".
	Outcome string `json:"outcome"`
	// Error is the reason for a failure.
	Error string `json:"error,omitempty"`
	// TookMS is the duration in milliseconds.
	TookMS float64 `json:"took_ms,omitempty"`
}

// Log is the audit log in one directory. It is safe for concurrent use.
type Log struct {
	fs  vfs.FS
	dir string
	// behind counts the lines that no call waits for.
	behind sync.WaitGroup
	// lastBackup is not guarded by mu, because a status must not wait for the disk.
	lastBackup atomic.Pointer[int64]

	mu   sync.Mutex
	torn bool // the last write failed
}

// Open opens the audit log in dir and creates the directory if necessary.
func Open(fsys vfs.FS, dir string) (*Log, error) {
	if err := fsys.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	if err := fsys.SyncDir(filepath.Dir(dir)); err != nil {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	l := &Log{fs: fsys, dir: dir}
	l.findBackup()
	return l, nil
}

// Close waits for the lines that are still being written.
func (l *Log) Close() error {
	l.behind.Wait()
	return nil
}

func (l *Log) path(age int) string {
	if age == 0 {
		return filepath.Join(l.dir, fileName)
	}
	return filepath.Join(l.dir, fmt.Sprintf("%s.%d", fileName, age))
}

// Append writes a line and waits until it is on disk.
func (l *Log) Append(e Entry) error {
	l.noteBackup(e)
	e.Request, e.Error = clip(e.Request), clip(e.Error)
	line, err := json.Marshal(e)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	line = append(line, '\n')
	if l.torn { // the disk may have a part of the last line: end it here
		line = append([]byte{'\n'}, line...)
	}
	err = l.append(line)
	if l.torn = err != nil; err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	return nil
}

func (l *Log) append(line []byte) (err error) {
	f, err := l.fs.OpenFile(l.path(0), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	size, err := f.Size()
	if err == nil && size > 0 && size+int64(len(line)) > maxFileBytes {
		if err = errors.Join(f.Close(), l.rotate()); err != nil {
			return err
		}
		if f, err = l.fs.OpenFile(l.path(0), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
			return err
		}
		size, err = f.Size()
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if err != nil {
		return err
	}
	if size > 0 { // end a line that a crash left incomplete
		last := make([]byte, 1)
		if _, err := f.ReadAt(last, size-1); err == nil && last[0] != '\n' {
			line = append([]byte{'\n'}, line...)
		}
	}
	if _, err := f.WriteAt(line, size); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if size == 0 {
		return l.fs.SyncDir(l.dir)
	}
	return nil
}

// rotate renames each file to the next older name. The oldest is replaced.
func (l *Log) rotate() error {
	for age := olderFiles - 1; age >= 0; age-- {
		if err := l.fs.Rename(l.path(age), l.path(age+1)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return l.fs.SyncDir(l.dir)
}

// Newest returns up to limit actions, newest first, each as in its last line. Unless before is
// zero, the list begins after the action with exactly that time.
func (l *Log) Newest(limit int, before time.Time) ([]Entry, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var list []Entry
	over := map[string]bool{}
	for age := range olderFiles + 1 {
		data, err := vfs.ReadFile(l.fs, l.path(age), 2*maxFileBytes)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("audit log: %w", err)
		}
		for _, line := range slices.Backward(bytes.Split(data, []byte{'\n'})) {
			var e Entry
			if len(line) == 0 || json.Unmarshal(line, &e) != nil || over[e.ID] {
				continue
			}
			over[e.ID] = e.ID != ""
			if !before.IsZero() {
				if e.Time.Equal(before) {
					before = time.Time{}
				}
				continue
			}
			list = append(list, e)
			if len(list) >= limit {
				return list, nil
			}
		}
	}
	return list, nil
}

// clip shortens a text without splitting a character.
func clip(text string) string {
	if len(text) <= maxText {
		return text
	}
	return string(bytes.ToValidUTF8([]byte(text[:maxText]), nil)) + "..."
}
