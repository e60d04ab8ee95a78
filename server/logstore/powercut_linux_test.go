package logstore

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/faultdisk"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

// filling is a log of raft-wal that is about to fill a segment, whose index takes several pages.
type filling struct {
	*faulty
	batch  uint64 // entries of an append
	before *vfs.Mem
	p      acknowledged
	calls  []vfs.Op // of live
}

// TestPowerCutFaults cuts the power at each call while a segment is filled, and while the end of
// the next one is cut and written again; and once more while the log is opened. Then all that was
// acknowledged must be there, and the log goes on. Segments as large as in production take a second
// each: they have their turn only with more power cuts than usual (vfs.Seeds).
//
// Guard "wal-index". Without it, raft-wal takes a torn append for the end of a full segment, and
// acknowledged entries cannot be read.
func TestPowerCutFaults(t *testing.T) {
	long.Sweep(t)
	for _, c := range []struct {
		name          string
		segment       int
		batch         uint64
		repeat        int
		seeds, others uint64 // at an append, and at every other call
	}{
		{"small segments", 64 << 10, 60, 3, vfs.Seeds(16), vfs.Seeds(1)},
		{"segments as in production", SegmentBytes, 1_000, 1_000, min(vfs.Seeds(1)-1, 1), 0},
	} {
		if c.seeds == 0 {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			faultdisk.Run(t, func(disk *faultdisk.Disk) {
				initialMapBytes, SegmentBytes = 0, c.segment
				f := &filling{
					faulty: &faulty{T: t, disk: disk, kind: WAL, under: t.TempDir()}, batch: c.batch, p: acknowledged{repeat: c.repeat, sample: 19},
				}
				f.begin()
				f.cut(0, 0)
				cuts, wrote := uint64(0), false
				for i, op := range f.calls {
					before := wrote // zeros follow an append
					wrote = op.Kind == vfs.OpWrite && strings.HasSuffix(op.Path, ".wal")
					seeds := c.others
					if wrote && !before {
						seeds = c.seeds
					}
					if seeds > 0 {
						f.cut(i+1, seeds)
					}
					cuts += 2 * seeds
				}
				t.Logf("%d power cuts", cuts)
			})
		})
	}
}

// begin fills most of the first segment.
func (f *filling) begin() {
	f.before = vfs.NewMem()
	dir, end := f.mount(f.before, nil)
	defer end()
	s, err := f.open(dir, func(err error) { f.Error(err) })
	must(f.T, err)
	for s.last.Load() < f.fits()-2*f.batch {
		must(f.T, f.append(s, 1))
	}
	must(f.T, s.Close())
}

// fits is how many entries a segment has room for.
func (f *filling) fits() uint64 {
	var entry appender
	must(f.T, new(entryCodec).BinaryCodec.Encode(f.p.entries(1, 1, 1)[0], &entry))
	frame := frameHeader + (len(entry)+frameHeader-1)/frameHeader*frameHeader
	return uint64(SegmentBytes / (frame + indexSlot))
}

func (f *filling) append(s *Store, term uint64) error {
	last := s.last.Load()
	return f.p.append(s.StoreLogs, term, last+1, last+f.batch)
}

// live fills the segment, cuts the end of the next one, writes it again, and opens the log once
// more.
func (f *filling) live(dir string) error {
	s, err := f.open(dir, func(error) {})
	if err != nil {
		return err
	}
	for range 8 {
		if err == nil {
			err = f.append(s, 1)
		}
	}
	if last := s.last.Load(); err == nil {
		err = f.p.remove(last-f.batch/2, last, func() error { return s.DeleteRange(last-f.batch/2, last) })
	}
	if err == nil {
		err = f.append(s, 2)
	}
	if err = errors.Join(err, s.Close()); err != nil {
		return err
	}
	if s, err = f.open(dir, func(error) {}); err != nil {
		return err
	}
	return errors.Join(f.append(s, 2), s.Close())
}

// cut cuts the power at one of the calls of live, 0: at none, and opens the log on what each seed
// leaves.
func (f *filling) cut(at int, seeds uint64) {
	before := f.p
	defer func() { f.p = before }()
	mem := f.before.Clone()
	calls, dir, end := f.until(mem, at)
	lived := f.live(dir)
	if at == 0 {
		must(f.T, errors.Join(lived, f.disk.Compare()))
		f.calls = *calls
	}
	end()
	for seed := range seeds {
		seed += uint64(at) << 32
		p, left := f.p, mem.Crash(seed)
		_, dir, end := f.until(left, 1+rand.New(rand.NewPCG(seed, 2)).IntN(12)) // a start makes about as many calls
		_ = f.goesOn(dir, &p, func(error) {})
		end()
		if err := f.powerCut(left, &p, seed, 1); err != nil {
			f.Errorf("call %d, seed %d: %v", at, seed, err)
		}
	}
}

// until mounts a disk whose power is cut at that call, and notes the calls.
func (f *filling) until(mem *vfs.Mem, at int) (calls *[]vfs.Op, dir string, end func()) {
	calls = new([]vfs.Op)
	dir, end = f.mount(mem, func(op vfs.Op) vfs.Fault {
		if *calls = append(*calls, op); len(*calls) == at {
			return vfs.PowerCut
		}
		return vfs.None
	})
	return calls, dir, end
}
