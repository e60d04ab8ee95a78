package archive_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// corrupt changes one bit of a text wherever a file below dir has it. The files can be large and
// sparse, so it looks only at their beginnings.
func corrupt(t *testing.T, dir, text string) {
	t.Helper()
	found := false
	must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		file, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		data := make([]byte, 4<<20)
		n, _ := file.Read(data) // an empty file has no text
		for at := bytes.Index(data[:n], []byte(text)); at >= 0 && err == nil; at = bytes.Index(data[:n], []byte(text)) {
			data[at] ^= 1
			_, err = file.WriteAt(data[at:at+1], int64(at))
			found = true
		}
		return errors.Join(err, file.Close())
	}))
	if !found {
		t.Fatalf("no file in %s has %q", dir, text)
	}
}

// withOldDirectory writes a backup, then runs write, and restores the backup. It returns a function
// that makes a copy of the old data directory, and the books as they were.
func withOldDirectory(t *testing.T, store string, write func(*bank)) (b *bank, oldCopy func() string, books string) {
	t.Helper()
	t.Parallel()
	b = openBank(t, testcluster.Options{Members: 1, Config: map[string]string{"log_store": store}, Peers: true})
	m, backup := b.cluster.Member(1), filepath.Join(t.TempDir(), "backup")
	b.credit(accounts)
	b.run(0, []string{"ballast", "--timeout", "2m", "backup", backup})
	write(b)
	books = b.books()
	must(t, m.Stop(b.ctx))
	old := m.DataDir() + ".old"
	must(t, os.Rename(m.DataDir(), old))
	if _, err := os.Stat(filepath.Join(old, "raft", "wal")); (err == nil) != (store == "wal") {
		t.Fatalf("the log is not of the kind %s: %v", store, err)
	}
	b.restoreAgain(backup)
	return b, func() string {
		dir := filepath.Join(t.TempDir(), "old")
		must(t, exec.CommandContext(b.ctx, "cp", "-a", old, dir).Run())
		return dir
	}, books
}

func wantSaid(t *testing.T, said string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(said, text) {
			t.Errorf("it does not say %q: %s", text, said)
		}
	}
}

// The journal has the entries after a gap in the log, and names the accounts that the state lacks.
func TestDroppedEntriesComeBackFromADamagedLog(t *testing.T) {
	for _, store := range []string{"wal", "boltdb"} {
		t.Run(store, func(t *testing.T) {
			b, oldCopy, want := withOldDirectory(t, store, func(b *bank) {
				b.submit(client.NewCredit(account(0), 3, client.ID("first-damaged")))
				b.everyKind()
				b.submit(client.NewCredit("new", 3, client.ID("second-damaged")))
				b.submit(client.NewCredit("buyer", 3))
			})
			dir := oldCopy()
			corrupt(t, dir+"/raft", "first-damaged")
			corrupt(t, dir+"/raft", "second-damaged")
			before := listing(t, dir)
			rows, said := b.dropped(1, "apply", dir, "--all")
			wantRows(t, rows, map[string]string{}, true)
			wantSaid(t, said, "tokens were not compared")
			const gap = "of the raft log cannot be read"
			if strings.Count(said, gap) != 2 || strings.Contains(said, "GAP") {
				t.Errorf("it must name two gaps of the log, and none of the history: %s", said)
			}
			if got := b.books(); got != want {
				t.Errorf("the books are\n%swant\n%s", got, want)
			}
			if after := listing(t, dir); after != before {
				t.Errorf("the directory was\n%sand is\n%s", before, after)
			}
			if said := b.run(1, []string{"ballastd", "snapshot", "verify", "--data-dir", dir, "-o", "json"}); strings.Count(said, gap) != 2 {
				t.Errorf("snapshot verify must name both gaps: %s", said)
			}
			wantSaid(t, b.run(1, []string{"ballastd", "old-history", dir, "--entries"}), gap)

			must(t, b.cluster.Member(1).Stop(b.ctx))
			b.run(1, []string{"ballastd", "recover", "--config", configOf(b.cluster.Member(1)), "--compare", dir},
				gap, "ballast cluster finish-restore "+dir)
		})
	}
}

// listing describes the files below dir.
func listing(t *testing.T, dir string) string {
	t.Helper()
	var text strings.Builder
	must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			fmt.Fprintln(&text, path, info.Size(), info.ModTime())
		}
		return err
	}))
	return text.String()
}

// Whatever else of a data directory is damaged, the rest is read, and nothing is applied in part.
func TestDroppedTakesWhatCanBeRead(t *testing.T) {
	const payments = 100
	id := client.ID
	b, oldCopy, want := withOldDirectory(t, "wal", func(b *bank) {
		// The journal can be read again at every 32nd entry, so a gap ends within this group.
		var group []*ballastv1.Operation
		for i := range 40 {
			group = append(group, client.NewCredit(account(1), 1, id(fmt.Sprint("grouped-", i, "."))))
		}
		b.submit(client.Group(group...)...)
		for i := range payments {
			b.submit(client.NewCredit(account(0), 1, id(fmt.Sprint("payment-", i, "."))))
		}
		b.snapshot()
		b.submit(client.NewCredit(account(0), 1, id("last")))
	})
	remove := func(dir, pattern string) {
		paths, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil || len(paths) == 0 {
			t.Fatalf("nothing matches %s: %v", pattern, err)
		}
		for _, path := range paths {
			must(t, os.RemoveAll(path))
		}
	}
	for _, c := range []struct {
		lost []string
		says string
	}{
		{[]string{"journal"}, "141 missing"},
		{[]string{"snapshots/*.pack"}, "the snapshot cannot be read"},
		{[]string{"raft", "boot"}, "the end of the raft log"},
		{[]string{"raft", "snapshots", "identity"}, "tokens were not compared"},
	} {
		dir := oldCopy()
		for _, pattern := range c.lost {
			remove(dir, pattern)
		}
		_, said := b.dropped(0, "list", dir)
		wantSaid(t, said, "141 missing", c.says)
	}

	dir := oldCopy()
	corrupt(t, dir+"/raft", "grouped-2.")
	corrupt(t, dir+"/journal", "grouped-2.")
	wantSaid(t, b.run(1, []string{"ballastd", "old-history", dir, "--entries"}), "of the history cannot be read")
	rows, said := b.dropped(1, "apply", dir, "--all")
	wantRows(t, rows, map[string]string{"grouped-0.": "not_rebuilt", "grouped-39.": "not_rebuilt"}, false)
	wantSaid(t, said, "GAP: the cluster may lack the old entries", "101 applied", "another member's data directory")

	b.dropped(0, "apply", oldCopy(), "--all")
	if got := b.books(); got != want {
		t.Errorf("the books are\n%swant\n%s", got, want)
	}
}
