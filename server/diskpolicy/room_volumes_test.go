package diskpolicy

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/vfs"
)

// roomWithFull returns a Room in which one folder is on a full volume. The rest has 1 GiB free.
func roomWithFull(folder string, logger hclog.Logger) *Room {
	room := NewRoom(RoomConfig{Logger: logger})
	room.Space = resources.NewDiskMonitor(resources.DiskConfig{
		FS: vfs.NewMem(), Dir: "/", Low: 8 << 20, Reserve: 4 << 20, Logger: hclog.NewNullLogger(),
		Find: func(dir string) (resources.Volumes, error) { return resources.Volumes{dir: dir, folder: folder}, nil },
		Measure: func(volume string) (free, size uint64, err error) {
			if volume != folder {
				free = 1 << 30
			}
			return free, 1 << 30, nil
		},
	})
	for range 4 {
		room.Space.Check()
	}
	return room
}

func TestAFileMustFitOnItsOwnVolume(t *testing.T) {
	for _, full := range []string{"journal", "snapshots", "raft", "derived"} {
		synctest.Test(t, func(t *testing.T) {
			room := roomWithFull(full, hclog.NewNullLogger())
			for folder, err := range map[string]error{
				"snapshots": room.RoomForSnapshot(1), "raft": room.RoomToStart(1), "derived": room.RoomFor("derived/index")(1),
			} {
				if (err != nil) != (folder == full) {
					t.Errorf("%s is full, and a write in %s gets %v", full, folder, err)
				}
			}
			for _, err := range []error{room.RoomToTakeIn(), room.RoomForLog()} {
				if err == nil || !strings.Contains(err.Error(), "on the volume of "+full) {
					t.Errorf("%s is full, and data from others gets %v", full, err)
				}
			}
			began := time.Now()
			time.AfterFunc(time.Second, room.StopWaiting)
			room.AwaitRoom()
			if waited := time.Since(began) > 0; waited != (full == "journal") {
				t.Errorf("%s is full, and applying waited: %v", full, waited)
			}
			ctx, stop := context.WithCancel(t.Context())
			stop()
			room.Run(ctx)
			if room.retention.low != (full == "raft") {
				t.Errorf("%s is full, and the log keeps nothing for others: %v", full, room.retention.low)
			}
		})
	}
}

func TestAWaitForRoomIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		room := roomWithFull("journal", hclog.New(&hclog.LoggerOptions{Output: &log}))
		ctx, stop := context.WithCancel(t.Context())
		go room.Run(ctx)
		for began := time.Now(); time.Since(began) < 2*waitLogEvery+time.Second; {
			if err := room.FindRoom("journal")(unix.ENOSPC); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(2 * waitEndsAfter)
		stop()
		synctest.Wait()
		text := log.String()
		lines := strings.Split(strings.TrimSpace(text), "\n")
		if len(lines) != 4 || strings.Count(text, "a write waits for room") != 3 || strings.Count(text, "volume=journal") != 4 ||
			!strings.Contains(lines[3], "stopped waiting") {
			t.Errorf("the log has:\n%s", text)
		}
		if s := room.Space.State(); s.Reserved != s.Reserve {
			t.Errorf("a reserve on another volume was released: %+v", s)
		}
	})
}
