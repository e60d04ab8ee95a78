package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/ballastdb/ballast/internal/durable"
)

// WholeFile is the target of output that takes long to arrive. It is standard output, or a
// temporary file beside the requested one, which gets its final name when it is complete.
type WholeFile struct {
	Path string // the requested one
	Out  io.Writer
	file *os.File // nil: standard output
	// target is Path, or the file to which Path is a symbolic link.
	target string
}

// WholeTarget opens the target. It refuses an existing file at once, before any work is done. Keep
// checks again. Even with force, it refuses what is not a regular file.
func (a *App) WholeTarget(path string, force bool) (*WholeFile, error) {
	if path == "-" {
		return &WholeFile{Path: path, Out: a.Out}, nil
	}
	target, err := durable.Replaceable(path)
	if err != nil {
		return nil, CodeError{Code: ExitFailed, Err: fmt.Errorf("%w: choose another name, or use - to write to standard output", err)}
	}
	if _, err := os.Lstat(path); err == nil && !force {
		return nil, fileExists(path)
	}
	f, err := os.CreateTemp(filepath.Dir(target), filepath.Base(target)+".*.incomplete")
	if err != nil {
		return nil, CodeError{Code: ExitFailed, Err: fmt.Errorf("cannot create a temporary file next to %s: %w", path, err)}
	}
	return &WholeFile{Path: path, Out: f, file: f, target: target}, nil
}

func fileExists(path string) error {
	return CodeError{Code: ExitFailed, Err: fmt.Errorf("%s exists and is kept: choose another name, or add --force to replace the file", path)}
}

// Keep makes the file durable and gives it its final name.
func (t *WholeFile) Keep(force bool) error {
	if t.file == nil {
		return nil
	}
	name := t.file.Name()
	err := errors.Join(t.file.Sync(), t.file.Close())
	if err == nil && force {
		err = os.Rename(name, t.target)
	} else if err == nil {
		err = link(name, t.target)
	}
	if err == nil {
		err = durable.SyncDir(filepath.Dir(t.target))
	}
	if err != nil {
		return CodeError{Code: ExitFailed, Err: errors.Join(err, removeLeft(name))}
	}
	return nil
}

// link renames a file, but never replaces an existing one.
func link(name, path string) error {
	if err := os.Link(name, path); errors.Is(err, os.ErrExist) {
		return fileExists(path)
	} else if err != nil {
		return fmt.Errorf("cannot rename the finished file: %w (use --force if the file system does not support links)", err)
	}
	return os.Remove(name)
}

// Drop removes an incomplete file.
func (t *WholeFile) Drop() error {
	if t.file == nil {
		return nil
	}
	return errors.Join(t.file.Close(), removeLeft(t.file.Name()))
}

func removeLeft(name string) error {
	if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
