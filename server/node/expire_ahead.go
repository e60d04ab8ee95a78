package node

import (
	"context"

	"github.com/ballastdb/ballast/internal/wait"
)

// expireWithLeader lets history expire by the leader's reports while the disk is low, until ctx
// ends. A full disk takes no log and a low one no snapshot, so the expiry might never arrive.
func (mo *monitoring) expireWithLeader(ctx context.Context) {
	for wait.For(ctx, spaceTick) == nil {
		if mo.room.roomToTakeIn() == nil {
			continue
		}
		err := mo.machine.ExpireAhead(mo.progress.ExpiredAtLeader())
		if err != nil {
			mo.Logger.Debug("expired entries stay on the disk for now", "error", err)
		}
	}
}
