package vfs

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"time"
)

// FreeStep is the usual step of Free, and freeRest the pause between two steps.
const (
	FreeStep = 16 << 20
	freeRest = 20 * time.Millisecond
)

// Free removes a file in steps of so many bytes. A file system frees all blocks of a file in one
// transaction and reports them to the device. For a gigabyte that takes half a second, and an fsync
// of the log would have to wait for it. A crash may leave the file half removed. A missing file is
// no error.
func Free(fsys FS, path string, step int64) error {
	err := Shrink(fsys, path, step)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return errors.Join(err, fsys.Remove(path))
}

// Shrink is like Free, but leaves the file with up to one step of its bytes.
func Shrink(fsys FS, path string, step int64) error {
	f, err := fsys.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(shrink(f, step), f.Close())
}

// shrink truncates a file until one step is left, unless it has another name: a recovery keeps the
// old data by hard links.
func shrink(f File, step int64) error {
	if f, ok := f.(osFile); ok {
		info, err := f.Stat()
		if err != nil {
			return err
		}
		if stat, ok := info.Sys().(*syscall.Stat_t); ok && stat.Nlink > 1 {
			return nil
		}
	}
	size, err := f.Size()
	for ; err == nil && size > step; time.Sleep(freeRest) {
		size -= step
		err = f.Truncate(size)
	}
	return err
}
