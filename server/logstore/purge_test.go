package logstore

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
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
		s, logs := openTest(t, dir, kind), entries(1, 30)
		logs[9].Data = secret
		s.Attach(hooks(30, 20, 1))
		must(t, s.SetUint64([]byte(TermKey), 7))
		must(t, s.StoreLogs(logs))
		must(t, s.DeleteRange(1, 10))
		if !hasSecret() {
			t.Fatal("deleting is enough, so this test shows nothing")
		}
		if s.Purge(t.Context(), 21) == nil {
			t.Error("entries were purged that no snapshot covers")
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
