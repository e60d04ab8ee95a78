package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// The history has its own volume, which fills up. The member names it, refuses writes and keeps its
// reserve. It comes back from a restart on the full volume, and goes on when there is room.
func TestTheVolumeOfTheHistoryFillsUp(t *testing.T) {
	if os.Getenv(ownMounts) == "" {
		withOwnMounts(t)
		return
	}
	must(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	b := openBank(t, testcluster.Options{Members: 1, Config: map[string]string{"log_level": "info", "disk_reserve": "4MiB"}})
	m := b.leader()
	b.waitReserve(m, 4<<20)
	must(t, m.Stop(b.ctx()))
	// The volume's root is outside the data directory, so that the filler is outside too.
	journal, volume := filepath.Join(m.DataDir(), "journal"), &testcluster.Member{Dir: t.TempDir()}
	must(t, unix.Mount("none", volume.Dir, "tmpfs", 0, "size=32m"))
	must(t, exec.CommandContext(t.Context(), "cp", "-a", journal, volume.Dir).Run())
	must(t, unix.Mount(filepath.Join(volume.Dir, "journal"), journal, "", unix.MS_BIND, ""))
	t.Cleanup(func() {
		must(t, errors.Join(unix.Unmount(journal, unix.MNT_DETACH), unix.Unmount(volume.Dir, unix.MNT_DETACH)))
	})
	must(t, m.Start())
	l := startLoad(b, "account-0")
	l.goesOn(b)

	// The member writes on until it has noticed, so the room is set again for each look.
	must(t, testcluster.Until(b.ctx(), "it says that room is low", func(ctx context.Context) error {
		leaveFree(t, volume, 3<<20)
		s, err := m.Status(ctx)
		if err == nil && s.GetDisk().GetRoom() != ballastv1.DiskRoom_DISK_ROOM_LOW {
			return fmt.Errorf("it says %v", s.GetDisk())
		}
		return err
	}))
	l.is(b, "writes are refused", func(_ int64, refusals int) bool { return refusals > 0 })
	fillUp(t, volume)
	b.waitRoom(m, ballastv1.DiskRoom_DISK_ROOM_FULL)
	s, err := m.Status(b.ctx())
	must(t, err)
	if d := s.GetDisk(); d.GetVolume() != journal || d.GetSizeBytes() != 32<<20 || d.GetReserveBytes() != 4<<20 {
		t.Errorf("it says %v", d)
	}
	if _, text, err := get(b.ctx(), m, "/metrics"); err != nil || !strings.Contains(text, fmt.Sprintf("fullest=%q", journal)) {
		t.Errorf("the metrics do not name the volume: %v", err)
	}

	// After a start, the member has entries of its log to apply.
	must(t, m.Kill())
	must(t, m.Start())
	logs := func(text string) {
		must(t, testcluster.Until(b.ctx(), "it logs: "+text, func(context.Context) error {
			log, err := os.ReadFile(m.LogPath())
			for line := range strings.Lines(string(log)) {
				if strings.Contains(line, text) && strings.Contains(line, journal) {
					return nil
				}
			}
			return errors.Join(err, errors.New("no such line names the volume"))
		}))
	}
	logs("a write waits for room")
	leaveFree(t, volume, 16<<20)
	logs("stopped waiting for room")
	b.waitRoom(m, ballastv1.DiskRoom_DISK_ROOM_AMPLE)
	l.goesOn(b)
}
