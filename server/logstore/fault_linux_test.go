package logstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/testing/faultdisk"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

// story is everything but a rewrite that a store does durably, from the first start on. It ends at
// the first error.
func story(open func() (*Store, error), p *acknowledged) error {
	s, err := open()
	if err != nil {
		return err
	}
	err = firstStart(s, p)
	if err != nil && s.StoreLogs(entriesOf(9, s.last.Load()+1, s.last.Load()+1)) == nil {
		return fmt.Errorf("a write behind one that failed was reported done: %w", err)
	}
	if err = errors.Join(err, s.Close()); err != nil {
		return err
	}
	if s, err = open(); err != nil { // the cut is done
		return err
	}
	err = p.append(s.StoreLogs, 4, 55, 58)
	return errors.Join(err, s.Close())
}

// firstStart ends with the request for a cut.
func firstStart(s *Store, p *acknowledged) error {
	for _, do := range []func() error{
		func() error { return p.vote(s, 1, "a") },
		func() error { return p.append(s.StoreLogs, 1, 1, 10) },
		func() error { return p.append(s.StoreLogs, 1, 11, 20) },
		func() error { return p.append(s.StoreLogs, 1, 21, 30) },
		func() error { // what a snapshot covers goes
			s.Attach(hooks(25, 20, 1))
			return p.remove(1, 19, func() error { return s.DeleteRange(1, 25) })
		},
		func() error { return p.remove(27, 30, func() error { return s.DeleteRange(27, 30) }) },
		func() error { return p.vote(s, 2, "b") },
		func() error { return p.append(s.StoreLogs, 2, 27, 40) },
		func() error {
			_, err := s.Rotate()
			return err
		},
		func() error { // a snapshot is installed, and replaces the log
			s.Attach(hooks(50, 50, 2))
			return p.remove(20, 40, func() error { return s.DeleteRange(20, 40) })
		},
		func() error { return p.append(s.StoreLogs, 3, 51, 60) },
		func() error { return sweepAll(s) },
		func() error { return p.remove(55, 60, func() error { return s.RequestCut(55, 4) }) },
	} {
		if err := do(); err != nil {
			return err
		}
	}
	return nil
}

// sweepAll returns once nothing is left in the file of what was wiped, whoever deletes it.
func sweepAll(s *Store) error {
	for {
		if more, err := s.sweep(); err != nil || !more {
			return err
		}
	}
}

// TestLogFaults crosses each call that writes, syncs or renames, of all that a store does, with
// each fault; then the power is cut, and what the disk may hold is opened: all that was
// acknowledged must be there, nothing else, and the log goes on.
//
// Guard "wal-sealed". Without it, raft-wal refuses every append after a crash behind the one that
// filled a segment.
func TestLogFaults(t *testing.T) {
	long.Sweep(t)
	crossWithFaults(t, story, 80)
}

func crossWithFaults(t *testing.T, story func(func() (*Store, error), *acknowledged) error, leastSteps int) {
	eachKind(t, func(t *testing.T, kind Kind) {
		t.Parallel()
		faultdisk.Run(t, func(disk *faultdisk.Disk) {
			initialMapBytes, SegmentBytes = 0, 16<<10
			f := &faulty{T: t, disk: disk, kind: kind, under: t.TempDir(), story: story}
			steps := f.cross(0, vfs.None)
			for at := 1; at <= steps; at++ {
				for _, fault := range []vfs.Fault{vfs.Fail, vfs.FailPersisted, vfs.PowerCut} {
					f.cross(at, fault)
				}
			}
			t.Logf("%d steps, %d power cuts", steps, f.cuts)
			if steps < leastSteps {
				t.Errorf("the story took %d calls, expected more", steps)
			}
		})
	})
}

// faulty has stores of one kind on a disk that fails.
type faulty struct {
	*testing.T
	disk  *faultdisk.Disk
	kind  Kind
	story func(open func() (*Store, error), p *acknowledged) error
	under string // the directories that they are in
	cuts  int    // of the power, so far
}

// mount makes a directory of what mem holds. Its end is to be called when the store on it is
// closed.
func (f *faulty) mount(mem *vfs.Mem, inject func(vfs.Op) vfs.Fault) (dir string, end func()) {
	dir, err := os.MkdirTemp(f.under, "")
	must(f.T, err)
	must(f.T, f.disk.Mount(dir, mem, inject))
	return dir, func() {
		if err := f.disk.Unmount(); err != nil {
			f.Error(err)
		}
		must(f.T, os.RemoveAll(dir))
	}
}

// cross tells the story with a fault in call number at, and says how many calls it took.
func (f *faulty) cross(at int, fault vfs.Fault) int {
	var steps atomic.Int64 // some are made in the background
	mem, p := vfs.NewMem(), &acknowledged{}
	dir, end := f.mount(mem, func(vfs.Op) vfs.Fault {
		if int(steps.Add(1)) == at {
			return fault
		}
		return vfs.None
	})
	failed := f.story(func() (*Store, error) { return f.open(dir, func(error) {}) }, p)
	if at == 0 {
		must(f.T, errors.Join(failed, f.disk.Compare()))
	}
	end()
	cuts := []int{1}
	if fault == vfs.PowerCut {
		cuts = []int{1, 2}
	}
	for _, cuts := range cuts {
		for more := range vfs.Seeds(1) {
			f.cuts += cuts
			seed := uint64(at*10+cuts+int(fault)) + more<<32
			if err := f.powerCut(mem, p, seed, cuts); err != nil {
				f.Errorf("call %d, fault %v, seed %d: %v (the story ended with: %v)", at, fault, seed, err, failed)
			}
		}
	}
	return int(steps.Load())
}

func (f *faulty) open(dir string, fatal func(error)) (*Store, error) {
	return Open(Options{Dir: dir, Kind: f.kind, Logger: hclog.NewNullLogger(), Fatal: fatal})
}

// powerCut opens what the seed leaves of a disk and has it go on, and so again after each further
// power cut.
func (f *faulty) powerCut(mem *vfs.Mem, p *acknowledged, seed uint64, cuts int) error {
	after := *p
	for range cuts {
		mem = mem.Crash(seed)
		dir, end := f.mount(mem, nil)
		err := f.goesOn(dir, &after, func(err error) { f.Error(err) })
		end()
		if err != nil {
			return err
		}
	}
	return nil
}

// goesOn opens a log after a power cut.
func (f *faulty) goesOn(dir string, p *acknowledged, fatal func(error)) error {
	if path := Bolt.path(dir); exists(path+newSuffix) && !exists(path) {
		return errors.New("the log has only its new name, so a member would refuse the data directory")
	}
	s, err := f.open(dir, fatal)
	if err != nil {
		files, _ := filepath.Glob(filepath.Join(dir, "*"))
		return fmt.Errorf("open again: %w; there are %v", err, files)
	}
	defer s.Close()
	if err := p.check(s); err != nil {
		return err
	}
	next := s.last.Load() + 1
	if next == 1 {
		next = 51 // right behind the snapshot
	}
	return p.append(s.StoreLogs, 9, next, next+3)
}
