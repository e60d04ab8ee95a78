package client

import (
	"context"

	"github.com/ballastdb/ballast/internal/unindexed"
)

// delaysOthers reports whether a door wants this failure at once, because other calls would wait
// for a retry.
func (f *failure) delaysOthers(ctx context.Context) bool {
	return unindexed.Is(f.code, f.reason) && !f.shared && !unindexed.Retries(ctx)
}
