package faults

import (
	"io/fs"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/vfs"
)

// FS returns a file system on which a member's own snapshots are as slow as the file says.
func (i *Injector) FS(fsys vfs.FS) vfs.FS { return stallingFS{fsys, i} }

type stallingFS struct {
	vfs.FS
	injector *Injector
}

// OpenFile implements vfs.FS.
func (s stallingFS) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	file, err := s.FS.OpenFile(name, flag, perm)
	if err != nil || !strings.HasSuffix(name, ".pack"+vfs.TempSuffix) || s.injector.Current().SnapshotStall == 0 {
		return file, err
	}
	return stallingPack{file, s.injector}, nil
}

type stallingPack struct {
	vfs.File
	injector *Injector
}

// WriteBack implements vfs.File.
func (p stallingPack) WriteBack(offset, length int64) error {
	p.injector.stall(func(f Faults) time.Duration { return f.SnapshotStall })
	return p.File.WriteBack(offset, length)
}
