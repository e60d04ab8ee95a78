package node

import (
	"context"

	"github.com/ballastdb/ballast/internal/diskspace"
	"github.com/ballastdb/ballast/internal/wait"
)

// reclaimWhenLow removes expired history at once while the disk is low, until ctx ends.
func (bf *backfilling) reclaimWhenLow(ctx context.Context) {
	for wait.For(ctx, spaceTick) == nil {
		if bf.room.space.State().Level >= diskspace.Low {
			bf.machine.ReclaimEarly()
		}
	}
}
