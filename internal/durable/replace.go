package durable

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Replaceable returns the path to which a new file must be renamed, if a user has asked for path.
// It follows a symbolic link, so that the link stays. It fails if something other than a regular
// file is there, because the rename would remove a pipe or a device such as /dev/null.
func Replaceable(path string) (string, error) {
	own, err := os.Lstat(path)
	if errors.Is(err, os.ErrNotExist) || err == nil && own.Mode().IsRegular() {
		return path, nil
	}
	target, err := os.Stat(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return "", fmt.Errorf("%s is a link to a file that does not exist", path)
	case err != nil:
		return "", err
	case !target.Mode().IsRegular() || isOwnOutput(target):
		return "", fmt.Errorf("%s exists and is not a regular file", path)
	}
	return filepath.EvalSymlinks(path)
}

// isOwnOutput reports whether the process writes to the file, so that /dev/stdout leads to it.
func isOwnOutput(file os.FileInfo) bool {
	for _, stream := range []*os.File{os.Stdout, os.Stderr} {
		if info, err := stream.Stat(); err == nil && os.SameFile(file, info) {
			return true
		}
	}
	return false
}

// ReplaceFile is WriteFile for a path that a user has chosen: see Replaceable.
func ReplaceFile(path string, data []byte, mode os.FileMode) error {
	path, err := Replaceable(path)
	if err != nil {
		return err
	}
	return WriteFile(path, data, mode)
}
