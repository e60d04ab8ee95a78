package faultdisk

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/vfs"
)

// call is what an intercepted system call does to the Mem.
type call struct {
	name string
	twin func() error
	sync bool // the real files need no sync
}

// call decodes a system call; nil if it does not concern the Mem.
func (d *Disk) call(n *notice) *call {
	switch n.number {
	case unix.SYS_OPENAT, unix.SYS_MKDIRAT, unix.SYS_RENAMEAT, unix.SYS_UNLINKAT:
		return d.nameCall(n)
	}
	return d.fileCall(n)
}

// nameCall decodes a call that takes a path.
func (d *Disk) nameCall(n *notice) *call {
	full := path(n.args[0], n.args[1])
	name, ok := d.below(full)
	if !ok {
		return nil
	}
	twin := d.twin
	switch n.number {
	case unix.SYS_OPENAT:
		return &call{name: "open " + name, twin: func() error {
			_, err := twin.OpenFile(name, int(n.args[2]), 0)
			return err
		}}
	case unix.SYS_MKDIRAT:
		return &call{name: "mkdir " + name, twin: func() error { return twin.Mkdir(name, 0) }}
	case unix.SYS_RENAMEAT:
		to, _ := d.below(path(n.args[2], n.args[3]))
		return &call{name: "rename " + name, twin: func() error { return twin.Rename(name, to) }}
	}
	if info, err := os.Lstat(full); err != nil || info.IsDir() != (n.args[2]&unix.AT_REMOVEDIR != 0) {
		return nil // the kernel refuses it
	}
	return &call{name: "remove " + name, twin: func() error { return twin.Remove(name) }}
}

// fileCall decodes a call that takes a descriptor.
func (d *Disk) fileCall(n *notice) *call {
	name, ok := d.below(descriptor(n.args[0]))
	if !ok {
		return nil
	}
	f, err := d.twin.OpenFile(name, os.O_RDWR, 0)
	if errors.Is(err, syscall.EISDIR) {
		twin := d.twin
		return &call{name: "sync " + name, sync: true, twin: func() error { return twin.SyncDir(name) }}
	}
	if err != nil {
		return &call{name: "use " + name, twin: func() error { return err }}
	}
	switch n.number {
	case unix.SYS_PWRITE64:
		return &call{name: "write " + name, twin: func() error {
			data := make([]byte, n.args[2])
			if err := read(data, n.args[1]); err != nil {
				return err
			}
			_, err := f.WriteAt(data, int64(n.args[3]))
			return err
		}}
	case unix.SYS_FTRUNCATE:
		return &call{name: "truncate " + name, twin: func() error { return f.Truncate(int64(n.args[1])) }}
	case unix.SYS_FALLOCATE:
		return &call{name: "allocate " + name, twin: func() error {
			return vfs.Allocate(f, int64(n.args[2]+n.args[3]))
		}}
	}
	return &call{name: "sync " + name, sync: true, twin: f.Sync}
}

// path returns the path that a call names with a directory's descriptor and a string.
func path(dir, pointer uint64) string {
	const page = 4096
	var name []byte
	for {
		// Never beyond the page in which the string ends.
		piece := make([]byte, min(page-pointer%page, 128))
		if err := read(piece, pointer); err != nil {
			return ""
		}
		before, _, ok := bytes.Cut(piece, []byte{0})
		if ok {
			name = append(name, before...)
			break
		}
		name, pointer = append(name, piece...), pointer+uint64(len(piece))
	}
	if filepath.IsAbs(string(name)) {
		return filepath.Clean(string(name))
	}
	return filepath.Join(descriptor(dir), string(name))
}

// descriptor returns the path of an open file; empty if it has none.
func descriptor(fd uint64) string {
	path, err := os.Readlink(fmt.Sprintf("/proc/self/fd/%d", int32(fd)))
	if err != nil {
		return ""
	}
	return path
}

// read copies this process's memory. An address from a system call is not a pointer that Go
// knows.
func read(to []byte, address uint64) error {
	_, err := unix.ProcessVMReadv(os.Getpid(), local(to), remote(to, address), 0)
	return err
}

func local(b []byte) []unix.Iovec {
	if len(b) == 0 {
		return nil
	}
	return []unix.Iovec{{Base: &b[0], Len: uint64(len(b))}}
}

func remote(b []byte, address uint64) []unix.RemoteIovec {
	return []unix.RemoteIovec{{Base: uintptr(address), Len: len(b)}}
}
