package e2e

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/snapshots"
	"github.com/ballastdb/ballast/tests/internal/rot"
)

var (
	rotSeed    = flag.Uint64("rot.seed", 1, "seed of TestOneGoodCopyIsEnough")
	rotSeeds   = flag.Uint64("rot.seeds", 1, "how many seeds TestOneGoodCopyIsEnough tries")
	rotProgram = flag.String("rot.program", "", "another ballastd for TestOneGoodCopyIsEnough")
)

// Every member is damaged at once, and each page, block and log entry keeps one good copy. An
// operator helps only if a majority says that the logs must be joined. Even seeds use boltdb. The
// slow tier adds a compressed segment, and damages members that keep running.
func TestOneGoodCopyIsEnough(t *testing.T) {
	t.Parallel()
	for seed := *rotSeed; seed < *rotSeed+*rotSeeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { oneGoodCopyIsEnough(t, seed) })
	}
}

func oneGoodCopyIsEnough(t *testing.T, seed uint64) {
	config := map[string]string{"log_level": "debug", "log_store": []string{"boltdb", "wal"}[seed%2]}
	b := openBank(t, testcluster.Options{ByHand: true, Program: *rotProgram, Config: config})
	program, r := ballastProgram(t), rand.New(rand.NewPCG(seed, 0))
	rounds, kinds := []int{3}, []string{rot.Page, rot.Plain, rot.CoveredEntry, rot.LogEntry} // how many members are stopped
	if slow.Enabled() {
		b.finishSegment()
		b.expected["account-0"] += 130_000
		for _, m := range b.cluster.Members {
			must(t, testcluster.Until(b.ctx(), "a compressed segment", func(context.Context) error { return isCompressed(m) }))
		}
		rounds, kinds = []int{3, 0, 1, 2}, append(kinds, rot.Compressed)
	}
	for _, stopped := range rounds {
		b.bulk(2, 500)
		b.takeSnapshots()
		b.credit(8)
		b.checkEqual()
		want, err := exportOf(b, program, b.leader())
		must(t, err)
		down := r.Perm(3)[:stopped]
		for _, i := range down {
			must(t, b.cluster.Members[i].Kill())
		}
		var disks []rot.Disk
		for _, m := range b.cluster.Members {
			disks = append(disks, rot.Disk{FS: vfs.OS{}, Dir: m.DataDir()})
		}
		hits, err := rot.Spread(r, disks)
		must(t, err)
		t.Logf("seed %d, %d members stopped: damaged %v", seed, stopped, hits)
		for _, kind := range kinds {
			if hits[kind] == 0 {
				t.Fatalf("no %s was damaged", kind)
			}
		}
		for _, i := range down {
			must(t, b.cluster.Members[i].Start())
		}
		b.awaitLogs()
		for _, m := range b.cluster.Members {
			b.waitSnapshotIntact(m)
		}
		for _, m := range b.cluster.Members {
			must(t, testcluster.Until(b.ctx(), "the same export from "+m.Name, func(context.Context) error {
				got, err := exportOf(b, program, m)
				if err == nil && !bytes.Equal(got, want) {
					t.Fatalf("%s exports other entries than before the damage", m.Name)
				}
				return err
			}))
		}
		b.checkEqual()
		b.check()
	}
}

// awaitLogs waits until no member has lost anything of its log. If a majority cannot start, it
// joins the logs.
func (b *bank) awaitLogs() {
	b.t.Helper()
	all := b.cluster.Members
	must(b.t, testcluster.Until(b.ctx(), "whole raft logs", func(ctx context.Context) error {
		var errs []error
		stuck := 0
		for _, m := range all {
			if !m.Running() {
				return testcluster.Final(fmt.Errorf("%s has ended", m.Name))
			}
			if reportsCondition(ctx, m, "log-incomplete") {
				stuck++
			}
			errs = append(errs, rot.CheckLog(rot.Disk{FS: vfs.OS{}, Dir: m.DataDir()}))
		}
		if stuck > len(all)/2 {
			into := filepath.Join(b.t.TempDir(), "joined")
			must(b.t, b.cluster.StopAll(b.ctx()))
			b.joinLogs(all, 0, []string{"--into", into}, "It has every acknowledged write")
			b.startJoined(all, into)
		}
		return errors.Join(errs...)
	}))
}

// exportOf returns all entries, as one member exports them.
func exportOf(b *bank, program string, m *testcluster.Member) ([]byte, error) {
	path := filepath.Join(b.t.TempDir(), "entries.csv")
	if out, code := ballast(b, program, "export", "entries", path, "--member", m.Name); code != 0 {
		return nil, errors.New(out)
	}
	data, err := os.ReadFile(path)
	rows, _, _ := bytes.Cut(data, []byte("# whole:")) // the last line has the time of the export
	return rows, err
}

// waitSnapshotIntact only reads a member's files, so the member must find the damage by itself.
func (b *bank) waitSnapshotIntact(m *testcluster.Member) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx(), "an intact snapshot on "+m.Name, func(context.Context) error {
		report, err := snapshots.Check(vfs.OS{}, filepath.Join(m.DataDir(), "snapshots"), true)
		if err == nil && len(report.Damage) > 0 {
			err = report.Damage[0]
		}
		return err
	}))
}

func TestOnlyMemberWritesALostPackAgain(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	run, m := operatorOf(b), b.leader()
	b.takeSnapshots()
	must(t, os.Remove(newestFile(t, m, ".pack")))
	if _, code := ballast(b, ballastProgram(t), "snapshot", "verify"); code == 0 {
		b.says(m, "the scrub found damage") // it was faster
	}
	b.waitSnapshotIntact(m)
	run(0, "snapshot verify")
	must(t, m.Kill())
	flip(t, newestFile(t, m, ".manifest"), 50, 1<<30)
	flip(t, newestFile(t, m, ".pack"), 3, 1<<30)
	must(t, m.Start())
	b.check()
}

// The newest version of a page is damaged wherever it is stored. The member that missed it has an
// older snapshot, and the log leads on from there.
func TestOlderSnapshotAndLogReplaceALostPage(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	b.takeSnapshots()
	behind := b.followers()[0]
	must(t, behind.Stop(b.ctx()))
	b.takeSnapshots()
	b.credit(4)
	must(t, b.cluster.StopAll(b.ctx()))
	for _, m := range b.cluster.Members {
		if m != behind {
			must(t, os.Remove(newestFile(t, m, ".pack")))
		}
	}
	for _, m := range b.cluster.Members {
		must(t, m.Start())
	}
	b.checkEqual()
	b.check()
}

func TestPageThatIsDamagedEverywhereIsNamed(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	program := ballastProgram(t)
	b.takeSnapshots()
	must(t, b.cluster.StopAll(b.ctx()))
	pack := newestFile(t, b.cluster.Member(2), ".pack")
	for _, m := range b.cluster.Members {
		flip(t, newestFile(t, m, ".pack"), 40, 1<<30)
		must(t, m.Start())
	}
	for _, command := range []string{"status", "cluster doctor"} {
		must(t, testcluster.Until(b.ctx(), "the advice of "+command, func(context.Context) error {
			out, code := ballast(b, program, strings.Fields(command)...)
			out = strings.ToLower(strings.Join(strings.Fields(out), " "))
			if code == 0 || !strings.Contains(out, "no member has a good copy of page") || strings.Contains(out, "let it continue") {
				return errors.New(out)
			}
			return nil
		}))
	}
	// A good copy that turns up is still enough.
	flipInPlace(t, pack, 40)
	b.checkEqual()
	b.check()
}

func flipInPlace(t *testing.T, path string, at int64) {
	t.Helper()
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	var b [1]byte
	_, err = file.ReadAt(b[:], at)
	must(t, err)
	_, err = file.WriteAt([]byte{b[0] ^ 0x20}, at)
	must(t, errors.Join(err, file.Close()))
}
