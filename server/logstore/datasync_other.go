//go:build !linux || portable

package logstore

import (
	"os"
	"sync/atomic"
)

// dataSync syncs files with a blocking call, whether or not beside is set.
type dataSync struct{ beside atomic.Bool }

func newDataSync() *dataSync { return &dataSync{} }

// sync returns once everything written to f is on the disk. On macOS, fsync(2) leaves data in the
// drive's cache. File.Sync uses F_FULLFSYNC there, which flushes that cache too.
func (*dataSync) sync(f *os.File) error { return f.Sync() }

func (*dataSync) close() error { return nil }
