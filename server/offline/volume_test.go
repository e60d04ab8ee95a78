package offline

import (
	"os"
	"path/filepath"
	"testing"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
	"github.com/ballastdb/ballast/server/datadir"
	"github.com/ballastdb/ballast/server/logstore"
)

// volumeTest opens one data directory again and again, as a member does that crashes.
type volumeTest struct {
	*testing.T
	dir, logKind string
	member       NewMember
}

func newVolumeTest(t *testing.T, logKind string) volumeTest {
	return volumeTest{t, filepath.Join(t.TempDir(), "data"), logKind, NewMember{ClusterID: uuid.New(), Name: "a"}}
}

func (t volumeTest) must(err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (t volumeTest) open(want raftv1.Stage) *Volume {
	t.Helper()
	v, err := OpenVolume(t.dir, t.member, t.logKind, hclog.NewNullLogger())
	t.must(err)
	if got, err := v.Stage(); got != want {
		t.Fatalf("the volume is at %s (%v), want %s", got, err, want)
	}
	return v
}

func TestAVolumeContinuesAfterEveryCrash(t *testing.T) {
	for _, kind := range []string{"wal", "boltdb"} {
		vt := newVolumeTest(t, kind)
		forgotten, first := vt.open(raftv1.Stage_STAGE_BLANK), vt.open(raftv1.Stage_STAGE_BLANK)
		if forgotten.Identity().Incarnation == first.Identity().Incarnation {
			t.Error("two starts on an empty volume have the same incarnation")
		}
		vt.must(first.Prepare(0))
		vt.must(vt.open(raftv1.Stage_STAGE_PREPARED).Prepare(7))
		v := vt.open(raftv1.Stage_STAGE_PREPARED)
		if got := v.Identity(); got.Incarnation != first.Identity().Incarnation || got.RecoveryEpoch != 7 {
			t.Errorf("prepared as %+v, and opened as %+v", first.Identity(), got)
		}
		// Found is cut short after its first write.
		vt.must(v.whileUnused(func(_ *datadir.Dir, log *logstore.Store) error { return log.SetUint64([]byte(logstore.TermKey), 1) }))
		vt.must(vt.open(raftv1.Stage_STAGE_PREPARED).Found([]raft.Server{{ID: "a", Address: "a:1"}}))
		if v := vt.open(raftv1.Stage_STAGE_STARTED); v.Prepare(8) == nil || v.Found(nil) == nil {
			t.Error("a volume with a log entry was written again")
		}
	}
}

func TestOnlyAnUnusedVolumeCountsAsBlank(t *testing.T) {
	for name, use := range map[string]func(volumeTest) error{
		"raft has run": func(vt volumeTest) error {
			dir, err := datadir.Open(vt.dir)
			vt.must(err)
			return dir.Close()
		},
		"it has a snapshot":     func(vt volumeTest) error { return os.WriteFile(filepath.Join(vt.dir, "snapshots", "a"), nil, 0o600) },
		"its identity is lost":  func(vt volumeTest) error { return os.Remove(filepath.Join(vt.dir, "identity")) },
		"its log is lost":       func(vt volumeTest) error { return os.RemoveAll(filepath.Join(vt.dir, "raft")) },
		"its parent is missing": func(vt volumeTest) error { return os.RemoveAll(filepath.Dir(vt.dir)) },
	} {
		t.Run(name, func(t *testing.T) {
			vt := newVolumeTest(t, "wal")
			vt.must(vt.open(raftv1.Stage_STAGE_BLANK).Prepare(0))
			vt.must(use(vt))
			vt.open(raftv1.Stage_STAGE_STARTED)
		})
	}
}
