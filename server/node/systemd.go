package node

import (
	"context"
	"fmt"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/health"
)

// startProgress returns a text that changes as long as the start makes progress.
func (n *node) startProgress() string {
	if tries := n.room.FullDiskStarts.Load(); tries > 0 {
		return fmt.Sprintf("waiting for room on the disk of %s, which is full: free some space, but never delete anything in that directory "+
			"(checked %d times)", n.Config.DataDir, tries)
	}
	text := fmt.Sprintf("starting: step %d.%d", n.buildStep.Load(), n.parts.loader.Steps.Load())
	if i := n.parts.loader.Loading.Facts(); i != nil {
		text += fmt.Sprintf(", %d of %d pages of the latest snapshot loaded", i.PagesDone, i.PagesTotal)
	}
	return text
}

// watchPulse tells the service manager regularly what the member is doing and that it is alive.
func (sv *services) watchPulse() error {
	p := &health.Pulse{Raft: sv.raft, Batches: sv.countingFSM.batches}
	sv.spawn("end the watch over the member's pulse", func(ctx context.Context) {
		sv.Systemd.Watch(ctx, sv.doing, p.Alive)
	})
	return nil
}

// doing says what the member is doing, as in its status.
func (sv *services) doing() string {
	s, err := sv.operator.Status(context.Background(), &ballastv1.StatusRequest{})
	if err != nil {
		return err.Error()
	}
	return s.GetState()
}
