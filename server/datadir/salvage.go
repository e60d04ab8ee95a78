package datadir

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// LockForSalvage locks the data directory of a stopped member, so that what is left in it can be
// read. Unlike Inspect, it accepts a directory with lost or damaged files. Close the result to
// unlock.
func LockForSalvage(dir string) (Layout, io.Closer, error) {
	layout := Layout{filepath.Clean(dir)}
	d, err := Inspect(dir)
	if err == nil {
		return layout, d, nil
	}
	refused, ok := errors.AsType[*RefusedError](err)
	if !ok || !slices.Contains([]Problem{Corrupt, Incomplete, Foreign}, refused.Problem) {
		return layout, nil, err
	}
	if _, noJournal := os.Stat(layout.Journal()); noJournal != nil && refused.Problem == Foreign {
		return layout, nil, err
	}
	held, err := lock(layout.root)
	return layout, held, err
}
