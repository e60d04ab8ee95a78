package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/internal/resources"
	"github.com/ballastdb/ballast/internal/vfs"
	"github.com/ballastdb/ballast/server/config"
)

// If the disk fills up between two checks, a write gets parts of the reserve at once. Then it waits
// until the member stops. Nothing is applied meanwhile.
func TestWriteFindsRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, free := vfs.NewMem(), uint64(1<<30)
		n := newNode(Options{Logger: hclog.NewNullLogger()})
		n.room.space = resources.NewDiskMonitor(resources.DiskConfig{
			FS: disk, Dir: "/", Low: 8 << 20, Reserve: 4 << 20, Logger: n.Logger,
			Measure: func() (uint64, uint64, error) { return free, 1 << 30, nil },
		})
		for range 4 {
			n.room.space.Check()
		}
		began := time.Now()
		n.room.awaitRoom()
		free = 0
		for _, left := range []uint64{3 << 20, 2 << 20, 1 << 20, 0} {
			if err := n.room.findRoom(unix.ENOSPC); err != nil || n.room.space.State().Reserved != left || time.Since(began) > 0 {
				t.Fatalf("%v; %d are left, want %d, after %v", err, n.room.space.State().Reserved, left, time.Since(began))
			}
		}
		if err := n.room.findRoom(unix.ENOSPC); err != nil || time.Since(began) != fullTick {
			t.Fatalf("without a reserve: %v after %v", err, time.Since(began))
		}
		applying := make(chan struct{})
		go func() {
			n.room.awaitRoom()
			close(applying)
		}()
		synctest.Wait()
		select {
		case <-applying:
			t.Fatal("it applies on a full disk")
		default:
		}
		n.room.stopWaiting()
		<-applying
		if err := n.room.findRoom(unix.ENOSPC); !errors.Is(err, errStopping) {
			t.Errorf("it stops: %v", err)
		}
		n.room.fatal(errStopping) // must not call Options.Fatal, which is nil
	})
}

// On a completely full disk, a start waits for room and tells the service manager. It continues by
// itself, and can be stopped meanwhile.
func TestStartWaitsForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(Options{Config: config.Config{DataDir: "/d"}, Logger: hclog.NewNullLogger()})
		full := fmt.Errorf("count the boot: %w", unix.ENOSPC)
		said := map[string]bool{}
		write := func() error {
			said[n.startProgress()] = true
			if len(said) < 4 {
				return full
			}
			return nil
		}
		if err := n.room.whenRoom(t.Context(), write); err != nil {
			t.Fatal(err)
		}
		if text := n.startProgress(); strings.Contains(text, "room") {
			t.Errorf("with room it says %q", text)
		}
		delete(said, n.startProgress())
		for text := range said { // texts differ, because systemd extends the timeout only when the progress changes
			if !strings.Contains(text, "waiting for room on the disk of /d, which is full") {
				t.Errorf("it says %q", text)
			}
		}
		ctx, stop := context.WithCancel(t.Context())
		stopAndFail := func() error {
			stop()
			return full
		}
		if err := n.room.whenRoom(ctx, stopAndFail); !errors.Is(err, context.Canceled) {
			t.Errorf("stopped: %v", err)
		}
	})
}
