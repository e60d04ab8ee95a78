package journal

import (
	"errors"
	"syscall"
	"testing"

	"github.com/ballastdb/ballast/internal/vfs"
)

// TestFullDisk fills the disk at every place of an append. While there is no space the files hold
// whole entries and a start finds them; once there is some, the journal is the one that a large
// disk has.
func TestFullDisk(t *testing.T) {
	const before = 10
	h := new(history).grow(61)
	large := open(t, vfs.NewMem(), "/journal")
	must(t, h.append(large, 0, h.end().Sequence))
	want := files(t, large)
	waits := 0
	for _, room := range []int64{1, 10, 50, 200, testSegment} {
		disk, given := vfs.NewMem(), int64(0)
		c := Config{Dir: "/journal", FS: disk, Format: testFormat{}, SegmentBytes: testSegment}
		c.Room = func(err error) error {
			if !errors.Is(err, syscall.ENOSPC) {
				t.Errorf("asked for room after %v", err)
			}
			waits++
			given += given + room
			left := open(t, disk.Clone(), "/journal")
			if end := left.End(); end != h.at(end.Sequence) || end.Sequence < before {
				t.Errorf("a start on the full disk finds %+v", end)
			}
			for _, s := range left.segments {
				if s.fault != nil {
					t.Errorf("part of an entry is left: %v", s.fault)
				}
			}
			disk.Limit(disk.Used() + given)
			return nil
		}
		j, err := Open(c)
		must(t, err)
		t.Cleanup(func() { must(t, j.Close()) })
		must(t, h.append(j, 0, before))
		disk.Limit(disk.Used() + room)
		for at := uint64(before); at < h.end().Sequence; at += 3 {
			given = 0
			must(t, h.append(j, at, at+3))
			disk.Limit(disk.Used() + room)
		}
		must(t, j.Sync())
		check(t, j, h)
		for name, b := range files(t, j) {
			if want[name] != b {
				t.Fatalf("with %d bytes of room %s differs", room, name)
			}
		}
	}
	if waits == 0 {
		t.Error("the disk was never full")
	}
}

// TestNoRoom: where nobody gives room, or says that there will be none, a full disk ends the
// journal as any other failure does.
func TestNoRoom(t *testing.T) {
	h, gone := new(history).grow(20), errors.New("the member stops")
	for _, room := range []func(error) error{nil, func(error) error { return gone }} {
		disk := vfs.NewMem()
		j, err := Open(Config{Dir: "/journal", FS: disk, Format: testFormat{}, Room: room})
		must(t, err)
		must(t, h.append(j, 0, 10))
		disk.Limit(disk.Used())
		if err := h.append(j, 10, 20); !errors.Is(err, syscall.ENOSPC) || room != nil && !errors.Is(err, gone) {
			t.Errorf("it fails with %v", err)
		}
		disk.Limit(0)
		if h.append(j, 10, 20) == nil {
			t.Error("it goes on writing")
		}
		must(t, j.Close())
	}
}

func TestAWriteWaitsForItsQuota(t *testing.T) {
	var result error = syscall.EDQUOT
	j := &Journal{room: func(error) error {
		result = nil
		return nil
	}}
	must(t, j.withRoom(func() error { return result }))
}
