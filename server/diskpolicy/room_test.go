package diskpolicy

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/vfs"
)

// If the disk fills up between two checks, a write gets parts of the reserve at once. Then it waits
// until the member stops. Nothing is applied meanwhile.
func TestWriteFindsRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, free := vfs.NewMem(), uint64(1<<30)
		room := NewRoom(RoomConfig{Logger: hclog.NewNullLogger()})
		room.Space = resources.NewDiskMonitor(resources.DiskConfig{
			FS: disk, Dir: "/", Low: 8 << 20, Reserve: 4 << 20, Logger: room.cfg.Logger,
			Measure: func(string) (uint64, uint64, error) { return free, 1 << 30, nil },
		})
		for range 4 {
			room.Space.Check()
		}
		began := time.Now()
		room.AwaitRoom()
		free = 0
		for _, left := range []uint64{3 << 20, 2 << 20, 1 << 20, 0} {
			if err := room.FindRoom("/")(unix.ENOSPC); err != nil || room.Space.State().Reserved != left || time.Since(began) > 0 {
				t.Fatalf("%v; %d are left, want %d, after %v", err, room.Space.State().Reserved, left, time.Since(began))
			}
		}
		if err := room.FindRoom("/")(unix.ENOSPC); err != nil || time.Since(began) != fullTick {
			t.Fatalf("without a reserve: %v after %v", err, time.Since(began))
		}
		if room.QuotaExceeded() || room.FindRoom("/")(unix.EDQUOT) != nil || !room.QuotaExceeded() {
			t.Fatal("a quota is not told apart from a full disk")
		}
		time.Sleep(quotaFor)
		if room.QuotaExceeded() {
			t.Fatal("the quota is still reported")
		}
		applying := make(chan struct{})
		go func() {
			room.AwaitRoom()
			close(applying)
		}()
		synctest.Wait()
		select {
		case <-applying:
			t.Fatal("it applies on a full disk")
		default:
		}
		room.StopWaiting()
		<-applying
		if err := room.FindRoom("/")(unix.ENOSPC); !errors.Is(err, errStopping) {
			t.Errorf("it stops: %v", err)
		}
		room.Fatal(errStopping) // must not call RoomConfig.Fatal, which is nil
	})
}

func TestBackgroundWorkMustFitOnADiskThatIsNotLowYet(t *testing.T) {
	free := uint64(22 << 20)
	room := NewRoom(RoomConfig{Logger: hclog.NewNullLogger()})
	room.Space = resources.NewDiskMonitor(resources.DiskConfig{
		FS: vfs.NewMem(), Dir: "/", Low: 20 << 20, Logger: room.cfg.Logger,
		Measure: func(string) (uint64, uint64, error) { return free, 300 << 20, nil },
	})
	room.Space.Check()
	if err := room.RoomFor("/")(1 << 20); err != nil {
		t.Errorf("a small write that leaves the disk ample: %v", err)
	}
	free = 100 << 20
	room.Space.Check()
	for mebibytes, want := range map[uint64][2]bool{70: {true, true}, 71: {false, true}, 90: {false, true}, 91: {false, false}} {
		work, snapshot := room.RoomFor("/")(mebibytes<<20), room.RoomForSnapshot(mebibytes<<20)
		if [2]bool{work == nil, snapshot == nil} != want {
			t.Errorf("%d MiB: work that can wait gets %v, and a snapshot gets %v", mebibytes, work, snapshot)
		}
	}
}
