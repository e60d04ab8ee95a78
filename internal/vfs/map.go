package vfs

import (
	"errors"
	"io"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// mapper is a file that can be mapped into memory.
type mapper interface {
	mmap(size int64) ([]byte, error)
}

// Map returns the content of a file as memory. The kernel reads it from the disk when it is used.
// Call unmap at the end. If the file system cannot map files, Map reads the whole file. A disk
// error, or a truncated file, causes a fault where the memory is used.
func Map(f File) (b []byte, unmap func() error, err error) {
	size, err := f.Size()
	if err != nil || size == 0 {
		return nil, func() error { return nil }, err
	}
	if m, ok := unwrap(f).(mapper); ok {
		b, err = m.mmap(size)
		return b, func() error { return unix.Munmap(b) }, err
	}
	b = make([]byte, size)
	_, err = io.ReadFull(io.NewSectionReader(f, 0, size), b)
	return b, func() error { return nil }, err
}

func (f osFile) mmap(size int64) ([]byte, error) {
	return unix.Mmap(int(f.Fd()), 0, int(size), unix.PROT_READ, unix.MAP_SHARED)
}

// Mapping is a mapped file that is read in scattered places.
//
// A goroutine that waits in a page fault keeps its processor from all other goroutines, and stops
// the whole program if the garbage collector waits for it. A system call does neither. So Load
// whatever is not Cached before you use it.
type Mapping struct {
	// Data is the file's content. Using it can fault: see Map.
	Data  []byte
	file  File // nil if Data is a copy
	unmap func() error
}

// PageBytes is the size of the kernel's pages.
var PageBytes = uint64(os.Getpagesize())

// OpenMapping maps a file, and switches the kernel's read-ahead off for it.
func OpenMapping(fsys FS, path string) (*Mapping, error) {
	f, err := fsys.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	m := &Mapping{}
	if m.Data, m.unmap, err = Map(f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	onDisk, ok := unwrap(f).(osFile)
	if !ok || len(m.Data) == 0 {
		return m, f.Close()
	}
	m.file = f
	DisableReadAhead(onDisk.File)
	_ = unix.Madvise(m.Data, unix.MADV_RANDOM) // without it, a fault only reads more
	return m, nil
}

// Close ends the use of Data.
func (m *Mapping) Close() error {
	if m.file == nil {
		return m.unmap()
	}
	return errors.Join(m.unmap(), m.file.Close())
}

// Cached reports whether the byte at an offset can be used without waiting for the disk. If the
// kernel does not tell, it returns true.
func (m *Mapping) Cached(offset uint64) bool {
	if m.file == nil {
		return true
	}
	var state byte
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&m.pageAt(offset)[0])), 1, uintptr(unsafe.Pointer(&state)))
	return errno != 0 || state&1 != 0
}

// Prefetch starts reading the page at an offset, and does not wait for it.
func (m *Mapping) Prefetch(offset uint64) {
	_ = unix.Madvise(m.pageAt(offset), unix.MADV_WILLNEED) // Load reads it otherwise
}

func (m *Mapping) pageAt(offset uint64) []byte { return m.Data[offset-offset%PageBytes : offset+1] }

// Load waits until len(scratch) bytes from an offset on are cached. If the disk cannot read them,
// using them faults.
func (m *Mapping) Load(offset uint64, scratch []byte) {
	if m.file != nil {
		_, _ = m.file.ReadAt(scratch, int64(offset))
	}
}
