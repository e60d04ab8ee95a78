package logstore

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/testing/long"
)

func TestRewriteFirstChecksThatTheCopyFits(t *testing.T) {
	long.Test(t)
	eachKind(t, func(t *testing.T, kind Kind) {
		smallSegments(t)
		for _, size := range []int{30, 700, 3_000, 100_000} {
			dir := t.TempDir()
			s, logs := openTest(t, dir, kind), entries(1, uint64(1<<20/(size+entryOverhead)))
			for _, log := range logs {
				log.Data = fmt.Appendf(nil, "%*d", size, log.Index)
			}
			must(t, s.StoreLogs(logs))
			s = reopen(t, s, dir)
			asked, full := uint64(0), errors.New("the disk is full")
			s.fits = func(bytes uint64) error {
				if bytes == 0 { // the check while entries are copied
					return nil
				}
				if files, _ := os.ReadDir(dir); len(files) == 1 {
					asked = bytes
				}
				return full
			}
			if err := s.rewrite(t.Context(), 2); !errors.Is(err, full) {
				t.Errorf("expected %v, found %v", full, err)
			}
			requireBounds(t, s, 1, uint64(len(logs)))
			full = nil
			must(t, errors.Join(s.rewrite(t.Context(), 2), s.Close()))
			used := uint64(0)
			for _, data := range logFiles(t, dir) {
				used += uint64(len(bytes.TrimRight(data, "\x00")))
			}
			if asked < used*9/10 || asked > 2*used {
				t.Errorf("entries of %d bytes: room for %d bytes was checked beforehand, and the copy took %d", size, asked, used)
			}
		}
	})
}

func TestAppendsWaitForOneBatchOfARewriteAtMost(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		dir := t.TempDir()
		s := openTest(t, dir, kind)
		files, err := openBackend(kind, s.path+tempSuffix, hclog.NewNullLogger())
		must(t, err)
		c := &logCopy{store: s, files: files, from: 1, next: 1, hardState: map[string][]byte{}}
		must(t, s.StoreLogs(entries(1, batchEntries+1)))
		if err := c.finish(); !errors.Is(err, errCopyBehind) || c.next != 1 {
			t.Fatalf("%d entries were copied while appends waited: %v", c.next-1, err)
		}
		must(t, c.copyEntries(t.Context().Err))
		must(t, errors.Join(s.StoreLogs(entries(batchEntries+2, batchEntries+9)), s.SetUint64([]byte(TermKey), 7)))
		must(t, c.finish())
		must(t, c.files.Close())
		s = reopen(t, s, dir)
		defer s.Close()
		requireBounds(t, s, 1, batchEntries+9)
		if term, err := CurrentTerm(s); term != 7 {
			t.Errorf("the term is %d: %v", term, err)
		}
	})
}

func TestCopyNeverBringsBackEntriesThatALeaderHasReplaced(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		smallSegments(t)
		dir := t.TempDir()
		s := openTest(t, dir, kind)
		s.Attach(hooks(5, 5, 1))
		must(t, s.StoreLogs(entries(1, 10)))
		read := 0
		s.fits = func(bytes uint64) error {
			if bytes > 0 {
				return nil
			}
			read++
			if read == 10 { // the copy has read the last entry
				must(t, errors.Join(s.DeleteRange(8, 10), s.StoreLogs(entriesOf(2, 8, 10))))
			}
			return nil
		}
		err := s.rewrite(t.Context(), 1)
		s = reopen(t, s, dir)
		defer s.Close()
		var log raft.Log
		must(t, s.GetLog(10, &log))
		if log.Term != 2 {
			t.Errorf("entry 10 has the term %d after a rewrite that ended with %v", log.Term, err)
		}
	})
}
