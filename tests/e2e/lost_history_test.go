package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/copies"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// operatorOf returns a function that runs a command line, and checks its exit code and its words.
func operatorOf(b *bank) func(code int, line string, says ...string) {
	program := ballastProgram(b.t)
	must(b.t, os.Link(b.cluster.Program(), filepath.Join(filepath.Dir(program), "ballastd")))
	return func(code int, line string, says ...string) {
		b.t.Helper()
		wantBallast(b, program, code, strings.Fields(line+" --timeout 1m"), says...)
	}
}

// snapshotOfAll waits until every member has a snapshot of all entries.
func (b *bank) snapshotOfAll() {
	b.t.Helper()
	b.checkEqual()
	mark := b.takeSnapshot()
	for _, m := range b.cluster.Members {
		must(b.t, testcluster.Until(b.ctx(), "a snapshot", func(context.Context) error { return hasSnapshot(m, mark) }))
	}
}

// loseSegments restarts all members, each with only so many of its oldest segments.
func (b *bank) loseSegments(kept ...int) {
	b.t.Helper()
	for _, m := range b.cluster.Members {
		if m.Running() {
			must(b.t, m.Kill())
		}
	}
	for i, m := range b.cluster.Members {
		segments, err := filepath.Glob(filepath.Join(m.DataDir(), "journal", "*.journal"))
		must(b.t, err)
		for _, path := range segments[kept[i]:] {
			must(b.t, os.Remove(path))
		}
	}
	must(b.t, b.cluster.StartAll())
	b.checkEqual()
}

func TestLostHistoryIsFilledFromOutside(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	run, dir := operatorOf(b), t.TempDir()
	must(t, os.Mkdir(dir+"/archive", 0o700))
	b.creditOnce("invoice-1")
	b.snapshotOfAll()
	run(0, "backup "+dir+"/early")
	run(0, "archive run --once "+dir+"/archive")
	b.bulk(8, 1000) // several pieces, which the archive has only in its log
	run(0, "archive run --once "+dir+"/archive")
	must(t, os.CopyFS(dir+"/gapped", os.DirFS(dir+"/archive")))
	for _, rate := range []string{"1GiB/s", "2GiB/s"} {
		run(0, "settings set backfill_rate="+rate)
		run(0, "archive run --once "+dir+"/gapped")
	}
	logs, err := filepath.Glob(dir + "/gapped/*/log/*")
	must(t, err)
	must(t, os.Remove(logs[len(logs)-2]))
	run(1, "archive verify "+dir+"/gapped")
	b.snapshotOfAll()
	run(0, "backup "+dir+"/backup")
	want := wholeStatement(b.ctx(), t, b.leader())
	must(t, b.cluster.StopAll(b.ctx()))
	must(t, os.CopyFS(dir+"/disk", os.DirFS(b.cluster.Member(1).DataDir())))
	must(t, os.Chmod(dir+"/disk", 0o700))
	for _, source := range []string{"backup", "archive", "gapped", "disk"} {
		b.loseSegments(0, 0, 0)
		run(1, "history fill "+dir+"/early", "still lost", "8006")
		run(0, "history fill "+dir+"/"+source, "No history is lost")
		for _, m := range b.cluster.Members {
			if !slices.Equal(wholeStatement(b.ctx(), t, m), want) {
				t.Fatalf("filled from the %s, %s has another statement", source, m.Name)
			}
		}
	}
	b.creditOnce("invoice-2")
	run(1, "history accept-loss --through 8006", "no history is lost")
	b.check()
}

// Each source is damaged at other places, and the directories have neither a snapshot nor a log.
func TestDamagedSourcesAddUp(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	run, dir := operatorOf(b), t.TempDir()
	m := b.leader()
	b.bulk(2, 1000)
	b.snapshotOfAll()
	want := wholeStatement(b.ctx(), t, m)
	run(0, "backup "+dir+"/backup")
	flip(t, dir+"/backup", 2000, 1<<30) // among its pages
	must(t, m.Stop(b.ctx()))
	for i, name := range []string{"a", "b"} {
		for _, folder := range []string{"journal", "derived"} {
			must(t, os.CopyFS(filepath.Join(dir, name, folder), os.DirFS(filepath.Join(m.DataDir(), folder))))
		}
		flip(t, filepath.Join(dir, name, "journal", fmt.Sprintf("%020d.journal", 1)), 20_000+i*30_000, 60_000)
	}
	b.loseSegments(0)
	run(1, "history fill "+dir+"/a", "still lost")
	run(1, "history accept-loss", "The loss is", "in all")
	run(0, "history fill "+dir+"/a "+dir+"/b", "No history is lost")
	if !slices.Equal(wholeStatement(b.ctx(), t, m), want) {
		t.Error("the statement has changed")
	}
	b.loseSegments(0)
	run(0, "history fill "+dir+"/backup", "No history is lost")
}

// The sources are damaged before the lost entries, and have no index points.
func TestFillReadsOnAfterDamage(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	run, dir := operatorOf(b), t.TempDir()
	m := b.leader()
	b.bulk(2, 1000)
	b.snapshotOfAll()
	want := wholeStatement(b.ctx(), t, m)
	run(0, "backup "+dir+"/backup")
	must(t, os.CopyFS(dir+"/disk/journal", os.DirFS(m.DataDir()+"/journal")))
	segment := fmt.Sprintf("%s/disk/journal/%020d.journal", dir, 1)
	entries, err := os.ReadFile(segment)
	must(t, err)
	backup, err := os.ReadFile(dir + "/backup")
	must(t, err)
	piece := func(at int) []byte { return entries[at : at+200] }
	flipInPlace(t, segment, 10_000)
	flipInPlace(t, dir+"/backup", 100)
	flipInPlace(t, dir+"/backup", int64(bytes.Index(backup, piece(10_000))))
	must(t, os.WriteFile(dir+"/cut", backup[:bytes.Index(backup, piece(25_000))], 0o600))
	must(t, os.Truncate(segment, 35_000))
	for _, at := range []int64{20_000, 30_000, 40_000} { // one for each source
		flipInPlace(t, fmt.Sprintf("%s/journal/%020d.journal", m.DataDir(), 1), at)
	}
	run(1, "snapshot verify "+m.Name, "ballast status", copies.Runbook)
	run(1, "history fill "+m.DataDir(), "only the raft log has were not read", "stopped member")
	out, code := ballast(b, ballastProgram(t), "export", "entries", dir+"/entries.csv")
	if code == 0 || !strings.Contains(out, copies.Runbook) {
		t.Error("the export does not lead to the runbook")
	}
	run(1, "history fill "+dir+"/cut", "Sent", dir+"/cut cannot be read completely", "it is cut off\n", "still lost")
	run(1, "history fill "+dir+"/disk", "Sent", "still lost")
	run(0, "history fill "+dir+"/backup", "No history is lost")
	if !slices.Equal(wholeStatement(b.ctx(), t, m), want) {
		t.Error("the statement has changed")
	}
}

func TestWritesGoOnAfterAnAcceptedLoss(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	run, dir := operatorOf(b), t.TempDir()
	must(t, os.Mkdir(dir+"/archive", 0o700))
	b.creditOnce("invoice-1")
	b.snapshotOfAll()
	b.loseSegments(0, 0, 0)
	ctx, cancel := context.WithTimeout(b.ctx(), time.Second)
	defer cancel()
	_, err := b.client.Credit(ctx, "account-0", 5, client.ID("invoice-2"))
	if err == nil {
		t.Fatal("an id was taken for new without the history")
	}
	away := b.followers()[0]
	must(t, away.Kill())
	run(1, "history accept-loss --through 6", away.Name+" does not say what it has")
	must(t, away.Start())
	b.waitSays(1, "moves its money again", "history", "accept-loss")
	run(1, "history accept-loss --through 5", "the last lost entry is 6")
	run(0, "history accept-loss --through 6", "The loss is accepted")
	run(0, "history accept-loss --through 6")

	// No entry is left. Everything that reads the history must do with that.
	b.snapshotOfAll()
	for _, line := range []string{
		"backup DIR/backup", "backup verify DIR/backup", "archive run --once DIR/archive", "archive verify DIR/archive",
		"statement account-0", "export entries -", "history accept-loss",
	} {
		run(0, strings.ReplaceAll(line, "DIR", dir))
	}
	run(1, "refund invoice-1", "it may have been charged") // its id is still remembered
	run(1, "refund invoice-0", "it may have been charged")
	b.loseSegments(1, 1, 0)
	_, err = b.client.Credit(b.ctx(), "account-0", 5, client.ID("invoice-1")) // it is still remembered
	must(t, err)
	b.creditOnce("invoice-2")
	b.checkEqual()
	b.check()

	// A number that has expired already does not answer another loss.
	b.snapshotOfAll()
	b.loseSegments(0, 0, 0)
	b.waitSays(1, "--through 7", "history", "accept-loss")
	run(1, "history accept-loss --through 6", "the last lost entry is 7")
}

func TestOlderEntriesAreNotGivenUpUnasked(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	run := operatorOf(b)
	b.checkEqual()
	path := filepath.Join(b.cluster.Member(2).DataDir(), "journal", fmt.Sprintf("%020d.journal", 1))
	older, err := os.Stat(path)
	must(t, err)
	b.credit(3)
	b.snapshotOfAll()
	must(t, b.cluster.StopAll(b.ctx()))
	must(t, os.Truncate(path, older.Size()))
	b.loseSegments(0, 1, 0)
	b.waitSays(1, "5 older entries", "history", "accept-loss")
	run(1, "history accept-loss --through 8", "--forget-older")
	run(0, "export entries - --until 5 --member node-2", "account-3")
	run(0, "history accept-loss --through 8 --forget-older")
	b.creditOnce("invoice-1")
	b.check()
}
