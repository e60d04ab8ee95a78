package forming

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/flock"
)

// maxFile limits how much of a file is read. A record of 128 founders has about 13 KiB.
const maxFile = 64 << 10

// permitFile is the path of a permit. It is written in place, so that its directory may be
// read-only and a container can mount the file alone. A write that is cut short leaves it spent.
type permitFile string

func (path permitFile) read(context.Context) (_ string, err error) {
	f, err := path.open(os.O_RDONLY, flock.Shared)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	content, err := io.ReadAll(io.LimitReader(f, maxFile))
	return string(content), err
}

func (path permitFile) writeIfEmpty(_ context.Context, content string) (_ string, err error) {
	f, err := path.open(os.O_RDWR, flock.Exclusive)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	found, err := io.ReadAll(io.LimitReader(f, maxFile))
	if err != nil {
		return "", err
	}
	if len(found) > 0 {
		return string(found), f.Sync() // its writer may have crashed before it synced
	}
	if _, err := f.WriteString(content); err != nil {
		return "", err
	}
	return content, f.Sync()
}

// open opens and locks the file. It never creates it, and never waits.
func (path permitFile) open(mode int, lock flock.Mode) (*flock.File, error) {
	f, err := flock.OpenFile(string(path), mode|unix.O_NONBLOCK, 0)
	if errors.Is(err, os.ErrNotExist) {
		return nil, ErrPermitMissing
	}
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() { // /dev/null would be empty for ever
		err = fmt.Errorf("expected a regular file, found %s", info.Mode())
	}
	if err == nil {
		err = os.NewSyscallError("flock", f.TryLock(lock))
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &f, nil
}
