package logstore

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

// scrubOnce makes one pass, and returns the damage that it reports.
func scrubOnce(t *testing.T, sc *Scrub) (found error) {
	t.Helper()
	for more := true; more; {
		var err error
		_, more, err = sc.Next(t.Context())
		found = errors.Join(found, err)
	}
	return found
}

// requireStart fails unless a start with a snapshot at 200 finds the rest of usedLog.
func requireStart(t *testing.T, s *Store, want []*raft.Log, what string) {
	t.Helper()
	term, err := CurrentTerm(s)
	candidate, unread := s.Get([]byte(raftVoteCandidate))
	if err := errors.Join(err, unread); err != nil || term < 3 || string(candidate) != "n2" && string(candidate) != placeholderCandidate {
		t.Fatalf("%s: term %d, vote for %q, %v", what, term, candidate, err)
	}
	for _, log := range want[200:] {
		var got raft.Log
		if err := s.GetLog(log.Index, &got); err != nil || got.Term != log.Term || !bytes.Equal(got.Data, log.Data) {
			t.Fatalf("%s: entry %d is %+v, %v", what, log.Index, got, err)
		}
	}
}

// Whatever is damaged, a start has everything after its snapshot, or knows what it has lost.
func TestStartRepairsTheLogOrKnowsItsLoss(t *testing.T) {
	long.Test(t)
	eachKind(t, func(t *testing.T, kind Kind) {
		source := t.TempDir()
		rng := rand.New(rand.NewPCG(3, 4))
		rebuilt := 0
		want := usedLog(t, source, kind)
		for path, whole := range logFiles(t, source) {
			used := len(bytes.TrimRight(whole, "\x00"))
			for round := range int(vfs.Seeds(2)) * (used/4096 + 1) {
				dir := t.TempDir()
				data := bytes.Clone(whole)
				page := round / 2 % (used/4096 + 1) * 4096
				if part := data[page:min(page+4096, len(data))]; round%2 == 0 {
					clear(part)
				} else {
					part[rng.IntN(max(len(bytes.TrimRight(part, "\x00")), 1))] ^= 1 << rng.IntN(8)
				}
				name, _ := filepath.Rel(source, path)
				must(t, errors.Join(os.CopyFS(dir, os.DirFS(source)), os.WriteFile(filepath.Join(dir, name), data, 0o600)))
				if startsAfterRepair(t, dir, kind, want, fmt.Sprintf("%s, round %d", name, round)) {
					rebuilt++
				}
			}
		}
		if rebuilt == 0 {
			t.Error("no log was rebuilt")
		}
	})
}

func startsAfterRepair(t *testing.T, dir string, kind Kind, want []*raft.Log, what string) (rebuilt bool) {
	t.Helper()
	s, err := Open(Options{Dir: dir, Kind: kind, Logger: hclog.NewNullLogger(), Fatal: func(error) {}})
	if err == nil {
		if err = s.VerifyStart(200, 0); err == nil {
			requireStart(t, s, want, what)
		}
		must(t, s.Close())
	}
	if _, damaged := errors.AsType[*DamagedError](err); !damaged {
		must(t, err)
		return false
	}
	r, _ := requireSalvage(t, dir, want, what)
	if r.EndLost || r.IntactFrom() > 201 {
		return false
	}
	r, err = Salvage(dir)
	must(t, err)
	must(t, errors.Join(r.Rebuild(dir, r.IntactFrom(), 3, hclog.NewNullLogger()), r.Close()))
	s = openTest(t, dir, kind)
	defer s.Close()
	must(t, s.VerifyStart(200, 0))
	requireStart(t, s, want, what)
	return true
}

func TestInterruptedReplacementLeavesOneWholeLog(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		for _, left := range [][]string{{"", tempSuffix}, {newSuffix, ""}, {newSuffix}} { // the first one is whole
			dir := t.TempDir()
			want, path := usedLog(t, dir, kind), kind.path(dir)
			if left[0] != "" {
				must(t, os.Rename(path, path+left[0]))
			}
			for _, rest := range left[1:] {
				if kind == WAL {
					must(t, os.MkdirAll(filepath.Join(path+rest, "half"), 0o700))
				} else {
					must(t, os.WriteFile(path+rest, []byte("half"), 0o600))
				}
			}
			if _, intact := requireSalvage(t, dir, want, fmt.Sprint(left)); intact != len(want) {
				t.Errorf("%q: %d entries can be read", left, intact)
			}
			s := openTest(t, dir, kind)
			requireStart(t, s, want, fmt.Sprint(left))
			must(t, s.Close())
			if names, err := os.ReadDir(dir); err != nil || len(names) != 1 {
				t.Errorf("%q: %v is left, %v", left, names, err)
			}
		}
	})
}

func TestScrubWritesADamagedLogAnew(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		dir := t.TempDir()
		want := usedLog(t, dir, kind)
		s := openTest(t, dir, kind)
		asked, h := 0, hooks(300, 20, 1)
		h.Damaged = func() { asked++ }
		s.Attach(h)
		sc := s.Scrub()
		must(t, scrubOnce(t, sc))

		flipInFiles(t, dir, "<entry 40>", 2)
		if first, second := scrubOnce(t, sc), scrubOnce(t, sc); first == nil || second == nil || asked != 2 {
			t.Fatalf("without a newer snapshot: %v, then %v, asked %d times for one", first, second, asked)
		}
		s.Attach(hooks(300, 200, 3))
		must(t, errors.Join(scrubOnce(t, sc), scrubOnce(t, sc)))
		requireBounds(t, s, 41, 300)

		for path, data := range logFiles(t, dir) { // a lower term, which no checksum shows
			file, err := os.OpenFile(path, os.O_WRONLY, 0)
			must(t, err)
			for at := range data {
				if bytes.HasPrefix(data[at:], append([]byte(TermKey), encodeTerm(3)...)) {
					_, err = file.WriteAt([]byte{2}, int64(at+len(TermKey)+7))
				}
			}
			must(t, errors.Join(err, file.Close()))
		}
		if scrubOnce(t, sc) == nil {
			t.Error("the wrong term was not found")
		}
		must(t, errors.Join(scrubOnce(t, sc), s.StoreLogs(wide(3, 301, 302))))
		s = reopen(t, s, dir)
		defer s.Close()
		must(t, s.VerifyStart(200, 0))
		requireBounds(t, s, 41, 302)
		requireStart(t, s, want, "after the scrub")
	})
}

// A log is empty after a repair, and after a snapshot was installed.
func TestScrubFindsNothingInAnEmptyLog(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		s := openTest(t, t.TempDir(), kind)
		defer s.Close()
		s.Attach(hooks(80, 80, 3))
		sc := s.Scrub()
		must(t, scrubOnce(t, sc))
		must(t, s.StoreLogs(wide(3, 81, 82)))
		must(t, scrubOnce(t, sc))
	})
}

// The scrub finds nothing in a log that changes, and rewriting one loses nothing.
func TestScrubBesideWrites(t *testing.T) {
	eachKind(t, func(t *testing.T, kind Kind) {
		smallSegments(t)
		dir := t.TempDir()
		s := openTest(t, dir, kind)
		s.Attach(hooks(1, 1, 1))
		must(t, s.StoreLogs(wide(1, 1, 20)))
		var writing sync.WaitGroup
		done, want := make(chan struct{}), wide(1, 1, 20)
		writing.Go(func() {
			defer close(done)
			for term := uint64(2); term < 40; term++ {
				last := uint64(len(want))
				want = append(want[:last-5], wide(term, last-4, last+25)...)
				if err := errors.Join(s.SetUint64([]byte(TermKey), term), s.DeleteRange(last-4, last), s.StoreLogs(want[last-5:])); err != nil {
					t.Error(err)
				}
			}
		})
		sc, planted := s.Scrub(), &DamagedError{Reason: errors.New("planted")}
		for round, running := 0, true; running || s.damage.Load() != nil; round++ {
			if round%8 == 0 && running {
				s.NoteDamage(planted)
			}
			if err := scrubOnce(t, sc); err != nil && !errors.Is(err, planted) {
				t.Errorf("round %d: %v", round, err)
			}
			select {
			case <-done:
				running = false
			default:
			}
		}
		writing.Wait()
		must(t, s.Close())
		if _, intact := requireSalvage(t, dir, want, "rewritten"); intact != len(want) {
			t.Errorf("%d of %d entries are left", intact, len(want))
		}
	})
}
