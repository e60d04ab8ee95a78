package journal

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

// storedDisk returns a disk with a synced history in segments of three blocks.
func storedDisk(t testing.TB, h *history, compressed bool) *vfs.Mem {
	t.Helper()
	if compressed {
		return compressedDisk(t, h)
	}
	disk := vfs.NewMem()
	j := openCompressing(t, disk)
	catchUp(t, j, h)
	must(t, j.Sync())
	return disk
}

// started opens a journal as a member does whose snapshot has the whole history.
func started(t testing.TB, fsys vfs.FS, h *history) *Journal {
	t.Helper()
	j := openCompressing(t, fsys)
	must(t, j.Place(h.end()))
	return j
}

// damageEntry flips a bit of an entry, or of its block if that is compressed.
func damageEntry(t testing.TB, disk *vfs.Mem, h *history, sequence uint64) {
	t.Helper()
	j := openCompressing(t, disk.Clone())
	s := j.segments[j.indexFrom(sequence+1)-1]
	at := headerLen + h.at(sequence-1).Bytes - s.start + 2
	if s.compressed() {
		c := j.Cursor()
		_, err := c.Entry(sequence)
		must(t, errors.Join(err, c.Close()))
		at = c.rows[0].offset
	}
	disk.Bytes(j.path(s.first))[at] ^= 1
}

// heal fills holes from the journals, which may include j, until none has a next entry.
func heal(j *Journal, sources ...*Journal) error {
	for _, hole := range j.Holes() {
		f, err := j.Fill(hole)
		if err != nil {
			return err
		}
		for before := (Position{Bytes: 1}); f.At() != before && f.At() != hole.Until; {
			before = f.At()
			for _, source := range sources {
				for _, files := range []uint64{hole.Until.Sequence, 0} {
					if r := f.Wants(MaxPiece); r.MaxBytes > 0 {
						r.FilesThrough = files
						_ = source.Send(r, f.Receive) // the next source may have it
					}
				}
			}
		}
		if f.At() == hole.Until {
			err = f.Commit()
		}
		if err = errors.Join(err, f.Close()); err != nil {
			return err
		}
	}
	return nil
}

func TestDamageCostsOnlyItsBlock(t *testing.T) {
	h := new(history).grow(190)
	for _, compressed := range []bool{false, true} {
		whole := storedDisk(t, h, compressed)
		good := started(t, whole.Clone(), h)
		for _, s := range []*segment{good.segments[1], good.segments[len(good.segments)-1]} {
			path, described := good.path(s.first), headerLen
			if s.compressed() {
				described = int(rowOffset(s.blocks() + 1))
			}
			for at := 0; at < len(whole.Bytes(path)); at += 5 + min(at/described, 1)*148 {
				disk, running := whole.Clone(), at%2 == 0
				var j *Journal
				if running {
					j = started(t, disk, h)
				}
				disk.Bytes(path)[at] ^= 1 << (at % 8)
				if !running {
					j = started(t, disk, h)
				}
				scrub(t, j)
				holes := j.Holes()
				if len(holes) > 1 || len(holes) == 1 && (at < described || holes[0].Entries() > indexInterval) {
					t.Fatalf("%s, compressed: %v, byte %d: the holes are %+v", path, compressed, at, holes)
				}
				checkHeld(t, j, h)
				must(t, heal(j, good))
				check(t, j, h)
				report, _, err := Check(compressing(disk), h.end(), Beginning{})
				if left := damaged(t, disk); err != nil || len(report.Damage)+len(left) > 0 {
					t.Fatalf("%s, compressed: %v, byte %d: left are %v and %q: %v", path, compressed, at, report.Damage, left, err)
				}
			}
		}
	}
}

func TestALostHeaderAndTableCostNoEntry(t *testing.T) {
	h := new(history).grow(220)
	disk := compressedDisk(t, h)
	clear(disk.Bytes(oldestPath)[:rowOffset(4)])
	check(t, started(t, disk, h), h)
}

// In each block, every member but one is damaged. Some members have lost their index points.
func TestOneGoodCopyOfEachBlockIsEnough(t *testing.T) {
	h := new(history).grow(400)
	wholes := []*vfs.Mem{storedDisk(t, h, false), storedDisk(t, h, true)}
	layout := openCompressing(t, wholes[0].Clone()).segments
	for seed := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, 87))
		var disks []*vfs.Mem
		for range 3 {
			disks = append(disks, wholes[rng.IntN(2)].Clone())
		}
		for _, s := range layout {
			for first := s.first; first <= s.until().Sequence; first += indexInterval {
				for _, i := range rng.Perm(3)[:rng.IntN(3)] {
					damageBlock(t, disks[i], wholes, h, min(first+rng.Uint64N(indexInterval), s.until().Sequence))
				}
			}
		}
		var members []*Journal
		for _, disk := range disks {
			if rng.IntN(3) == 0 {
				removeAll(t, disk, "/journal-marks")
			}
			members = append(members, started(t, disk, h))
			scrub(t, members[len(members)-1])
		}
		for _, j := range members {
			checkHeld(t, j, h)
			must(t, heal(j, members...))
		}
		for _, j := range members {
			must(t, heal(j, members...))
			check(t, j, h)
		}
	}
}

// damageBlock does what damageEntry does, on a disk that is damaged already. The disk is a clone of
// one of the whole ones.
func damageBlock(t *testing.T, disk *vfs.Mem, wholes []*vfs.Mem, h *history, sequence uint64) {
	t.Helper()
	whole := wholes[disk.Bytes(oldestPath)[offVersion]-plainVersion]
	once := whole.Clone()
	damageEntry(t, once, h, sequence)
	names, err := whole.ReadDir("/journal")
	must(t, err)
	for _, name := range names {
		path := "/journal/" + name
		flipped, target := once.Bytes(path), disk.Bytes(path)
		for i, b := range whole.Bytes(path) {
			target[i] ^= b ^ flipped[i]
		}
	}
}

func TestEntriesOfOneBlockAddUp(t *testing.T) {
	h := new(history).grow(100)
	whole := storedDisk(t, h, false)
	var members []*Journal
	for _, sequences := range [][]uint64{{5, 25}, {20, 30}} {
		disk := whole.Clone()
		for _, sequence := range sequences {
			damageEntry(t, disk, h, sequence)
		}
		members = append(members, started(t, disk, h))
		scrub(t, members[len(members)-1])
	}
	for _, j := range members {
		must(t, heal(j, members...))
		check(t, j, h)
	}
}

func TestABlockThatIsDamagedEverywhereIsNamed(t *testing.T) {
	h := new(history).grow(200)
	for _, compressed := range []bool{false, true} {
		disk := storedDisk(t, h, compressed)
		damageEntry(t, disk, h, 33)
		members := []*Journal{started(t, disk.Clone(), h), started(t, disk, h)}
		for _, j := range members {
			scrub(t, j)
			must(t, heal(j, members...))
			checkHeld(t, j, h)
			if holes := j.Holes(); !slices.Equal(holes, []Hole{{h.at(32), h.at(64)}}) {
				t.Errorf("compressed: %v: the holes are %+v, want entries 33 to 64", compressed, holes)
			}
		}
		damageEntry(t, disk, h, 3) // its file has the name of the one that was set aside
		scrub(t, members[1])
		if left := damaged(t, disk); len(left) != 2 {
			t.Errorf("compressed: %v: set aside are %q, want two files", compressed, left)
		}
	}
}

// Releases before 0.6.0 set a whole segment aside.
func TestFilesThatWereSetAsideAreSources(t *testing.T) {
	h := new(history).grow(200)
	for _, compressed := range []bool{false, true} {
		var members []*Journal
		for i, sequence := range []uint64{10, 40} {
			disk := storedDisk(t, h, compressed)
			damageEntry(t, disk, h, sequence)
			disk.Bytes(oldestPath)[offStart] ^= byte(i)
			must(t, disk.Rename(oldestPath, strings.Replace(oldestPath, suffix, damagedSuffix, 1)))
			members = append(members, started(t, disk, h))
		}
		for _, j := range members {
			must(t, heal(j, members...))
			check(t, j, h)
		}
	}
}

// After any crash, a source that has only the damaged blocks must be enough.
func TestCrashDuringASplitLosesNoIntactEntry(t *testing.T) {
	long.Sweep(t)
	h := new(history).grow(130)
	for _, compressed := range []bool{false, true} {
		whole := storedDisk(t, h, compressed)
		newest := openCompressing(t, whole.Clone()).segments[1].first
		damageEntry(t, whole, h, newest+3)
		damageEntry(t, whole, h, 40)
		must(t, whole.SyncDir("/journal"))
		source := open(t, vfs.NewMem(), "/journal")
		for _, part := range [][2]uint64{{32, 64}, {newest + 2, newest + 3}} {
			must(t, errors.Join(source.Place(h.at(part[0])), h.append(source, part[0], part[1])))
		}
		crossed(t, 30, whole.Clone, func(disk *vfs.Mem) func(string, *vfs.Mem) {
			j, err := Open(compressing(disk))
			must(t, err)
			defer j.Close()
			if j.Place(h.end()) == nil {
				_, _ = j.Verify(t.Context(), 0, noPace) // tells of the damage
				_ = heal(j, source, j)
			}
			return func(what string, disk *vfs.Mem) {
				j := started(t, disk, h)
				scrub(t, j)
				must(t, heal(j, source, j))
				if holes := j.Holes(); len(holes) > 0 {
					t.Fatalf("compressed: %v, %s: lost are %+v", compressed, what, holes)
				}
				all, err := j.ReadEntries(0, MaxRead)
				if err != nil || !bytes.Equal(all, h.bytes) {
					t.Fatalf("compressed: %v, %s: the entries differ: %v", compressed, what, err)
				}
			}
		})
	}
}

func TestADamagedSegmentIsServedWhileTheDiskIsFull(t *testing.T) {
	h := new(history).grow(200)
	disk := storedDisk(t, h, false)
	j := started(t, disk, h)
	damageEntry(t, disk, h, 40)
	before := files(t, j)
	disk.Limit(disk.Used() + 1400)
	_, err := j.Verify(t.Context(), 0, noPace)
	if !vfs.IsDamage(err) || !strings.Contains(err.Error(), syscall.ENOSPC.Error()) || !maps.Equal(files(t, j), before) {
		t.Fatalf("%v, with the files %q", err, slices.Sorted(maps.Keys(files(t, j))))
	}
	entries, err := j.ReadEntries(64, 1)
	if err != nil || !bytes.Equal(entries, h.entry(65)) {
		t.Errorf("the block after the damaged one: %x, %v", entries, err)
	}
}

// failing is a file system on which opens and reads of segments fail as fail says. For an open,
// the range is empty.
type failing struct {
	vfs.FS
	fail func(from, to int64) error
}

type failingFile struct {
	vfs.File
	fail func(from, to int64) error
}

func (f failing) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if !strings.HasSuffix(name, suffix) {
		return f.FS.OpenFile(name, flag, perm)
	}
	if err := f.fail(0, 0); err != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	file, err := f.FS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	return failingFile{file, f.fail}, nil
}

func (f failingFile) ReadAt(b []byte, at int64) (int, error) {
	if err := f.fail(at, at+int64(len(b))); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, at)
}

func TestTroubleOfTheHostIsNoDamage(t *testing.T) {
	h := new(history).grow(200)
	for _, errno := range []error{syscall.EMFILE, syscall.ENOMEM, syscall.EACCES} {
		whole := storedDisk(t, h, errno == syscall.ENOMEM)
		var calls atomic.Int64 // Open reads the segments concurrently
		for call := int64(1); call == 1 || call <= calls.Load(); call++ {
			calls.Store(0)
			disk := whole.Clone()
			j, err := Open(compressing(failing{disk, func(_, _ int64) error {
				if calls.Add(1) >= call {
					return errno
				}
				return nil
			}}))
			if err == nil {
				if err = j.Place(h.end()); err == nil {
					j.reported.Store(1)
					_, err = j.Verify(t.Context(), 0, noPace)
				}
				must(t, j.Close())
			}
			after := openCompressing(t, disk)
			if errors.Is(err, ErrCorrupt) || !maps.Equal(files(t, after), files(t, openCompressing(t, whole))) {
				t.Fatalf("%v from call %d on: %v, with the files %q", errno, call, err, slices.Sorted(maps.Keys(files(t, after))))
			}
		}
	}
}

func TestAnUnreadableSectorCostsOnlyItsBlocks(t *testing.T) {
	h, disk := new(history).grow(600), vfs.NewMem()
	config := testConfig(disk, "/journal")
	config.SegmentBytes = 1 << 20
	j, err := Open(config)
	must(t, err)
	catchUp(t, j, h)
	must(t, errors.Join(j.Sync(), j.Close()))
	bad := true
	config.FS = failing{disk, func(from, to int64) error {
		if bad && from < 2*sectorLen && to > sectorLen {
			return syscall.EIO
		}
		return nil
	}}
	j, err = Open(config)
	must(t, err)
	defer j.Close()
	must(t, j.Place(h.end()))
	bad = false // the copies lie elsewhere
	if holes := j.Holes(); len(holes) != 1 || holes[0].Bytes() > sectorLen+indexInterval*testMax {
		t.Errorf("the holes are %+v", holes)
	}
	checkHeld(t, j, h)
}

// An operator who looks into damage may well copy a file.
func TestAStrayFileDoesNotStopARepair(t *testing.T) {
	h := new(history).grow(200)
	disk := storedDisk(t, h, false)
	good, j := started(t, disk.Clone(), h), started(t, disk, h)
	damageEntry(t, disk, h, 40)
	writeFile(t, disk, oldestPath+".bak", []byte("a copy"))
	scrub(t, j)
	must(t, j.Sync())
	must(t, heal(j, good))
	check(t, j, h)
	if left := damaged(t, disk); len(left) != 1 || !strings.HasSuffix(left[0], ".bak") {
		t.Errorf("left are %q, want only the copy", left)
	}
}

// To wait for room under the journal's locks would block all reads, and the expiry that makes room.
func TestASplitOfTheNewestSegmentDoesNotWaitForRoom(t *testing.T) {
	h := new(history).grow(200)
	disk := storedDisk(t, h, false)
	config := compressing(disk)
	config.Room = func(error) error { return errors.New("it waits for room") }
	j, err := Open(config)
	must(t, err)
	defer j.Close()
	must(t, j.Place(h.end()))
	good := started(t, disk.Clone(), h)
	damageEntry(t, disk, h, 199)
	disk.Limit(disk.Used())
	_, err = j.Verify(t.Context(), 0, noPace)
	if !errors.Is(err, ErrCorrupt) || strings.Contains(err.Error(), "waits") {
		t.Fatal(err)
	}
	must(t, j.Sync())
	disk.Limit(0)
	scrub(t, j)
	must(t, heal(j, good))
	check(t, j, h)
}

// refusing is a file system that cannot open the files whose names have an ending.
type refusing struct {
	vfs.FS
	ending string
	errno  syscall.Errno
}

func (f refusing) OpenFile(name string, flag int, perm fs.FileMode) (vfs.File, error) {
	if strings.HasSuffix(name, f.ending) {
		return nil, &os.PathError{Op: "open", Path: name, Err: f.errno}
	}
	return f.FS.OpenFile(name, flag, perm)
}

func TestTroubleOfTheHostDoesNotWidenAHole(t *testing.T) {
	h := new(history).grow(60) // one segment, so that a start reads it
	disk := storedDisk(t, h, false)
	damageEntry(t, disk, h, 10)
	want := started(t, disk.Clone(), h).Holes()
	j := openCompressing(t, refusing{disk, cutDraft, syscall.EMFILE})
	_ = j.Place(h.end()) // the member may have to start again
	if holes := started(t, disk, h).Holes(); !slices.Equal(holes, want) {
		t.Errorf("the holes are %+v, want %+v", holes, want)
	}
}

// A whole segment was set aside, by an older release or for lack of room, and no member has its
// damaged block. To accept the loss must not cost the entries after that block.
func TestAFileThatWasSetAsideWholeShortensItsHole(t *testing.T) {
	h := new(history).grow(200)
	for _, compressed := range []bool{false, true} {
		disk := storedDisk(t, h, compressed)
		newest := openCompressing(t, disk.Clone()).segments[2].first
		want := h.at(64)
		if compressed {
			damageEntry(t, disk, h, 40)
			must(t, disk.Rename(oldestPath, strings.Replace(oldestPath, suffix, damagedSuffix, 1)))
		} else {
			damageEntry(t, disk, h, newest+3)
			want = h.at(newest - 1 + indexInterval)
			disk.Limit(disk.Used() + 2*headerLen)
			scrub(t, started(t, disk, h))
			disk.Limit(0)
		}
		j := started(t, disk, h)
		scrub(t, j)
		if holes := j.Holes(); len(holes) != 1 || holes[0].Until != want {
			t.Errorf("compressed: %v: the holes are %+v, want one to entry %d", compressed, holes, want.Sequence)
		}
		checkHeld(t, j, h)
	}
}
