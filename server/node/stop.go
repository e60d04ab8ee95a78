package node

import (
	"context"
	"fmt"
)

// stop stops the member in order, within Config.ShutdownTimeout. It accepts nothing new, hands
// leadership to another member, and answers what was accepted. Then it stops all parts in reverse
// order of their start. If the member is pausing or reloading, its process goes on.
func (n *node) stop(pausing bool) error {
	n.Logger.Info("stopping", "timeout", n.Config.ShutdownTimeout.String())
	ctx, cancel := context.WithTimeout(context.Background(), n.Config.ShutdownTimeout)
	defer cancel()
	if !pausing { // the service manager would wait for the process to end
		n.Systemd.Stopping()
	}
	n.room.StopWaiting()
	n.leadership.handOver(ctx)
	n.gate.Close()
	n.proposing.drain(ctx)
	if err := n.undo.unwind(ctx); err != nil {
		return fmt.Errorf("stop: %w", err)
	}
	n.Logger.Info("stopped in order")
	return nil
}
