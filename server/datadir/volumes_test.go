package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func wantOtherVolume(t *testing.T, err error) {
	t.Helper()
	if refused, ok := errors.AsType[*RefusedError](err); !ok || refused.Problem != OtherVolume {
		t.Fatalf("got %v, want a refusal of another member's volume", err)
	}
}

func TestTheVolumeOfAnEarlierMemberIsNotOverwritten(t *testing.T) {
	start := func(dir string) error {
		d, err := Open(dir)
		if err != nil {
			return err
		}
		return d.Close()
	}
	old, restored := Layout{mustInit(t)}, Layout{filepath.Join(t.TempDir(), "data")}
	testcheck.Must(t, start(old.root))
	if ownerOf(old.Journal()) == "" {
		t.Skip("this file system has no extended attributes")
	}
	segment, earlier := filepath.Join(old.Journal(), "segment"), time.Now().Add(-time.Hour)
	testcheck.Must(t, errors.Join(os.WriteFile(segment, []byte("the only copy"), fileMode), os.Chtimes(segment, earlier, earlier)))
	identity := testIdentity()
	identity.Incarnation, identity.CreatedAt = uuid.New(), time.Now().Add(-time.Minute)
	testcheck.Must(t, Init(restored.root, identity, createLog))
	testcheck.Must(t, errors.Join(os.Remove(restored.Journal()), os.Symlink(old.Journal(), restored.Journal()))) // as a mount

	before := tree(t, old.root) + tree(t, restored.root)
	wantOtherVolume(t, start(restored.root))
	if tree(t, old.root)+tree(t, restored.root) != before {
		t.Error("the refused start has written")
	}

	testcheck.Must(t, os.WriteFile(segment, []byte("the restored member's"), fileMode)) // the volume is used again
	testcheck.Must(t, start(restored.root))
	testcheck.Must(t, os.Chtimes(segment, earlier, earlier)) // the clock was set back
	testcheck.Must(t, start(restored.root))
}

func TestARestoreRefusesAVolumeThatARebootWouldMount(t *testing.T) {
	table, dir := filepath.Join(t.TempDir(), "fstab"), "/srv/my bank/data"
	testcheck.Must(t, CheckMountTable(table, dir))
	harmless := `# /dev/vdd /srv/my\040bank/data/raft ext4 defaults 0 2
#/dev/vdd /srv/my\040bank/data/raft ext4 defaults 0 2

/dev/vdb /srv/my\040bank/data/ ext4 defaults 0 2
/dev/vdc /srv/my\040bank/data.old/journal ext4 defaults 0 2
`
	testcheck.Must(t, os.WriteFile(table, []byte(harmless), fileMode))
	testcheck.Must(t, CheckMountTable(table, dir))
	testcheck.Must(t, os.WriteFile(table, []byte(harmless+"UUID=1\t/srv/my\\040bank/data/journal ext4"), fileMode))
	wantOtherVolume(t, CheckMountTable(table, dir))
}
