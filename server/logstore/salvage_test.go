package logstore

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

// smallSegments makes a wal change its segment every hundred entries or so, and keeps bbolt's file
// small.
func smallSegments(t testing.TB) {
	segment, mapped := SegmentBytes, initialMapBytes
	SegmentBytes, initialMapBytes = 16<<10, 0
	t.Cleanup(func() { SegmentBytes, initialMapBytes = segment, mapped })
}

// wide returns marked entries of a term, of which about thirty fill a page.
func wide(term, low, high uint64) []*raft.Log {
	logs := marked(low, high)
	for _, log := range logs {
		log.Term, log.Data = term, fmt.Appendf(log.Data, " of term %d %064d", term, 1)
	}
	return logs
}

// usedLog writes the log of a stopped member that has voted in term 3, and whose entries from 151
// on were replaced once. It returns the entries.
func usedLog(t *testing.T, dir string, kind Kind) []*raft.Log {
	t.Helper()
	smallSegments(t)
	s := openTest(t, dir, kind)
	s.Attach(hooks(0, 0, 0))
	must(t, errors.Join(s.SetUint64([]byte(TermKey), 3), s.SetUint64([]byte(raftVoteTerm), 3), s.Set([]byte(raftVoteCandidate), []byte("n2"))))
	logs := slices.Concat(wide(1, 1, 150), wide(3, 151, 300))
	must(t, errors.Join(s.StoreLogs(logs[:150]), s.StoreLogs(wide(2, 151, 320)), s.DeleteRange(151, 320)))
	for batch := range slices.Chunk(logs[150:], 25) {
		must(t, s.StoreLogs(batch))
	}
	must(t, s.Close())
	return logs
}

// logFiles returns the contents of a log's files by their paths.
func logFiles(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	must(t, filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[path], err = os.ReadFile(path)
		}
		return err
	}))
	return files
}

// requireSalvage reads a log, and fails if an entry is wrong, or is missing without being named.
func requireSalvage(t *testing.T, dir string, want []*raft.Log, what string) (r *SalvagedLog, intact int) {
	t.Helper()
	r, err := Salvage(dir)
	must(t, err)
	defer r.Close()
	found := map[uint64]bool{}
	for log, err := range r.Entries(0) {
		must(t, err)
		if log.Index > uint64(len(want)) || log.Term != want[log.Index-1].Term || !bytes.Equal(log.Data, want[log.Index-1].Data) {
			t.Fatalf("%s: found the wrong entry %+v", what, log)
		}
		found[log.Index] = true
	}
	for _, log := range want {
		named := slices.ContainsFunc(r.Gaps, func(g Gap) bool { return g.First <= log.Index && log.Index <= g.Last })
		if found[log.Index] == (named || log.Index > r.Last && r.EndLost) && log.Index >= r.First {
			t.Fatalf("%s: entry %d: found %v, in %d to %d with the gaps %v", what, log.Index, found[log.Index], r.First, r.Last, r.Gaps)
		}
	}
	return r, len(found)
}

func TestSalvageReadsAllOfAnIntactLog(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		dir := t.TempDir()
		want := usedLog(t, dir, kind)
		before := logFiles(t, dir)
		r, intact := requireSalvage(t, dir, want, "intact")
		if intact != 300 || r.First != 1 || r.Last != 300 || r.EndLost || r.Term != 3 || r.TermLost != nil || r.VoteLost != nil {
			t.Errorf("%d entries, %d to %d, end lost %v, term %d, %v, %v", intact, r.First, r.Last, r.EndLost, r.Term, r.TermLost, r.VoteLost)
		}
		for path, data := range logFiles(t, dir) {
			if !bytes.Equal(data, before[path]) {
				t.Errorf("%s was changed", path)
			}
		}
	})
}

func TestSalvageNamesTheDamagedEntry(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		dir := t.TempDir()
		want := usedLog(t, dir, kind)
		flipInFiles(t, dir, "<entry 40>", 2)
		if r, _ := requireSalvage(t, dir, want, "one bit"); fmt.Sprint(r.Gaps) != "[entry 40]" || r.EndLost {
			t.Errorf("gaps %v, end lost %v", r.Gaps, r.EndLost)
		}
	})
}

// Every page is zeroed and overwritten in turn, and seeded bits are flipped.
func TestSalvageSurvivesDamageAnywhere(t *testing.T) {
	long.Test(t)
	eachKind(t, func(t *testing.T, kind Kind) {
		dir, rng := t.TempDir(), rand.New(rand.NewPCG(1, 2))
		want := usedLog(t, dir, kind)
		for path, whole := range logFiles(t, dir) {
			whole = whole[:min(len(whole), len(bytes.TrimRight(whole, "\x00"))+4096)]
			for page := 0; page < len(whole); page += 4096 {
				for round := range 2 + vfs.Seeds(4) {
					data := bytes.Clone(whole)
					switch part := data[page:min(page+4096, len(data))]; round {
					case 0:
						clear(part)
					case 1:
						_, _ = rand.NewChaCha8([32]byte{byte(page >> 12)}).Read(part)
					default:
						part[rng.IntN(min(len(part), 64<<(round%2*6)))] ^= 1 << rng.IntN(8)
					}
					must(t, os.WriteFile(path, data, 0o600))
					what := fmt.Sprintf("%s, byte %d, round %d", filepath.Base(path), page, round)
					if r, intact := requireSalvage(t, dir, want, what); intact < 100 || r.TermLost == nil && r.Term < 3 {
						t.Errorf("%s: %d entries are left, and term %d", what, intact, r.Term)
					}
				}
			}
			must(t, os.WriteFile(path, whole, 0o600))
		}
	})
}

func FuzzScanSegment(f *testing.F) {
	disk, name, used := smallLog(f, false)
	f.Add(disk.Bytes(name)[:used])
	f.Fuzz(func(t *testing.T, data []byte) {
		scan := scanSegment(data, 0, 0)
		scan.findEnd(data, metadata{})
		if !slices.IsSortedFunc(scan.locations, byIndex) {
			t.Errorf("out of order: %v", scan.locations)
		}
	})
}

func FuzzParsePage(f *testing.F) {
	f.Add(append([]byte{8: leafPage, 10: 1, 20: pageElement, 24: 1, 28: 1, 31: 0}, "kv"...))
	f.Fuzz(func(t *testing.T, data []byte) {
		if len(data) < pageHeader {
			return
		}
		items, _, _ := parsePage(data, 0)
		for _, p := range intactEntries(items) {
			if p.offset+int64(p.size) > int64(len(data)) {
				t.Errorf("an entry lies outside the page: %+v", p)
			}
		}
	})
}
