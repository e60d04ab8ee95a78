package logstore

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/vfs"
)

// marked returns entries whose data can be found in a file.
func marked(low, high uint64) []*raft.Log {
	logs := entries(low, high)
	for _, log := range logs {
		log.Data = fmt.Appendf(nil, "<entry %d>", log.Index)
	}
	return logs
}

// smallLog returns a disk with a wal of entries 1 to 8, and its only segment's used bytes.
func smallLog(t testing.TB, stopped bool) (disk *vfs.Mem, name string, used int) {
	disk = vfs.NewMem()
	err := disk.Mkdir("/log", 0o700)
	s, opened := openSmall(disk)
	if err = errors.Join(err, opened); err != nil {
		t.Fatal(err)
	}
	if stopped {
		s.Attach(hooks(0, 0, 0))
	}
	for low := uint64(1); low < 8; low += 2 {
		err = errors.Join(err, s.StoreLogs(marked(low, low+1)))
	}
	names, listed := disk.ReadDir("/log")
	if err := errors.Join(err, listed, s.Close()); err != nil {
		t.Fatal(err)
	}
	name = "/log/" + names[0]
	return disk, name, (len(bytes.TrimRight(disk.Bytes(name), "\x00")) + 7) &^ 7
}

func openSmall(disk *vfs.Mem) (*Store, error) {
	return OpenInMemory(disk, "/log", 16<<10, Options{Kind: WAL, Logger: hclog.NewNullLogger(), Fatal: func(error) {}})
}

// wholeOrRefused fails if the log opens, and then has other entries than smallLog wrote.
func wholeOrRefused(t *testing.T, disk *vfs.Mem, what string) {
	t.Helper()
	s, err := openSmall(disk)
	if err != nil {
		return
	}
	defer s.Close()
	if s.Verify(1) != nil {
		return
	}
	for _, want := range marked(1, 8) {
		var got raft.Log
		if err := s.GetLog(want.Index, &got); err != nil || got.Term != want.Term || got.Type != want.Type || !bytes.Equal(got.Data, want.Data) {
			t.Fatalf("%s: entry %d is silently %+v, %v", what, want.Index, got, err)
		}
	}
}

// raft-wal alone would take most of these for a torn write, or not notice them.
func TestNoFlippedBitLosesAnEntrySilently(t *testing.T) {
	long.Test(t)
	for _, stopped := range []bool{true, false} {
		whole, name, used := smallLog(t, stopped)
		for bit := range 8 * used {
			if bit%8 > 0 && bit%64 != 1 && !slow.Enabled() { // the lowest of each byte, and one more of a frame's kind
				continue
			}
			disk := whole.Clone()
			disk.Bytes(name)[bit/8] ^= 1 << (bit % 8)
			wholeOrRefused(t, disk, fmt.Sprintf("stopped %v, byte %d, bit %d", stopped, bit/8, bit%8))
		}
	}
}

func TestZerosAreATornWriteOnlyAtTheEndAfterACrash(t *testing.T) {
	for _, stopped := range []bool{true, false} {
		whole, name, used := smallLog(t, stopped)
		middle := whole.Clone()
		end := whole.Clone()
		gone := whole.Clone()
		clear(middle.Bytes(name)[40:150])
		clear(end.Bytes(name)[used-40:])
		must(t, gone.Remove(name))
		for what, disk := range map[string]*vfs.Mem{"middle": middle, "end": end, "gone": gone} {
			s, err := openSmall(disk)
			if _, damaged := errors.AsType[*DamagedError](err); damaged != (stopped || what == "middle") {
				t.Errorf("stopped %v, %s: %v", stopped, what, err)
			}
			if err == nil {
				must(t, s.Close())
			}
		}
	}
}

func TestDeletedEndIsNoDamage(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		dir := t.TempDir()
		s := openTest(t, dir, kind)
		s.Attach(hooks(0, 0, 0))
		must(t, s.StoreLogs(marked(1, 8)))
		s = reopen(t, s, dir)
		must(t, s.DeleteRange(6, 8))
		s = reopen(t, s, dir)
		requireBounds(t, s, 1, 5)
		must(t, s.Close())
	})
}

// flipInFiles changes one bit near every copy of a text in the files of a log.
func flipInFiles(t *testing.T, dir, text string, offset int) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, walName, "*.wal"))
	must(t, err)
	if len(paths) == 0 {
		paths = []string{Bolt.path(dir)}
	}
	file, err := os.OpenFile(paths[0], os.O_RDWR, 0)
	must(t, err)
	data := make([]byte, 1<<20)
	n, _ := file.ReadAt(data, 0)
	for at := range n {
		if bytes.HasPrefix(data[at:], []byte(text)) {
			_, err = file.WriteAt([]byte{data[at+offset] ^ 1}, int64(at+offset))
			must(t, err)
		}
	}
	must(t, file.Close())
}

func TestDamagedEntryIsNeverReturned(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		dir := t.TempDir()
		s := openTest(t, dir, kind)
		must(t, errors.Join(s.StoreLogs(marked(1, 6)), s.StoreLogs(marked(7, 8)), s.Close()))
		flipInFiles(t, dir, "<entry 4>", 2)
		s = openTest(t, dir, kind)
		defer s.Close()
		asked, h := 0, hooks(8, 3, 1)
		h.Damaged = func() { asked++ }
		s.Attach(h)
		for _, err := range []error{s.GetLog(4, new(raft.Log)), s.Verify(3)} {
			if damaged, ok := errors.AsType[*DamagedError](err); !ok || damaged.Index != 4 || asked != 1 {
				t.Errorf("after the snapshot: %v, asked %d times for a newer one", err, asked)
			}
		}
		s.Attach(hooks(8, 5, 1))
		if err := s.GetLog(4, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
			t.Errorf("before the snapshot: %v", err)
		}
		must(t, errors.Join(s.Verify(5), s.VerifyEnd()))
	})
}

func TestRunningLogKnowsThatItWouldNotOpen(t *testing.T) {
	dir := t.TempDir()
	s := openTest(t, dir, WAL)
	defer s.Close()
	must(t, errors.Join(s.StoreLogs(marked(1, 6)), s.StoreLogs(marked(7, 8)), s.VerifyEnd()))
	flipInFiles(t, dir, "<entry 2>", -12) // the kind of its frame
	if _, damaged := errors.AsType[*DamagedError](s.VerifyEnd()); !damaged {
		t.Error("nothing was found")
	}
}

func FuzzScanTail(f *testing.F) {
	disk, name, used := smallLog(f, false)
	f.Add(disk.Bytes(name)[:used])
	f.Fuzz(func(t *testing.T, data []byte) {
		if end, _ := scanTail(data, 1); end > uint64(len(data)/frameHeader) {
			t.Errorf("%d entries in %d bytes", end, len(data))
		}
	})
}
