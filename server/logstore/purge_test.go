package logstore

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/vfs"
)

func TestPurgeLeavesNoByteOfAnEntry(t *testing.T) {
	secret := []byte("ann@example.com")
	eachKind(t, func(t *testing.T, kind Kind) {
		dir := t.TempDir()
		hasSecret := func() (found bool) {
			must(t, filepath.WalkDir(dir, func(path string, file fs.DirEntry, err error) error {
				if err == nil && !file.IsDir() {
					var data []byte
					data, err = os.ReadFile(path)
					found = found || bytes.Contains(data, secret)
				}
				return err
			}))
			return found
		}
		s, logs := openTest(t, dir, kind), entries(1, 15)
		logs[9].Data = secret
		s.Attach(hooks(15, 12, 1))
		must(t, s.SetUint64([]byte(TermKey), 7))
		must(t, s.StoreLogs(logs))
		must(t, s.DeleteRange(1, 10))
		if !hasSecret() {
			t.Fatal("deleting is enough, so this test shows nothing")
		}
		if s.CanPurge(16) || s.CanPurge(15) == (kind == WAL) {
			t.Error("the log could be purged beyond its end, or within a segment")
		}
		for range 2 {
			if through, err := s.Rotate(); through != 15 || err != nil || !s.CanPurge(15) {
				t.Fatalf("the log was rotated after entry %d: %v", through, err)
			}
		}
		must(t, s.StoreLogs(entries(16, 30)))
		if s.Purge(t.Context(), 15) == nil {
			t.Error("entries were purged that no snapshot covers")
		}
		s.Attach(hooks(30, 20, 1))
		if kind == WAL {
			s.fits = func(uint64) error { return errors.New("a wal needs no copy") }
			if sealed, err := os.Stat(filepath.Join(s.path, "00000000000000000001-0000000000000000.wal")); err != nil || sealed.Size() > 4<<10 {
				t.Errorf("the sealed segment keeps its reserved space: %v", err)
			}
		}
		pin := s.Pin(12, time.Now().Add(time.Hour))
		if s.Purge(t.Context(), 15) == nil {
			t.Error("entries were purged that a pin keeps")
		}
		pin.Release()
		must(t, s.Purge(t.Context(), 15))
		if hasSecret() {
			t.Error("the files still have the entry")
		}
		must(t, s.StoreLogs(entries(31, 32)))
		s = reopen(t, s, dir)
		requireBounds(t, s, 16, 32)
		var log raft.Log
		must(t, s.GetLog(16, &log))
		if term, err := s.GetUint64([]byte(TermKey)); term != 7 || err != nil || log.Data[0] != 16 {
			t.Errorf("the term is %d (%v), and entry 16 is %+v", term, err, log)
		}
		must(t, s.Close())
	})
}

func TestRotationIsVoidOnceItsSegmentsAreJoinedOrCut(t *testing.T) {
	for name, change := range map[string]func(*Store) error{
		"a repair":     func(s *Store) error { return s.rewrite(t.Context(), 3) },
		"a new leader": func(s *Store) error { return errors.Join(s.DeleteRange(8, 12), s.StoreLogs(entriesOf(2, 8, 12))) },
	} {
		s := openTest(t, t.TempDir(), WAL)
		s.Attach(hooks(5, 5, 1))
		must(t, s.StoreLogs(entries(1, 10)))
		through, err := s.Rotate()
		must(t, errors.Join(err, s.StoreLogs(entries(11, 12)), change(s)))
		s.Attach(hooks(12, 12, 1))
		if s.CanPurge(through) || s.Purge(t.Context(), through) == nil {
			t.Errorf("after %s, entries count as purged that a segment still has", name)
		}
		must(t, s.Close())
	}
}

func TestRotationOnAFullDiskLosesNothing(t *testing.T) {
	disk, waited := vfs.NewMem(), false
	open := func() *Store {
		s, err := OpenInMemory(disk, "/", 1<<20, Options{
			Kind: WAL, Logger: hclog.NewNullLogger(), Fatal: func(err error) { t.Error(err) },
			Room: func(error) error {
				waited = true
				disk.Limit(0)
				return nil
			},
		})
		must(t, err)
		return s
	}
	s := open()
	must(t, s.StoreLogs(entries(1, 30)))
	disk.Limit(disk.Used() + 40)
	must(t, errors.Join(s.write("begin a segment", s.backend.(walLog).rotate), s.StoreLogs(entries(31, 32)), s.Verify(1), s.Close()))
	s = open()
	defer s.Close()
	requireBounds(t, s, 1, 32)
	if err := s.Verify(1); err != nil || !waited {
		t.Errorf("the rotation waited for room: %v; %v", waited, err)
	}
}
