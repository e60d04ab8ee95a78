package node

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/wait"
)

// logShedding logs when this member begins to shed work, and when that has ended.
func logShedding(ctx context.Context, failures *callfailures.Counter, logger hclog.Logger) {
	var logged bool
	var before uint64 // the total when the last shedding ended
	for wait.For(ctx, wait.UntilTick(time.Second)) == nil {
		streak, goesOn := failures.Shedding()
		switch {
		case goesOn && !logged:
			logger.Warn("this member has begun to shed calls or connections: see docs/runbooks/overload.md", "latest_host", streak.Host)
		case logged && !goesOn:
			logger.Info("this member has stopped shedding", "shed", streak.Total-before)
			before = streak.Total
		}
		logged = goesOn
	}
}
