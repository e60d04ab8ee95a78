package logstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
	"go.etcd.io/bbolt"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/guard"
	"github.com/ballastdb/ballast/internal/vfs"
)

// lockTimeout limits the wait for another process's lock on the file.
const lockTimeout = time.Second

// File sizes. Fault tests and the simulator set smaller ones, before they open a log.
var (
	// initialMapBytes of address space are mapped at open, so that a growing file rarely needs a
	// new mapping.
	initialMapBytes = 256 << 20
	// SegmentBytes of disk space are reserved for each segment of raft-wal.
	SegmentBytes = wal.DefaultSegmentSize
)

// errKeyNotFound is the error for a key that was never set. Raft recognises it by its text.
var errKeyNotFound = raftboltdb.ErrKeyNotFound

// backend is what Store needs from the library that writes the files.
type backend interface {
	raft.LogStore
	raft.StableStore
	Close() error
}

// openBackend opens the log of this kind at path, or makes it.
func openBackend(kind Kind, path string, logger hclog.Logger) (backend, error) {
	if exists(path) {
		if err := syncAndEvict(path); err != nil {
			return nil, fmt.Errorf("cannot sync the existing raft log: %w", err)
		}
		if _, err := checkFiles(kind, path, true); err != nil {
			return nil, fmt.Errorf("open the raft log %s: %w", path, err)
		}
	} else if err := makeLog(kind, path, logger); err != nil {
		return nil, fmt.Errorf("make the raft log %s: %w", path, err)
	}
	if kind == WAL {
		return openWAL(path, logger)
	}
	bolt, err := openBolt(path)
	if err != nil {
		return nil, fmt.Errorf("cannot open the raft log %s: %w (is another ballastd running on this data directory?)", path, err)
	}
	return bolt, nil
}

// makeLog makes a new log under a temporary name and renames it. So the real name always holds a
// complete log, and that log survives a power cut. The libraries do not ensure this: bbolt does not
// sync the name of a file that it makes and cannot open a half-made one, and raft-wal syncs the
// name of a segment only while the segment stays open.
func makeLog(kind Kind, path string, logger hclog.Logger) error {
	temp := path + tempSuffix
	if err := durable.RemoveAll(temp); err != nil {
		return err
	}
	log, err := makeFiles(kind, temp, logger)
	if err != nil {
		return err
	}
	if err := errors.Join(log.Close(), syncAndEvict(temp)); err != nil {
		return err
	}
	return durable.Rename(temp, path)
}

func makeFiles(kind Kind, path string, logger hclog.Logger) (io.Closer, error) {
	if kind != WAL {
		return openBolt(path)
	}
	if err := durable.Mkdir(path, walMode); err != nil {
		return nil, err
	}
	return wal.Open(path, wal.WithLogger(logger), wal.WithSegmentSize(SegmentBytes))
}

func openBolt(path string) (*raftboltdb.BoltStore, error) {
	return raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: boltOptions()})
}

// boltOptions keeps the cost of a commit independent of the number of pages ever freed: the list of
// free pages is a map, and it is rebuilt at open instead of being written at each commit.
func boltOptions() *bbolt.Options {
	options := &bbolt.Options{Timeout: lockTimeout, InitialMmapSize: initialMapBytes}
	if guard.On("bbolt") {
		options.NoFreelistSync = true
		options.FreelistType = bbolt.FreelistMapType
	}
	return options
}

// openWAL opens an existing log. raft-wal has no lock that ends with the process, so the data
// directory's lock keeps other processes out.
func openWAL(path string, logger hclog.Logger) (backend, error) {
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, fmt.Errorf("open the raft log %s: %w", path, err)
	}
	meta, files := &metadb.BoltMetaDB{}, segmentDir{root}
	log, err := openSegments(path, meta, files, logger, SegmentBytes)
	if _, named := errors.AsType[*DamagedError](err); !named && vfs.IsDamage(err) && !errors.Is(err, syscall.EIO) { // EIO: maybe a write
		err = &DamagedError{Reason: err}
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open the raft log %s: %w", path, err), meta.Close(), root.Close())
	}
	return diskWAL{log, files, func() (uint64, error, error) { return findEnd(path, meta, files) }}, nil
}

// diskWAL is a wal on a real disk.
type diskWAL struct {
	walLog
	dir     segmentDir
	findEnd func() (end uint64, damage, err error)
}

// Close implements backend.
func (b diskWAL) Close() error { return errors.Join(b.walLog.Close(), b.dir.root.Close()) }

// syncAndEvict syncs an existing log and drops it from the page cache, so that it is read from the
// disk. The last process may have been killed between a write and its sync, and raft acknowledges
// entries that it finds without writing them again. After a failed sync, the kernel may still cache
// data that is not on the disk: a start must not find there what a power cut would remove.
func syncAndEvict(path string) error {
	return filepath.WalkDir(path, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		if err = f.Sync(); err == nil && !entry.IsDir() {
			err = vfs.Evict(f)
		}
		return errors.Join(err, f.Close())
	})
}

// openSegments opens a raft-wal log on any file system, real or in memory.
func openSegments(path string, meta types.MetaStore, disk types.VFS, logger hclog.Logger, segmentBytes int) (walLog, error) {
	if err := checkTail(path, meta, disk); err != nil {
		return walLog{}, err
	}
	if err := finishRotation(path, meta, disk); err != nil {
		return walLog{}, err
	}
	codec, filer := &entryCodec{}, &sealingFiler{SegmentFiler: segment.NewFiler(path, disk)}
	log, err := wal.Open(path, wal.WithLogger(logger), wal.WithSegmentSize(segmentBytes), wal.WithMetaStore(meta),
		wal.WithSegmentFiler(filer), wal.WithCodec(codec))
	if err != nil {
		return walLog{}, err
	}
	return walLog{log, codec, filer}, nil
}

// walLog is a raft-wal log that stores metadata like raft-boltdb: a key that was never set gives
// the same error text, and numbers are big endian.
type walLog struct {
	*wal.WAL
	codec *entryCodec
	filer *sealingFiler
}

// StoreLogs implements raft.LogStore, for one caller at a time.
func (w walLog) StoreLogs(logs []*raft.Log) error {
	defer w.codec.reuse()
	return w.WAL.StoreLogs(logs)
}

// Get implements raft.StableStore.
func (w walLog) Get(key []byte) ([]byte, error) {
	value, err := w.WAL.Get(key)
	if err == nil && value == nil {
		err = errKeyNotFound
	}
	return value, err
}

// SetUint64 implements raft.StableStore.
func (w walLog) SetUint64(key []byte, value uint64) error {
	return w.Set(key, encodeTerm(value))
}

func encodeTerm(term uint64) []byte { return binary.BigEndian.AppendUint64(nil, term) }

// GetUint64 implements raft.StableStore.
func (w walLog) GetUint64(key []byte) (uint64, error) {
	value, err := w.Get(key)
	if err != nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("%s: expected 8 bytes, found %d; the log store is damaged", key, len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
