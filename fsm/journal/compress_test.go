package journal

import (
	"bytes"
	"errors"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/vfs"
)

const oldestPath = "/journal/00000000000000000001.journal"

// compressing has segments of three blocks, about 75 entries.
func compressing(fsys vfs.FS) Config {
	c := testConfig(fsys, "/journal")
	c.SegmentBytes, c.MayCompress = 2500, func() bool { return true }
	return c
}

func openCompressing(t testing.TB, fsys vfs.FS) *Journal {
	t.Helper()
	j, err := Open(compressing(fsys))
	must(t, err)
	t.Cleanup(func() { must(t, j.Close()) })
	return j
}

// compressedDisk returns a disk on which all of a history but the newest segment is compressed.
func compressedDisk(t testing.TB, h *history) *vfs.Mem {
	t.Helper()
	disk := vfs.NewMem()
	j := openCompressing(t, disk)
	must(t, j.Import(h.bytes, len(h.ends), h.end().Hash))
	must(t, j.Sync())
	wantCompressed(t, j)
	return disk
}

func wantCompressed(t testing.TB, j *Journal) {
	t.Helper()
	for i, s := range j.segments {
		if s.compressed() != (i < len(j.segments)-1) {
			t.Fatalf("segment %d of %d is compressed: %v", i+1, len(j.segments), s.compressed())
		}
	}
}

// The file is as journals in the field have it. Another version of S2 may write other bytes.
func TestGoldenCompressed(t *testing.T) {
	h, path := new(history).grow(100), filepath.Join("testdata", "compressed.bin")
	disk := compressedDisk(t, h)
	if *update {
		must(t, os.WriteFile(path, disk.Bytes(oldestPath), 0o644))
	}
	golden, err := os.ReadFile(path)
	must(t, err)
	writeFile(t, disk, oldestPath, golden)
	j := openCompressing(t, disk)
	check(t, j, h)
	if share := j.StoredShare(); share != float64(len(golden))/float64(j.segments[0].size) {
		t.Errorf("a byte takes %f", share)
	}
	all, err := j.ReadEntries(0, MaxRead)
	if err != nil || !bytes.Equal(all, h.bytes) {
		t.Errorf("one read gives %d of %d bytes: %v", len(all), len(h.bytes), err)
	}
}

func TestCrashWhileSegmentsChangeTheirForm(t *testing.T) {
	slow.Test(t)
	h, plain := new(history).grow(160), vfs.NewMem()
	j := openCompressing(t, plain)
	catchUp(t, j, h)
	must(t, j.Sync())
	crossed(t, 25, plain.Clone, func(disk *vfs.Mem) func(string, *vfs.Mem) {
		s := &story{h: h, at: h.end(), synced: 160}
		j := openCompressing(t, disk)
		if j.compressAll() == nil {
			s.at, s.synced = h.at(40), 40 // a start from an older snapshot
			if j.Place(s.at) == nil && h.append(j, 40, 100) == nil && j.Sync() == nil {
				s.at, s.synced = h.at(100), 100
			}
		}
		return func(what string, disk *vfs.Mem) {
			s.restart(t, what, disk)
			if left := damaged(t, disk); len(left) > 0 {
				t.Fatalf("%s: left behind: %q", what, left)
			}
		}
	})
}

func TestCrashWhileAHoleIsFilledCompressed(t *testing.T) {
	slow.Test(t)
	h, empty := new(history).grow(100), vfs.NewMem()
	j := openCompressing(t, empty)
	must(t, errors.Join(j.Place(h.end()), j.Sync()))
	crossed(t, 20, empty.Clone, func(disk *vfs.Mem) func(string, *vfs.Mem) {
		s := &story{h: h, at: h.end()}
		j, err := Open(compressing(disk))
		must(t, err)
		defer j.Close()
		f, err := j.Fill(j.Holes()[0])
		must(t, err)
		defer f.Close()
		if f.Write(h.bytes) == nil && f.Commit() == nil {
			s.synced = 100
		}
		return func(what string, disk *vfs.Mem) { s.restart(t, what, disk) }
	})
}

func TestFillingNeedsLittleMoreDiskThanTheSource(t *testing.T) {
	h, disk := new(history).grow(2000), vfs.NewMem()
	limit := compressedDisk(t, h).Used() + 3*2500
	if limit >= int64(len(h.bytes)) {
		t.Fatalf("%d bytes would hold the plain entries", limit)
	}
	disk.Limit(limit)
	j := openCompressing(t, disk)
	must(t, j.Place(h.end()))
	for _, part := range [][2]uint64{{0, 900}, {900, 2000}} { // the second resumes the first
		f, err := j.Fill(j.Holes()[0])
		must(t, err)
		must(t, f.Write(h.bytes[h.at(part[0]).Bytes:h.at(part[1]).Bytes]))
		must(t, f.Close())
	}
	fillAll(t, j, h)
	wantCompressed(t, j)
	check(t, j, h)
}

func TestFailedCompressionHarmsNothing(t *testing.T) {
	h := new(history).grow(100)
	for _, kind := range []vfs.Kind{vfs.OpCreate, vfs.OpWrite, vfs.OpSync, vfs.OpRename} {
		for _, fault := range []vfs.Fault{vfs.Fail, vfs.FailPersisted} {
			disk := vfs.NewMem()
			j := openCompressing(t, disk)
			must(t, errors.Join(h.append(j, 0, 90), j.Sync()))
			disk.Inject(func(op vfs.Op) vfs.Fault {
				if op.Kind == kind {
					return fault
				}
				return vfs.None
			})
			err := j.compressAll()
			if (err == nil) != j.segments[0].compressed() {
				t.Errorf("%s, fault %d: %v", kind, fault, err)
			}
			disk.Inject(nil)
			catchUp(t, j, h)
			check(t, j, h)
			must(t, j.compressAll())
			wantCompressed(t, j)
		}
	}
}

func TestCompressionOnAFullDiskLeavesNothing(t *testing.T) {
	disk := vfs.NewMem()
	j := openCompressing(t, disk)
	catchUp(t, j, new(history).grow(100))
	before := files(t, j)
	disk.Limit(disk.Used() + 500)
	err := j.compressAll()
	if !errors.Is(err, syscall.ENOSPC) || !maps.Equal(files(t, j), before) {
		t.Errorf("%v, with the files %q", err, slices.Sorted(maps.Keys(files(t, j))))
	}
}

func TestDamagedSegmentIsNotCompressed(t *testing.T) {
	h, disk := new(history).grow(160), vfs.NewMem()
	j := openCompressing(t, disk)
	catchUp(t, j, h)
	disk.Bytes(oldestPath)[headerLen+h.at(40).Bytes+3] ^= 1
	err := j.compressAll()
	must(t, j.compressAll())
	if !errors.Is(err, ErrCorrupt) || j.segments[0].compressed() || !j.segments[1].compressed() {
		t.Fatalf("want only the second segment compressed, and an error: %v", err)
	}
	_, err = j.Verify(t.Context(), h.end().Sequence, noPace)
	if !errors.Is(err, ErrCorrupt) {
		t.Fatalf("the scrub was not told: %v", err)
	}
	fillAll(t, j, h)
	check(t, j, h)
}

// Damage either changes no entry, or both Check and the member find it.
func TestDamageAnywhereInACompressedSegment(t *testing.T) {
	long.Test(t)
	h := new(history).grow(80)
	whole := compressedDisk(t, h)
	for at := range whole.Bytes(oldestPath) {
		disk := whole.Clone()
		disk.Bytes(oldestPath)[at] ^= 1 << (at % 8)
		if at%13 == 0 {
			writeFile(t, disk, oldestPath, whole.Bytes(oldestPath)[:at])
		}
		report, _, err := Check(compressing(disk), h.end(), Beginning{})
		must(t, err)
		j := openCompressing(t, disk)
		must(t, j.Place(h.end()))
		scrub(t, j)
		if split := len(j.segments) == 0 || !j.segments[0].compressed(); split != (len(report.Damage) == 1) {
			t.Fatalf("byte %d: Check finds %v, the member has split the segment: %v", at, report.Damage, split)
		}
		fillAll(t, j, h)
		all, err := j.ReadEntries(0, MaxRead)
		if err != nil || !bytes.Equal(all, h.bytes) {
			t.Fatalf("byte %d: the entries differ: %v", at, err)
		}
	}
}

func TestPlaceInADamagedCompressedSegment(t *testing.T) {
	h := new(history).grow(100)
	disk := compressedDisk(t, h)
	disk.Bytes(oldestPath)[rowOffset(0)] ^= 1
	j := openCompressing(t, disk)
	must(t, j.Place(h.at(70)))
	fillAll(t, j, h)
	catchUp(t, j, h)
	check(t, j, h)
}

func TestSegmentChangesWhileItIsCompressed(t *testing.T) {
	h := new(history).grow(100)
	for name, change := range map[string]func(*Journal) error{
		"cut":   func(j *Journal) error { return j.Place(h.at(10)) },
		"split": func(j *Journal) error { return j.split(j.segments[0], ErrCorrupt) },
		"expired": func(j *Journal) error {
			j.Expire(Beginning{Position: h.at(90)})
			j.Reclaim(90)
			_, err := j.RemoveSpare()
			return err
		},
	} {
		j := openCompressing(t, vfs.NewMem())
		catchUp(t, j, h)
		must(t, j.Sync())
		var want map[string]string
		_, err := j.Compress(math.MaxUint64, func() error {
			if want == nil {
				must(t, change(j))
				want = files(t, j)
			}
			return nil
		})
		delete(want, segmentName(1, compressDraft))
		if err != nil || !maps.Equal(files(t, j), want) {
			t.Errorf("%s: compression changed the files afterwards: %v", name, err)
		}
	}
}

func TestReadsBesideCompression(t *testing.T) {
	h := new(history).grow(1000)
	j := openCompressing(t, vfs.NewMem())
	must(t, h.append(j, 0, 800))
	c := j.Cursor()
	defer c.Close()
	_, err := c.Entry(1)
	must(t, err)
	var background errgroup.Group
	background.Go(j.compressAll)
	catchUp(t, j, h)
	check(t, j, h)
	must(t, background.Wait())
	for _, sequence := range []uint64{70, 40, 1} { // this cursor had the plain file open
		got, err := c.Entry(sequence)
		if err != nil || !bytes.Equal(got, h.entry(sequence)) {
			t.Errorf("entry %d is %x, %v", sequence, got, err)
		}
	}
}

// FuzzCodec takes any bytes as entries, as a compressed block, and as what S2 made of one.
func FuzzCodec(f *testing.F) {
	entries := bytes.Repeat([]byte("an entry\nanother entry, which is so long that it takes more than just one mask\xff\n"), 3)
	var seed codec
	f.Add(entries, uint16(0), uint16(0))
	f.Add(seed.compress(nil, slices.Collect(bytes.Lines(entries))), uint16(len(entries)), uint16(0))
	f.Add(seed.reduced[4:], uint16(len(entries)), uint16(seed.reduced[0]))
	f.Add([]byte{0xff, 0xff, 0xff, 0x7f, 0}, uint16(100), uint16(0)) // claims 256 MiB
	f.Fuzz(func(t *testing.T, b []byte, size, split uint16) {
		var c codec
		got, err := c.expand(nil, b, int(size))
		if err == nil && len(got) != int(size) || cap(c.reduced) > 2*maxReduced(int(size)) {
			t.Fatalf("for %d bytes it gives %d, and takes %d", size, len(got), cap(c.reduced))
		}
		at := min(int(split), len(b))
		got, err = rebuild(nil, b[:at], b[at:], int(size))
		if err == nil && len(got) != int(size) {
			t.Fatalf("for %d bytes it rebuilds %d", size, len(got))
		}
		for entries := range slices.Chunk(slices.Collect(bytes.Lines(b)), indexInterval) {
			want := slices.Concat(entries...)
			got, err = c.expand(nil, c.compress(nil, entries), len(want))
			if err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%x comes back as %x, %v", want, got, err)
			}
		}
	})
}
