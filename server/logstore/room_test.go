package logstore

import (
	"errors"
	"fmt"
	"io/fs"
	"testing"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"
)

// TestWriteThatFindsNoSpace is tried again as long as there may be room; a sync that says the same
// is final, as is any other failure.
func TestWriteThatFindsNoSpace(t *testing.T) {
	full := func(op string) error {
		return fmt.Errorf("append: %w", &fs.PathError{Op: op, Path: "1.wal", Err: unix.ENOSPC})
	}
	for _, row := range []struct {
		name   string
		err    error
		refuse bool
		tries  int
		fatal  bool
	}{
		{"a write", full("write"), false, 4, false},
		{"a write, and the member stops", full("write"), true, 1, true},
		{"a write beyond a quota", &fs.PathError{Op: "write", Path: "1.wal", Err: unix.EDQUOT}, false, 4, false},
		{"a sync", full("fdatasync"), false, 1, true},
		{"a sync by bbolt", unix.ENOSPC, false, 1, true},
		{"another error", &fs.PathError{Op: "write", Path: "1.wal", Err: unix.EIO}, false, 1, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			var d disk
			fatal, tries := false, 0
			d.init(Options{Logger: hclog.NewNullLogger(), Fatal: func(error) { fatal = true }, Room: func(error) error {
				if row.refuse {
					return errors.New("it stops")
				}
				return nil
			}})
			err := d.write("store entries", func() error {
				if tries++; tries < 4 {
					return row.err
				}
				return nil
			})
			if tries != row.tries || fatal != row.fatal || (err != nil) != row.fatal {
				t.Errorf("%d tries, fatal: %v, %v", tries, fatal, err)
			}
		})
	}
}
