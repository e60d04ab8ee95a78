package integrity

import (
	"path/filepath"
	"strings"
	"testing"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/gate"
	"github.com/ballastdb/ballast/server/leader"
	"github.com/ballastdb/ballast/server/offline"
	"github.com/ballastdb/ballast/snapshots"
)

var must = testcheck.Must

// An outvoted member stops serving its state. Its next start distrusts a snapshot that was taken
// after the members last agreed.
func TestWrongStateStopsTheMemberAndWarnsTheNextStart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "data")
	_, err := offline.Init(path, offline.NewMember{ClusterID: uuid.New(), Name: "a"}, "wal", hclog.NewNullLogger())
	must(t, err)
	dir, err := datadir.Open(path)
	must(t, err)
	defer dir.Close()
	disk, logger := vfs.NewMem(), hclog.NewNullLogger()
	machine, err := fsm.Open(fsm.Config{Dir: "/", FS: disk, Fatal: func(error) {}})
	must(t, err)
	defer machine.Close()
	must(t, disk.Mkdir("/snapshots", 0o700))
	store, err := snapshots.Open(disk, "/snapshots")
	must(t, err)
	defer store.Close()

	var calls gate.Gate
	stops := 0
	checker := NewChecker(CheckerConfig{
		Dir: dir, Machine: machine, Snapshots: snapshots.NewRaftStore(snapshots.RaftConfig{Store: store}), Gate: &calls,
		Fail: func(error) { stops++ }, Logger: logger,
	})
	checker.outvoted(leader.Verdict{Index: 20, LastAgreed: 10})
	checker.outvoted(leader.Verdict{Index: 30, LastAgreed: 10})
	if stops != 1 || !strings.Contains(calls.CorruptReason(), "its state is wrong") {
		t.Errorf("it stopped %d times, and tells callers %q", stops, calls.CorruptReason())
	}
	if _, err := (UncorruptedPages{Machine: machine}).Manifest(); err == nil {
		t.Error("it still offers its snapshot")
	}

	next := Loader{cfg: LoaderConfig{Dir: dir, Logger: logger}}
	next.note, err = dir.Corruption()
	must(t, err)
	for snapshot, trusted := range map[uint64]bool{10: true, 11: false} {
		damage := next.checkCorruptionNote(snapshot)
		if (damage == nil) != trusted {
			t.Errorf("the snapshot of index %d: %v", snapshot, damage)
		}
	}
}
