package logstore

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft-wal/types"

	"github.com/ballastdb/ballast/internal/vfs"
)

// OpenInMemory opens a raft-wal log on a disk in memory that can fail and lose power, for tests.
// The directory must exist. Options.Dir is ignored.
func OpenInMemory(disk *vfs.Mem, dir string, segmentBytes int, options Options) (*Store, error) {
	log, err := openSegments(dir, &walMeta{disk: disk, dir: dir}, walDisk{disk}, options.Logger, segmentBytes)
	if err != nil {
		return nil, err
	}
	s, err := newStore(log, options)
	if err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return s, nil
}

// walDisk makes raft-wal write its segments to a vfs.Mem. Like raft-wal's own package fs, it syncs
// the directory with the first sync of a new file. It reserves no space.
type walDisk struct{ *vfs.Mem }

type walFile struct {
	vfs.File
	disk *vfs.Mem
	dir  string // directory to sync with the first sync; empty afterwards
}

func (f *walFile) Sync() error {
	if err := f.File.Sync(); err != nil || f.dir == "" {
		return err
	}
	dir := f.dir
	f.dir = ""
	return f.disk.SyncDir(dir)
}

func (d walDisk) ListDir(dir string) ([]string, error) { return d.ReadDir(dir) }

func (d walDisk) Create(dir, name string, _ uint64) (types.WritableFile, error) {
	f, err := d.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	return &walFile{File: f, disk: d.Mem, dir: dir}, nil
}

func (d walDisk) Delete(dir, name string) error {
	if err := d.Remove(filepath.Join(dir, name)); err != nil {
		return err
	}
	return d.SyncDir(dir)
}

func (d walDisk) OpenReader(dir, name string) (types.ReadableFile, error) {
	return d.OpenFile(filepath.Join(dir, name), os.O_RDONLY, 0)
}

func (d walDisk) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := d.OpenFile(filepath.Join(dir, name), os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return &walFile{File: f, disk: d.Mem, dir: dir}, nil
}

// walMeta replaces the bbolt file in which raft-wal keeps its metadata. Each change is atomic and
// durable, by a rename.
type walMeta struct {
	disk  *vfs.Mem
	dir   string
	mu    sync.Mutex // raft-wal starts a new segment in the background
	saved int
	held  struct {
		State    types.PersistentState
		Metadata map[string][]byte
	}
}

func (m *walMeta) path() string { return filepath.Join(m.dir, "meta") }

func (m *walMeta) Load(string) (types.PersistentState, error) {
	data, err := vfs.ReadFile(m.disk, m.path(), 1<<20)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		m.held.Metadata = map[string][]byte{}
	case err == nil:
		err = json.Unmarshal(data, &m.held)
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return m.held.State, err
}

func (m *walMeta) save() error {
	data, err := json.Marshal(m.held)
	if err != nil {
		return err
	}
	m.saved++
	temp := fmt.Sprintf("%s.%d.tmp", m.path(), m.saved)
	if err := m.disk.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := m.disk.OpenFile(temp, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	if _, err := f.Write(data); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if err := m.disk.Rename(temp, m.path()); err != nil {
		return err
	}
	return m.disk.SyncDir(m.dir)
}

func (m *walMeta) CommitState(s types.PersistentState) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.held.State
	m.held.State = s
	err := m.save()
	if err != nil {
		m.held.State = before
	}
	return err
}

func (m *walMeta) GetStable(key []byte) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.held.Metadata[string(key)], nil
}

func (m *walMeta) SetStable(key, value []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.held.Metadata[string(key)] = append([]byte{}, value...)
	return m.save()
}

func (m *walMeta) Close() error { return nil }
