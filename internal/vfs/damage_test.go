package vfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"syscall"
	"testing"
)

func TestOnlyWrongBytesAreDamage(t *testing.T) {
	for reason, want := range map[error]bool{
		errors.New("wrong checksum"): true, io.ErrUnexpectedEOF: true, syscall.ENOENT: true, syscall.EIO: true,
		syscall.EMFILE: false, syscall.ENFILE: false, syscall.ENOMEM: false, syscall.EACCES: false, fs.ErrClosed: false,
	} {
		err := fmt.Errorf("scrub: %w", &fs.PathError{Op: "read", Path: "file", Err: reason})
		if IsDamage(err) != want {
			t.Errorf("%v: damage is %v", err, !want)
		}
	}
	if IsDamage(nil) {
		t.Error("success is damage")
	}
}
