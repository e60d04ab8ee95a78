package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/vfs"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/snapshots"
)

// TestDamagedSnapshotIsRepairedFromAnother: whatever of a follower's newest snapshot is damaged
// while it is stopped, it says so when it starts, takes in a newer one from the others before it
// takes part, and has what they have.
func TestDamagedSnapshotIsRepairedFromAnother(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	m := b.followers()[0]
	for _, damage := range []struct {
		name  string
		newer bool // the others take another one meanwhile
		do    func(t *testing.T, manifest, pack string)
	}{
		{"pages", false, func(t *testing.T, _, pack string) { flip(t, pack, 64, 1024) }},
		{"a pack's header", true, func(t *testing.T, _, pack string) { flip(t, pack, 0, 1<<30) }},
		{"a pack lost", false, func(t *testing.T, _, pack string) { must(t, os.Remove(pack)) }},
		{"the manifest", true, func(t *testing.T, manifest, _ string) { flip(t, manifest, 50, 1<<30) }},
	} {
		t.Run(damage.name, func(t *testing.T) {
			b.takeSnapshots()
			must(t, m.Stop(b.ctx()))
			damage.do(t, newestFile(t, m, ".manifest"), newestFile(t, m, ".pack"))
			if damage.newer {
				b.takeSnapshots()
			}
			before := logSize(t, m)
			must(t, m.Start())
			must(t, m.WaitAnswers(b.ctx()))
			b.credit(4)
			b.checkEqual()
			b.check()
			log, err := os.ReadFile(m.LogPath())
			must(t, err)
			for _, text := range []string{"the newest snapshot is not to be used", "the newest snapshot is repaired", "is damaged"} {
				if !strings.Contains(string(log[before:]), text) {
					t.Errorf("the log of %s does not say %q", m.Name, text)
				}
			}
			// What was taken in must hold over a restart, too.
			must(t, m.Kill())
			must(t, m.Start())
			must(t, m.WaitAnswers(b.ctx()))
			b.checkEqual()
		})
	}
}

// TestRepairIsSeen: a member that repairs its snapshot before raft runs says so, how much of how
// much, from whom and how fast, by its status, its metrics and its probes; it refuses everything
// else, and nobody is told to restart it. The same connection then reaches the member that is up.
func TestRepairIsSeen(t *testing.T) {
	slow.Test(t)
	b := openBank(t, testcluster.Options{})
	program := ballastProgram(t)
	b.accounts(140_000) // 10 MB of pages, 20 s at the least rate there is
	b.takeSnapshots()
	slow, fast := uint64(512<<10), uint64(1<<30)
	b.set(&ballastv1.Settings{TransferRate: &slow})
	m := b.followers()[0]
	must(t, m.Stop(b.ctx()))
	packs, err := filepath.Glob(filepath.Join(m.DataDir(), "snapshots", "*.pack"))
	must(t, err)
	for _, pack := range packs { // no page is left that need not come
		flip(t, pack, 0, 1024)
	}
	must(t, m.Start())
	var s *ballastv1.StatusResponse
	must(t, testcluster.Until(b.ctx(), m.Name+" repairs its snapshot", func(ctx context.Context) (err error) {
		s, err = m.Operator().Status(ctx, &ballastv1.StatusRequest{WhileStarting: true})
		if p := s.GetCatchUp().GetPages(); err == nil && (s.GetPhase() != ballastv1.Phase_PHASE_REPAIRING || p.GetDone() == 0 ||
			len(p.GetSources()) == 0) {
			err = fmt.Errorf("%v: %s", s.GetPhase(), s.GetState())
		}
		return err
	}))
	if p := s.GetCatchUp().GetPages(); p.GetTotal() <= p.GetDone() || p.GetBytesPerSecond() <= 0 || s.GetCatchUp().GetLeft() == nil ||
		p.GetSnapshotIndex() == 0 || s.GetId() == "" || s.GetPid() == 0 {
		t.Errorf("it says %v", s)
	}
	wantBallast(b, program, 0, []string{"status"}, "repairing", "is repairing its newest snapshot from node-", m.Name+": it is repairing")
	if out, _ := ballast(b, program, "cluster", "doctor"); !strings.Contains(out, "starting") || strings.Contains(out, "member-silent") ||
		strings.Contains(out, "unreachable") {
		t.Errorf("the doctor does not see that %s starts", m.Name)
	}
	for path, want := range map[string]struct {
		code int
		says string
	}{
		"/metrics": {200, `ballast_phase{phase="repairing"} 1`}, "/livez": {200, "live"}, "/readyz": {503, "is repairing its newest snapshot"},
	} {
		if code, text, err := get(b.ctx(), m, path); err != nil || code != want.code || !strings.Contains(text, want.says) {
			t.Errorf("%s: %d %v, want %d and %q", path, code, err, want.code, want.says)
		}
	}
	if _, err := m.Operator().TakeSnapshot(b.ctx(), &ballastv1.TakeSnapshotRequest{}); status.Code(err) != codes.Unavailable ||
		!strings.Contains(err.Error(), "do not restart it") {
		t.Errorf("another call: %v", err)
	}
	b.set(&ballastv1.Settings{TransferRate: &fast})
	must(t, m.WaitAnswers(b.ctx()))
	b.credit(4)
	b.checkEqual()
	b.check()
}

// TestLostSnapshotsAreRepairedFromAnother: all snapshots of a follower are gone, and the beginning
// of its log was deleted long ago: it does not start with a gap, nor does it have to be given up.
func TestLostSnapshotsAreRepairedFromAnother(t *testing.T) {
	// The only segment of so small a wal would still have the deleted entries, and the member would
	// use those.
	b := openBank(t, testcluster.Options{Config: map[string]string{"log_store": "boltdb", "log_level": "debug"}})
	m := b.followers()[0]
	retention, weight := uint64(1<<20), uint64(16<<10)
	b.set(&ballastv1.Settings{
		LogRetentionBytes: &retention, LogRetentionTime: durationpb.New(time.Second), SnapshotMinLogBytes: &weight, SnapshotMaxLogBytes: &weight,
	})
	must(t, testcluster.Until(b.ctx(), "the beginning of the log is deleted", func(ctx context.Context) error {
		b.bulk(10, 1000)
		s, err := m.Status(ctx)
		if err == nil && s.GetLog().GetFirstIndex() < 3 {
			err = errors.New("it is still there")
		}
		return err
	}))
	must(t, m.Stop(b.ctx()))
	snapshots, err := filepath.Glob(filepath.Join(m.DataDir(), "snapshots", "*"))
	must(t, err)
	for _, path := range snapshots {
		must(t, os.Remove(path))
	}
	must(t, m.Start())
	must(t, m.WaitAnswers(b.ctx()))
	b.saysSoon(m, "the newest snapshot is repaired")
	b.credit(4)
	b.checkEqual()
	b.check()
}

// TestDamagedSnapshotAndNobodyThere: with all others away it serves nothing and says what it waits
// for; and goes on when one is back.
func TestDamagedSnapshotAndNobodyThere(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	m := b.followers()[0]
	b.takeSnapshots()
	must(t, m.Stop(b.ctx()))
	must(t, b.cluster.StopAll(b.ctx()))
	flip(t, newestFile(t, m, ".pack"), 64, 1<<30)
	must(t, m.Start())
	b.saysSoon(m, "no snapshot was had from another member; it is tried again")
	b.saysSoon(m, "no member that answers has a good copy of page")
	if _, err := m.Status(b.ctx()); err == nil {
		t.Error("it answers while it has no state")
	}
	must(t, m.Stop(b.ctx())) // it can be interrupted
	must(t, b.cluster.StartAll())
	b.credit(4)
	b.checkEqual()
	b.check()
}

// A range of a running follower's snapshot reads as zeros, and another of its files is lost. The
// repair costs the healthy members only a few snapshots.
func TestMuchDamageCostsFewSnapshots(t *testing.T) {
	slow.Test(t)
	b := openBank(t, testcluster.Options{})
	m, healthy := b.followers()[0], b.followers()[1]
	b.accounts(30_000)
	b.takeSnapshots()
	large := newestFile(t, m, ".pack")
	b.takeSnapshots()
	taken := func() int {
		log, err := os.ReadFile(healthy.LogPath())
		must(t, err)
		return strings.Count(string(log), "took a snapshot")
	}
	before := taken()

	file, err := os.OpenFile(large, os.O_WRONLY, 0)
	must(t, err)
	_, err = file.WriteAt(make([]byte, 1<<20), 64<<10)
	must(t, errors.Join(err, file.Close(), os.Remove(newestFile(t, m, ".pack"))))
	b.saysSoon(m, "the scrub found damage")
	must(t, testcluster.Until(b.ctx(), "the snapshot is whole again", func(context.Context) error {
		b.credit(1)
		report, err := snapshots.Check(vfs.OS{}, filepath.Join(m.DataDir(), "snapshots"), true)
		if err == nil && len(report.Damage) > 0 {
			err = report.Damage[0]
		}
		return err
	}))
	if count := taken() - before; count > 3 {
		t.Errorf("%s is healthy, and took %d snapshots", healthy.Name, count)
	}
	b.checkEqual()
}

// takeSnapshots has every member that runs take a snapshot, after some changes. One that is still
// writing an earlier one when it comes to the mark passes over it, as it may: then there is another
// one.
func (b *bank) takeSnapshots() {
	b.t.Helper()
	b.bulk(10, 10)
	must(b.t, testcluster.Until(b.ctx(), "a snapshot of all members at one mark", func(ctx context.Context) error {
		index, err := b.client.Operator().TakeSnapshot(ctx)
		if err != nil {
			return err
		}
		if err := b.cluster.WaitEqual(ctx); err != nil { // who has applied the mark has begun, or passed over it
			return err
		}
		for _, m := range b.cluster.Members {
			names, err := filepath.Glob(filepath.Join(m.DataDir(), "snapshots", fmt.Sprintf("%016x-*.manifest", index)))
			if err == nil && len(names) == 0 && m.Running() {
				err = fmt.Errorf("%s has none of index %d", m.Name, index)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}))
}

// newestFile is the newest of a member's snapshot files of a kind.
func newestFile(t *testing.T, m *testcluster.Member, suffix string) string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(m.DataDir(), "snapshots", "*"+suffix))
	must(t, err)
	if len(names) == 0 {
		t.Fatalf("%s has no %s", m.Name, suffix)
	}
	return slices.Max(names)
}

// flip changes a byte at an offset of a file, and one every step behind it.
func flip(t *testing.T, path string, from, step int) {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	for at := from; at < len(data); at += step {
		data[at] ^= 0x20
	}
	must(t, os.WriteFile(path, data, 0o600))
}

func logSize(t *testing.T, m *testcluster.Member) int {
	t.Helper()
	data, err := os.ReadFile(m.LogPath())
	must(t, err)
	return len(data)
}
