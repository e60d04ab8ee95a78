package sim

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/vfs"
)

// inMemory are the folders of a data directory that a member reaches through node.Host.FS.
var inMemory = []string{"journal", "derived", "snapshots"}

// disk is the data directory of one process. The folders inMemory are in a vfs.Mem, which knows
// what was not synced. They are read at the first use, because a blank member makes them late.
type disk struct {
	root string
	// inject decides the fate of each call.
	inject func(vfs.Op) vfs.Fault
	// beforeCopy is called before a file for missing history is created. It may wait.
	beforeCopy func() error
	// beforeRead is called before a segment of the journal is read. It may wait.
	beforeRead func()

	load sync.Once
	mem  atomic.Pointer[vfs.Mem]
}

func (d *disk) loaded() *vfs.Mem {
	d.load.Do(func() {
		mem := vfs.NewMem()
		check(mkdirAll(mem, d.root))
		for _, name := range inMemory {
			check(copyTree(mem, vfs.OS{}, filepath.Join(d.root, name), filepath.Join(d.root, name)))
		}
		mem = mem.Clone() // makes all of it durable
		mem.Inject(d.inject)
		d.mem.Store(mem)
	})
	return d.mem.Load()
}

func (d *disk) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if filepath.Ext(strings.TrimSuffix(name, vfs.TempSuffix)) == ".fill" && flag&os.O_CREATE != 0 {
		if err := d.beforeCopy(); err != nil {
			return nil, err
		}
	}
	f, err := d.loaded().OpenFile(name, flag, perm)
	if err == nil && filepath.Ext(name) == ".journal" && flag == os.O_RDONLY {
		f = segment{f, d.beforeRead}
	}
	return f, err
}

// segment is a file of the journal that is open for reading.
type segment struct {
	vfs.File
	beforeRead func()
}

func (s segment) ReadAt(b []byte, offset int64) (int, error) {
	s.beforeRead()
	return s.File.ReadAt(b, offset)
}

func (d *disk) Rename(oldname, newname string) error      { return d.loaded().Rename(oldname, newname) }
func (d *disk) Remove(name string) error                  { return d.loaded().Remove(name) }
func (d *disk) Mkdir(name string, perm fs.FileMode) error { return d.loaded().Mkdir(name, perm) }
func (d *disk) ReadDir(name string) ([]string, error)     { return d.loaded().ReadDir(name) }
func (d *disk) SyncDir(name string) error                 { return d.loaded().SyncDir(name) }

// image returns what is in memory, or nil if the process has not used it. After a power cut, the
// seed decides what is left of all that was not synced.
func (d *disk) image(powerCut bool, seed uint64) *vfs.Mem {
	switch mem := d.mem.Load(); {
	case mem == nil:
		return nil
	case powerCut:
		return mem.Crash(seed)
	default:
		return mem.Clone()
	}
}

// save makes a new data directory from the real files and an image. Nothing may write meanwhile.
func (d *disk) save(to string, image *vfs.Mem) error {
	if _, err := os.Stat(d.root); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return filepath.WalkDir(d.root, func(path string, entry fs.DirEntry, err error) error {
		name, _ := filepath.Rel(d.root, path)
		target := filepath.Join(to, name)
		switch {
		case err != nil:
			return err
		case image != nil && slices.Contains(inMemory, name):
			return fs.SkipDir
		case !entry.IsDir():
			return copySparse(target, path)
		}
		err = os.Mkdir(target, 0o700)
		if image != nil && path == d.root {
			for _, name := range inMemory {
				err = errors.Join(err, copyTree(vfs.OS{}, image, filepath.Join(to, name), filepath.Join(d.root, name)))
			}
		}
		return err
	})
}

func mkdirAll(mem *vfs.Mem, dir string) error {
	if dir == "/" {
		return nil
	}
	return errors.Join(mkdirAll(mem, filepath.Dir(dir)), mem.Mkdir(dir, 0o700))
}

// copyTree copies a file or a folder, if it exists.
func copyTree(to, from vfs.FS, target, source string) error {
	if names, err := from.ReadDir(source); err == nil {
		err = to.Mkdir(target, 0o700)
		for _, name := range names {
			err = errors.Join(err, copyTree(to, from, filepath.Join(target, name), filepath.Join(source, name)))
		}
		return err
	}
	data, err := vfs.ReadFile(from, source, 1<<30)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	f, err := to.OpenFile(target, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}

// copySparse copies a real file without its holes. Most of a segment of the raft log is one.
func copySparse(target, source string) error {
	from, err := os.Open(source)
	if err != nil {
		return err
	}
	defer from.Close()
	size, err := from.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	to, err := os.OpenFile(target, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	for start, end := int64(0), int64(0); err == nil; {
		if end, err = from.Seek(start, unix.SEEK_HOLE); err == nil {
			_, err = io.Copy(io.NewOffsetWriter(to, start), io.NewSectionReader(from, start, end-start))
		}
		if err == nil {
			start, err = from.Seek(end, unix.SEEK_DATA) // on macOS, this is right only from a hole
		}
	}
	if errors.Is(err, unix.ENXIO) { // there is no more data
		err = to.Truncate(size)
	}
	return errors.Join(err, to.Close())
}

// touch gives a real file the virtual time.
func touch(path string) { check(os.Chtimes(path, time.Time{}, time.Now())) }

// check ends the story if the simulator itself has failed.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
