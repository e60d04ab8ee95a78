package node

import (
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/offline"
)

// contents returns the hashes of all files in a directory.
func contents(t *testing.T, dir string) map[string][32]byte {
	t.Helper()
	found := map[string][32]byte{}
	must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		sum := sha256.New()
		_, err = io.Copy(sum, file)
		found[path] = [32]byte(sum.Sum(nil))
		return err
	}))
	return found
}

// newest returns the matching file with the highest number. Among packs, that one has only pages in
// use. There may have been a mark before the requested one.
func newest(t *testing.T, pattern ...string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(pattern...))
	must(t, err)
	if len(found) == 0 {
		t.Fatalf("%v: found none", pattern)
	}
	return found[len(found)-1] // Glob sorts, and the names are of fixed width
}

// flip changes one bit, fromEnd bytes from the end of a file.
func flip(t *testing.T, path string, fromEnd int) {
	t.Helper()
	b, err := os.ReadFile(path)
	must(t, err)
	b[len(b)-fromEnd] ^= 1
	must(t, os.WriteFile(path, b, 0o600))
}

func size(t *testing.T, path string) int {
	t.Helper()
	info, err := os.Stat(path)
	must(t, err)
	return int(info.Size())
}

// A stopped member's data is examined without leaving a trace. Each kind of damage is reported with
// its file and what to do. The directory of a running member is refused.
func TestLookAtAStoppedMember(t *testing.T) {
	c := initialised(t, loopback(10))
	r := start(t, c)
	r.status(t)
	if _, err := offline.LookAt(c.DataDir, false); !isRefused(err, datadir.Locked) {
		t.Errorf("a running member's directory: %v", err)
	}
	operator := ballastv1.NewOperatorServiceClient(r.conn)
	_, err := operator.Bootstrap(t.Context(), &ballastv1.BootstrapRequest{})
	must(t, err)
	r.do(t, &ballastv1.Operation{
		Kind: &ballastv1.Operation_CreateLedger{CreateLedger: &ballastv1.CreateLedger{Name: "usd", Asset: "USD", Scale: 6}},
	})
	r.do(t, &ballastv1.Operation{
		Kind: &ballastv1.Operation_CreateAccount{CreateAccount: &ballastv1.CreateAccount{Account: "alice", Ledger: "usd"}},
	})
	for range 5 {
		r.do(t, &ballastv1.Operation{Kind: &ballastv1.Operation_Credit{Credit: &ballastv1.Credit{Account: "alice", Amount: 7}}})
	}
	taken, err := operator.TakeSnapshot(t.Context(), &ballastv1.TakeSnapshotRequest{})
	must(t, err)
	s := r.status(t).GetSnapshot()
	r.end(t)

	before := contents(t, c.DataDir)
	look, err := offline.LookAt(c.DataDir, true)
	must(t, err)
	if !look.Sound() || look.Snapshots.Index != taken.GetIndex() || look.Snapshots.Checked != look.Snapshots.Pages ||
		look.Journal.End.Sequence == 0 || look.At.IsZero() {
		t.Errorf("a sound member: %+v, findings %v", look, look.Findings())
	}
	if s.GetIndex() != taken.GetIndex() || s.GetPages() != uint64(look.Snapshots.Pages) || s.GetBytes() != look.Snapshots.Bytes ||
		s.GetAge() == nil {
		t.Errorf("its status said %v, its disk %+v", s, look.Snapshots.Description)
	}
	after := contents(t, c.DataDir)
	for path, sum := range before {
		if after[path] != sum {
			t.Errorf("looking changed %s", path)
		}
	}
	if len(after) != len(before) {
		t.Errorf("looking made or removed files: %d, then %d", len(before), len(after))
	}

	pack, manifest, segment := newest(t, c.DataDir, "snapshots", "*.pack"), newest(t, c.DataDir, "snapshots", "*.manifest"), newest(t,
		c.DataDir, "journal", "*.journal")
	for _, test := range []struct {
		name, file string
		damage     func()
		says, do   string
	}{
		{"a page", pack, func() { flip(t, pack, size(t, pack)-40) }, "of table", "fetches an undamaged snapshot"},
		{"a pack is gone", pack, func() { must(t, os.Remove(pack)) }, "it is not there", "fetches an undamaged snapshot"},
		{"the manifest", manifest, func() { flip(t, manifest, 40) }, "checksum", "writes the file again"},
		{"the journal", segment, func() { flip(t, segment, 40) }, "entry", "fetches these entries"},
	} {
		kept, err := os.ReadFile(test.file)
		must(t, err)
		test.damage()
		look, err := offline.LookAt(c.DataDir, true)
		must(t, err)
		alone, command := look.Findings(), "ballastd restore --data-dir "+c.DataDir
		if test.file == segment {
			command = "systemctl start ballastd: no other member is known"
		}
		if test.file == manifest { // it has a spare copy
			command = test.do
		}
		if len(alone) == 0 || !strings.Contains(alone[0].Do, command) {
			t.Errorf("%s, of the only member: %+v", test.name, alone)
		}
		note(t, c)
		look, err = offline.LookAt(c.DataDir, true)
		must(t, err)
		must(t, os.Remove(filepath.Join(c.DataDir, "peers")))
		found := look.Findings()
		if len(found) == 0 || look.Sound() || found[0].File != test.file || !strings.Contains(found[0].What, test.says) ||
			!strings.Contains(found[0].Do, test.do) {
			t.Errorf("%s: %+v", test.name, found)
		}
		for _, f := range found {
			if strings.Contains(f.What, "ends at entry") || strings.Contains(f.What, "are missing") {
				t.Errorf("%s: one flipped bit is reported as %q", test.name, f.What)
			}
		}
		must(t, os.WriteFile(test.file, kept, 0o600))
	}
	look, err = offline.LookAt(c.DataDir, true)
	must(t, err)
	if !look.Sound() {
		t.Errorf("mended: %v", look.Findings())
	}
}

func isRefused(err error, problem datadir.Problem) bool {
	var refused *datadir.RefusedError
	return errors.As(err, &refused) && refused.Problem == problem
}
