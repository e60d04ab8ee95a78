package logstore

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/testing/faultdisk"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

// With the default log_write_limit, a disk that needs 1 s for a sync allows fewer than ten syncs in
// a write. A disk that reads slowly allows no write that reads the log.
func TestNoWriteGrowsWithTheLog(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		faultdisk.Run(t, func(disk *faultdisk.Disk) {
			initialMapBytes, SegmentBytes = 0, 64<<10
			var (
				mu         sync.Mutex
				watched    atomic.Pointer[Store]
				syncs      = map[string]int{}
				readBefore atomic.Int64
			)
			f := &faulty{T: t, disk: disk, kind: kind, under: t.TempDir()}
			dir, end := f.mount(vfs.NewMem(), func(op vfs.Op) vfs.Fault {
				mu.Lock()
				defer mu.Unlock()
				s := watched.Load()
				if s == nil || op.Kind != vfs.OpSync && op.Kind != vfs.OpSyncDir {
					return vfs.None
				}
				s.disk.watch.Lock()
				defer s.disk.watch.Unlock()
				if what := s.disk.what; what != "" {
					syncs[fmt.Sprint(what, " ", s.disk.latency.count.Load())]++
				}
				return vfs.None
			})
			defer end()
			s, err := Open(Options{
				Dir: dir, Kind: kind, Logger: hclog.NewNullLogger(), Fatal: func(err error) { t.Error(err) }, WriteLimit: time.Hour,
				BeforeWrite: func() { readBefore.Store(bytesRead(t)) },
			})
			must(t, err)
			defer s.Close()
			p := &acknowledged{repeat: 10_000}
			must(t, p.vote(s, 1, "a"))
			for index := uint64(1); index <= 100; index++ {
				must(t, p.append(s.StoreLogs, 1, index, index))
			}
			watched.Store(s)
			must(t, s.rewrite(t.Context(), 2))
			if read := bytesRead(t) - readBefore.Load(); read > 1<<20 {
				t.Errorf("%d bytes were read after the exchange had begun", read)
			}
			must(t, errors.Join(p.append(s.StoreLogs, 1, 101, 101), s.Wipe()))
			mu.Lock()
			defer mu.Unlock()
			if len(syncs) < 3 || slices.Max(slices.Collect(maps.Values(syncs))) > 6 {
				t.Errorf("the writes made these numbers of syncs: %v", syncs)
			}
		})
	})
}

// bytesRead returns how much this process has read with system calls.
func bytesRead(t *testing.T) (bytes int64) {
	counts, err := os.ReadFile("/proc/self/io")
	if err == nil {
		_, err = fmt.Sscanf(string(counts), "rchar: %d", &bytes)
	}
	if err != nil {
		t.Error(err)
	}
	return bytes
}

// The store goes on after a failed rewrite if it can, and what it acknowledges then must last too.
func TestRewriteFaults(t *testing.T) {
	long.Sweep(t)
	crossWithFaults(t, func(open func() (*Store, error), p *acknowledged) error {
		s, err := open()
		if err != nil {
			return err
		}
		defer s.Close()
		if err := p.vote(s, 1, "a"); err != nil {
			return err
		}
		if err := p.append(s.StoreLogs, 1, 1, 10); err != nil {
			return err
		}
		return errors.Join(s.rewrite(t.Context(), 1), p.append(s.StoreLogs, 1, 11, 50))
	}, 30)
}
