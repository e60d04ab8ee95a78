package archive_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/workers/archiver"
)

const (
	earlierCluster = "the archive has the data of an earlier cluster"
	tookThePlace   = "took the place of a lost one"
)

// another starts a cluster of one member with a new id, and without any entries.
func another(t *testing.T) *bank {
	t.Helper()
	return connect(t, testcluster.Start(t, testcluster.Options{Members: 1, ByHand: true}), false)
}

func (b *bank) firstHistory() string { return b.cluster.ID.String() + ".0" }

// restoreLine restores a target into a new directory, under this cluster's id.
func (b *bank) restoreLine(target string, flags ...string) []string {
	return append([]string{
		"ballastd", "restore", target, "--cluster-id", b.cluster.ID.String(), "--name", "n1",
		"--data-dir", filepath.Join(b.t.TempDir(), "data"), "--member-address", b.cluster.Member(1).MemberAddress,
	}, flags...)
}

// archiveQuietly archives once, and fails the test if the archiver finds a predecessor.
func (b *bank) archiveQuietly(target string, flags ...string) {
	b.t.Helper()
	if said := b.run(0, archiveLine("run", target, flags...)); strings.Contains(said, earlierCluster) {
		b.t.Fatal(said)
	}
}

// formAgain loses all data, and forms an empty cluster with the old id.
func (b *bank) formAgain() {
	b.t.Helper()
	b.destroy()
	m := b.cluster.Member(1)
	must(b.t, m.Wipe(b.ctx))
	must(b.t, m.Start())
	must(b.t, b.cluster.Form(b.ctx))
	b.reconnect()
	b.open()
}

func (b *bank) awaitPredecessor(a *archiver.Archiver, want bool) {
	b.t.Helper()
	b.until(fmt.Sprint("the archiver reports a predecessor: ", want), func(context.Context) error {
		if s := a.Status(); (s.Predecessor != "") != want {
			return fmt.Errorf("%+v", s)
		}
		return nil
	})
}

// TestANewClusterInALostOnesPlace: a namespace is lost, and a tool deploys it again. The tool also
// creates the ledger and the accounts, so the new cluster has entries.
func TestANewClusterInALostOnesPlace(t *testing.T) {
	lost, target := alone(t), t.TempDir()
	last := lost.credit(10)
	lost.archiveQuietly(target)
	then := time.Now().Format(time.RFC3339Nano)
	lost.destroy()

	b := another(t)
	b.open()
	m, running := b.cluster.Member(1), b.startArchiver(nil, target)
	b.awaitState(m, earlierCluster)
	b.awaitPage(m, "/metrics", `ballast_condition{name="archive-predecessor",severity="critical"} 1`)
	if page := string(running.page("/metrics")); !strings.Contains(page, "\nballast_archive_predecessor 1\n") {
		t.Error(page)
	}
	report, _ := b.command(b.ctx, "ballast", "cluster", "doctor", "--archive", running.address, "-o", "json").Output()
	if found := regexp.MustCompile(`"archive-predecessor",\s*"severity": ?"critical"`).FindAll(report, -1); len(found) != 1 {
		t.Errorf("the doctor says: %s", report)
	}
	running.kill()
	b.run(0, archiveLine("run", target), earlierCluster, lost.firstHistory())
	b.run(1, archiveLine("verify", target), tookThePlace)

	b.destroy()
	said := b.run(1, b.restoreLine(target), tookThePlace, "--history")
	if row := fmt.Sprintf(`%s +\S+Z +\S+Z +%d +[0-9.]+ \w*B`, lost.firstHistory(), last); !regexp.MustCompile(row).MatchString(said) {
		t.Errorf("the restore does not list the lost history with its times and its size:\n%s", said)
	}
	b.run(1, b.restoreLine(target, "--until", then), tookThePlace)
	if _, got := b.restoreAgain(target, "--history", lost.firstHistory()); got != last {
		t.Fatalf("restored up to entry %d, want %d", got, last)
	}

	// The snapshot hides that this history began with the lost one's state.
	last = b.credit(1)
	b.snapshot()
	b.archiveQuietly(target)
	b.run(0, archiveLine("verify", target), "sound")
	b.run(1, b.restoreLine(target, "--until", then), tookThePlace)
	if _, got := b.restoreAgain(target); got != last {
		t.Errorf("the second restore ends with entry %d, want %d", got, last)
	}
}

func TestAnOperatorSaysThatTheNewClusterIsIntended(t *testing.T) {
	old, target := alone(t), t.TempDir()
	old.archiveQuietly(target)
	b := another(t)
	b.run(2, archiveLine("run", target, "--share-with", old.cluster.ID.String()), "name of a history")
	b.run(0, archiveLine("run", target, "--share-with", b.firstHistory()), earlierCluster)
	b.archiveQuietly(target, "--share-with", old.firstHistory())
	b.run(1, b.restoreLine(target), "has no entries", "--history")
	b.open()
	b.archiveQuietly(target) // the archive remembers it
	b.destroy()
	b.run(0, b.restoreLine(target), "reading history "+b.firstHistory())
	old.destroy()
	old.run(0, old.restoreLine(target), "reading history "+old.firstHistory(), "not the one that ends last")
}

// watched is a store that counts how often its histories are listed.
type watched struct {
	*memory
	looks atomic.Int64
}

func (w *watched) Folders(ctx context.Context) ([]string, error) {
	w.looks.Add(1)
	return w.memory.Folders(ctx)
}

// TestAnArchiverThatOutlivesItsClusterRecordsNoNeighbour, because a record would say that the lost
// cluster still runs.
func TestAnArchiverThatOutlivesItsClusterRecordsNoNeighbour(t *testing.T) {
	slow.Test(t) // each look waits for the lost leader
	lost, to := alone(t), storeAfter(nil)
	seen := &watched{memory: to}
	survivor, _ := lost.keepArchiving(archiver.Config{Store: seen})
	lost.awaitArchived(survivor.Status, lost.credit(1))
	must(t, lost.cluster.Member(1).Kill())
	b := another(t)
	b.archiveOnce(to)
	before := seen.looks.Load()
	b.until("the survivor has finished a look at the new history", func(context.Context) error {
		if seen.looks.Load() < before+2 {
			return errors.New("not yet")
		}
		return nil
	})
	if records := to.names("/neighbours/"); len(records) > 0 {
		t.Errorf("the archive has the records %q", records)
	}
}

// TestAQuietClusterIsNoPredecessor while its archiver runs, although it uploads no log.
func TestAQuietClusterIsNoPredecessor(t *testing.T) {
	quiet, to := alone(t), storeAfter(nil)
	quiet.archiveOnce(to)
	b := another(t)
	a, _ := b.keepArchiving(archiver.Config{Store: to})
	b.awaitPredecessor(a, true)
	quiet.keepArchiving(archiver.Config{Store: to})
	b.awaitPredecessor(a, false)
}

// TestANewClusterWithTheLostOnesID has the same folder. Its archiver changes nothing there, even if
// it has new keys, for which it would upload a base.
func TestANewClusterWithTheLostOnesID(t *testing.T) {
	b, to := alone(t), storeAfter(nil)
	for range 10 {
		b.credit(1)
	}
	b.snapshot()
	b.archiveOnce(to)
	public, _ := newKey(t)
	keys, err := archive.EncryptTo([]string{public})
	must(t, err)
	settings := len(to.names("/settings/"))
	b.formAgain()
	for range 2 { // the new log is first shorter than the archived one, and then longer
		a, stop := b.keepArchiving(archiver.Config{Store: to, Keys: keys, Keep: new(time.Second)})
		b.awaitPredecessor(a, true)
		b.until("the archiver has tried for a while", func(context.Context) error {
			if a.Status().Errors < 20 {
				return errors.New("not yet")
			}
			return nil
		})
		stop()
		if a.Status().UploadedBytes > 0 || len(to.names("/settings/")) != settings {
			t.Fatalf("the archiver has written to the lost cluster's folder: %q", to.names("/"))
		}
		for range 30 {
			b.credit(1)
		}
		b.snapshot()
	}
}

// TestAnOutageIsNoPredecessor, although the archive has grown since the leader was last asked.
func TestAnOutageIsNoPredecessor(t *testing.T) {
	b := alone(t)
	a, _ := b.keepArchiving(archiver.Config{Store: storeAfter(nil)})
	b.awaitArchived(a.Status, b.credit(1))
	b.awaitArchived(a.Status, b.credit(1))
	must(t, b.cluster.Member(1).Kill())
	b.until("the archiver has noticed the outage", func(context.Context) error {
		if s := a.Status(); !strings.Contains(s.Failing, "no member could be read") {
			return fmt.Errorf("%+v", s)
		}
		return nil
	})
	if found := a.Status().Predecessor; found != "" {
		t.Error(found)
	}
}

// TestASecondDisasterWithAFixedID: the new cluster has the folder of the first history, but the
// second history has the newest entries.
func TestASecondDisasterWithAFixedID(t *testing.T) {
	b, target := alone(t), t.TempDir()
	b.credit(1)
	b.archiveQuietly(target)
	b.restoreAgain(target)
	b.credit(5)
	b.archiveQuietly(target)
	folders, err := filepath.Glob(filepath.Join(target, "*.[1-9]*"))
	if err != nil || len(folders) != 1 {
		t.Fatal(folders, err)
	}
	second := filepath.Base(folders[0])
	b.formAgain()
	b.run(1, archiveLine("run", target), earlierCluster+": the history "+second)
	b.destroy()
	b.run(0, b.restoreLine(target, "--history", b.firstHistory()), "not the one that ends last", "ENTRIES", second)
}

// TestARestoredReplacementWithTheLostOnesID has a newer epoch, and so looks like the lost cluster's
// continuation. So does a recovered one.
func TestARestoredReplacementWithTheLostOnesID(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"backup", "recover"} {
		t.Run(way, func(t *testing.T) {
			b, target := alone(t), t.TempDir()
			for range 10 {
				b.credit(1)
			}
			b.archiveQuietly(target)
			b.formAgain()
			losses[way](b)()
			b.credit(1)
			b.run(0, archiveLine("run", target))
			b.destroy()
			b.run(1, b.restoreLine(target), tookThePlace, b.firstHistory(), "--history", "ENTRIES")

			b.restoreAgain(target, "--history", b.firstHistory())
			b.credit(1)
			b.archiveQuietly(target)
			b.destroy()
			b.run(0, b.restoreLine(target))
		})
	}
}

// TestARestoreToAnEarlierMomentDisplacesNothing, even if its archive begins only later, as it does
// after retention.
func TestARestoreToAnEarlierMomentDisplacesNothing(t *testing.T) {
	b, target := alone(t), t.TempDir()
	before := b.credit(1)
	for range 10 {
		b.credit(1)
	}
	b.archiveQuietly(target)
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(before))
	b.credit(1)
	b.snapshot()
	b.archiveQuietly(target)
	b.destroy()
	b.run(0, b.restoreLine(target))
}

// TestTwoRestoresWithNewIDs: the third cluster has no predecessor, and the first id is out of date.
func TestTwoRestoresWithNewIDs(t *testing.T) {
	first, target := alone(t), t.TempDir()
	first.archiveQuietly(target)
	first.destroy()
	b := first
	for range 2 {
		origin := b.firstHistory()
		b = another(t)
		b.restoreAgain(target, "--history", origin)
		b.credit(1)
		b.archiveQuietly(target)
		b.destroy()
	}
	b.run(0, b.restoreLine(target), "reading history "+b.firstHistory())
	first.run(1, first.restoreLine(target), "seems to continue", b.firstHistory(), "--history", "ENTRIES")
}

// TestANewClusterWithTheIDOfARestoredOne starts at epoch 0, and so gets a folder of its own.
func TestANewClusterWithTheIDOfARestoredOne(t *testing.T) {
	b := alone(t)
	first, target := t.TempDir(), t.TempDir()
	b.archiveQuietly(first)
	b.restoreAgain(first)
	b.credit(10)
	b.archiveQuietly(target)
	b.formAgain()
	b.run(0, archiveLine("run", target), earlierCluster)
	b.destroy()
	b.run(1, b.restoreLine(target), "--history", "ENTRIES")
}

// TestADrillHarmsNeitherTheArchiveNorItsTrial, even if it is archived into production's target,
// with keys that production's trial lacks.
func TestADrillHarmsNeitherTheArchiveNorItsTrial(t *testing.T) {
	t.Parallel()
	production, target := openBank(t, testcluster.Options{Members: 1, TLS: true}), t.TempDir()
	production.archiveQuietly(target, "--continue-only")
	drill := another(t)
	drill.restoreAgain(target)
	drill.credit(1)
	drill.run(1, archiveLine("run", target, "--continue-only"), "only other clusters")
	if folders, _ := filepath.Glob(filepath.Join(target, "*.[0-9]*")); len(folders) != 1 {
		t.Fatalf("the target has %q", folders)
	}

	drill.archiveQuietly(target)
	drill.run(0, archiveLine("verify", target), production.firstHistory(), "sound") // without a certificate, it tries both
	public, _ := newKey(t)
	drill.archiveQuietly(target, "--encrypt-to", public)
	last := production.credit(5)
	production.archiveQuietly(target)
	production.run(0, archiveLine("verify", target), production.firstHistory(), "sound")
	if _, got := production.restoreAgain(target); got != last {
		t.Errorf("restored up to entry %d, want %d", got, last)
	}
}

// TestTheAdviceAfterARestoreFromStandardInput runs the printed commands in a shell.
func TestTheAdviceAfterARestoreFromStandardInput(t *testing.T) {
	b, dir := alone(t), t.TempDir()
	b.run(0, []string{"ballast", "--timeout", "2m", "backup", filepath.Join(dir, "BACKUP_FILE")})
	b.destroy()
	shell := func(line string) string {
		t.Helper()
		cmd := exec.CommandContext(b.ctx, "sh", "-c", line)
		cmd.Dir, cmd.Env = dir, append(b.env, "PATH="+b.programs(), "TMPDIR="+dir)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		return string(out)
	}
	m := b.cluster.Member(1)
	said := shell(fmt.Sprintf("ballastd restore - --config %s --cluster-id %s --name %s < BACKUP_FILE", configOf(m), b.cluster.ID, m.Name))
	b.start(m)
	advice := regexp.MustCompile(`ballast cluster finish-restore .*`).FindString(said)
	if out := shell(advice + " --timeout 2m"); !strings.Contains(out, "a backup cannot show") {
		t.Errorf("%s: %s", advice, out)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
		t.Errorf("temporary files are left: %v %v", left, err)
	}
}
