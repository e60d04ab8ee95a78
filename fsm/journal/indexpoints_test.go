package journal

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/internal/vfs"
)

// counting is a file system that counts the reads of segments, and their bytes.
type counting struct {
	vfs.FS
	read, calls *atomic.Int64
}

type countedFile struct {
	vfs.File
	read, calls *atomic.Int64
}

func (c counting) OpenFile(name string, flag int, perm os.FileMode) (vfs.File, error) {
	f, err := c.FS.OpenFile(name, flag, perm)
	if err == nil && strings.HasSuffix(name, suffix) {
		f = countedFile{f, c.read, c.calls}
	}
	return f, err
}

func (f countedFile) ReadAt(b []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(b, at)
	f.read.Add(int64(n))
	f.calls.Add(1)
	return n, err
}

// TestOpeningReadsNoHistory: however long it is, only the ends of full segments are read, and an
// entry costs its block.
func TestOpeningReadsNoHistory(t *testing.T) {
	h, fsys, read := new(history).grow(5000), vfs.NewMem(), atomic.Int64{}
	catchUp(t, open(t, fsys, "/journal"), h)
	for _, lost := range []bool{false, true} {
		if lost {
			removeAll(t, fsys, "/journal-marks")
		}
		read.Store(0)
		j := open(t, counting{fsys, &read, new(atomic.Int64)}, "/journal")
		must(t, j.Place(h.end()))
		if most := 2*testSegment + (headerLen+16)*len(j.segments); read.Load() > int64(most) {
			t.Errorf("index points lost: %v: %d bytes of %d were read to open it, want at most %d", lost, read.Load(), len(h.bytes), most)
		}
		for _, s := range j.segments[:len(j.segments)-1] {
			if s.points != nil {
				t.Fatalf("the index points of segment %d are in memory", s.first)
			}
		}
		check(t, j, h)
		read.Store(0)
		for sequence := uint64(1); sequence < 4900; sequence += 700 {
			c := j.Cursor()
			_, err := c.Entry(sequence)
			must(t, err)
			must(t, c.Close())
		}
		if most := int64(7 * indexInterval * testMax); read.Load() > most {
			t.Errorf("index points lost before: %v: 7 entries took %d bytes, want at most %d", lost, read.Load(), most)
		}
	}
}

// TestDamagedIndexPointsMisleadNobody: whatever their files hold, entries are read as they are, and
// the files are right again after it.
func TestDamagedIndexPointsMisleadNobody(t *testing.T) {
	h, fsys := new(history).grow(300), vfs.NewMem()
	j := open(t, fsys, "/journal")
	catchUp(t, j, h)
	path := j.pointsPath(j.segments[2].first)
	want := bytes.Clone(fsys.Bytes(path))
	other := bytes.Clone(fsys.Bytes(j.pointsPath(j.segments[3].first)))
	if len(want) == 0 || len(other) == 0 {
		t.Fatal("there are no index points")
	}
	for i, b := range [][]byte{nil, make([]byte, len(want)), want[:len(want)-1], other} {
		writeFile(t, fsys, path, b)
		check(t, j, h)
		if !bytes.Equal(fsys.Bytes(path), want) {
			t.Errorf("case %d: the index points are not right after they were needed", i)
		}
	}
	for i := range want {
		want[i] ^= 0x10
		writeFile(t, fsys, path, want)
		want[i] ^= 0x10
		check(t, j, h)
	}
}

// TestIndexPointsOfAnotherHistory: those left by a segment that began alike are found out by
// Verify, and nothing is set aside.
func TestIndexPointsOfAnotherHistory(t *testing.T) {
	h, other := new(history).grow(300), new(history).grow(5)
	for i := range 295 {
		other.add(fmt.Appendf(nil, "another history %d", i))
	}
	fsys, elsewhere := vfs.NewMem(), vfs.NewMem()
	j, k := open(t, fsys, "/journal"), open(t, elsewhere, "/journal")
	catchUp(t, j, h)
	catchUp(t, k, other)
	writeFile(t, fsys, j.pointsPath(1), elsewhere.Bytes(k.pointsPath(1)))
	if _, err := j.Verify(t.Context(), 0, noPace); err != nil || len(j.Holes()) > 0 {
		t.Errorf("verified: %v, holes %+v", err, j.Holes())
	}
	check(t, j, h)
}

// TestDamageThatAReaderMeets is mended first, wherever the scrub is.
func TestDamageThatAReaderMeets(t *testing.T) {
	h, fsys := new(history).grow(300), vfs.NewMem()
	j := open(t, fsys, "/journal")
	catchUp(t, j, h)
	s := j.segments[1]
	fsys.Bytes(j.path(s.first))[headerLen+2] ^= 1
	if _, err := j.ReadEntries(s.first-1, 100); err == nil {
		t.Fatal("a damaged entry was served")
	}
	if at, err := j.Verify(t.Context(), 250, noPace); err == nil || at != 250 {
		t.Errorf("verified on from 250: %d, %v, want the damage", at, err)
	}
	if holes := j.Holes(); len(holes) != 1 || holes[0].After != s.from() {
		t.Errorf("the holes are %+v, want segment %d", holes, s.first)
	}
	fillAll(t, j, h)
	check(t, j, h)
}

// TestIndexPointsGolden holds the bytes of an index point. They may change with the program, which
// makes them anew: then the seed must, too.
func TestIndexPointsGolden(t *testing.T) {
	from := Position{0x0102030405060707, 0x1112131415161718, Hash{0x2122232425262728, 0x3132333435363738}}
	var b [indexPointLen]byte
	encodeIndexPoint(b[:], pointsSeed(from), indexPoint{0x4142434445464748, Hash{0x5152535455565758, 0x6162636465666768}})
	const want = "484746454443424158575655545352516867666564636261"
	if got := fmt.Sprintf("%x", b[:24]); got != want {
		t.Errorf("an index point is %s, want %s", got, want)
	}
	if got := fmt.Sprintf("%x", b[24:]); got != "ada1e114" {
		t.Errorf("its checksum is %s, want ada1e114", got)
	}
}

// FuzzIndexPoints has any bytes as the index points of a segment: every entry is read as it is.
func FuzzIndexPoints(f *testing.F) {
	h, fsys := new(history).grow(60), vfs.NewMem()
	j := open(f, fsys, "/journal")
	catchUp(f, j, h)
	path := j.pointsPath(1)
	f.Add(bytes.Clone(fsys.Bytes(path)))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, points []byte) {
		writeFile(t, fsys, path, points)
		check(t, j, h)
	})
}
