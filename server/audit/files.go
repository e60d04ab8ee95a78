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

	"github.com/ballastdb/ballast/internal/vfs"
)

// files is one file of lines with its older ones. It is safe for concurrent use.
type files struct {
	fs        vfs.FS
	dir, name string

	mu   sync.Mutex
	torn bool // the last write failed
}

func (l *files) path(age int) string {
	if age == 0 {
		return filepath.Join(l.dir, l.name)
	}
	return filepath.Join(l.dir, fmt.Sprintf("%s.%d", l.name, age))
}

// append writes a line and waits until it is on disk.
func (l *files) append(e Entry) error {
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
	err = l.write(line)
	if l.torn = err != nil; err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	return nil
}

func (l *files) write(line []byte) (err error) {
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
func (l *files) rotate() error {
	for age := olderFiles - 1; age >= 0; age-- {
		if err := l.fs.Rename(l.path(age), l.path(age+1)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return l.fs.SyncDir(l.dir)
}

// read returns all entries, newest first, each as in its last line.
func (l *files) read() (list []Entry, _ error) {
	contents, err := l.contents()
	if err != nil {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	over := map[string]bool{}
	for _, data := range contents {
		for _, line := range slices.Backward(bytes.Split(data, []byte{'\n'})) {
			var e Entry
			if len(line) == 0 || json.Unmarshal(line, &e) != nil || over[e.ID] {
				continue
			}
			over[e.ID] = e.ID != ""
			list = append(list, e)
		}
	}
	return list, nil
}

// contents returns the bytes of the files, newest first. Writers do not wait while they are parsed.
func (l *files) contents() (all [][]byte, _ error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for age := range olderFiles + 1 {
		data, err := vfs.ReadFile(l.fs, l.path(age), 2*maxFileBytes)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		all = append(all, data)
	}
	return all, nil
}
