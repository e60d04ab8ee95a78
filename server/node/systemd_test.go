package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/ballastdb/ballast/server/config"
)

// On a completely full disk, a start waits for room and tells the service manager. It continues by
// itself, and can be stopped meanwhile.
func TestStartWaitsForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(Options{Config: config.Config{DataDir: "/d"}, Logger: hclog.NewNullLogger()})
		full := fmt.Errorf("increase the boot counter: %w", unix.ENOSPC)
		said := map[string]bool{}
		write := func() error {
			said[n.startProgress()] = true
			if len(said) < 4 {
				return full
			}
			return nil
		}
		if err := n.room.WhenRoom(t.Context(), write); err != nil {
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
		if err := n.room.WhenRoom(ctx, stopAndFail); !errors.Is(err, context.Canceled) {
			t.Errorf("stopped: %v", err)
		}
	})
}
