package diskpolicy

import (
	"context"
	"time"

	"github.com/ballastdb/ballast/fsm/upkeep"
	"github.com/ballastdb/ballast/server/logstore"
)

// settingsTick is how often to check whether the settings are known.
const settingsTick = 200 * time.Millisecond

// retainedLog is a log with a retention.
type retainedLog interface{ SetRetention(r logstore.Retention) }

// settingsSource is a state that has the settings.
type settingsSource interface {
	MarkerTerm() uint64
	OnUpkeep(fn func(upkeep.Settings))
}

// TrimLog applies the replicated retention settings to the log as soon as they are known.
func (rm *Room) TrimLog(ctx context.Context, log retainedLog, machine settingsSource, currentTerm func() uint64) {
	rm.retention.mu.Lock()
	rm.retention.log = log
	rm.retention.mu.Unlock()
	trimLog(ctx, &rm.retention, machine, currentTerm)
}

// trimLog waits until this member has applied its leader's first entry, and so everything committed
// before. Until then, it may know only the settings of its latest snapshot or the defaults, and
// could delete log entries that the cluster wants to keep.
func trimLog(ctx context.Context, log retainedLog, machine settingsSource, currentTerm func() uint64) {
	tick := time.NewTicker(settingsTick)
	defer tick.Stop()
	for term := currentTerm(); term == 0 || machine.MarkerTerm() != term; term = currentTerm() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
	machine.OnUpkeep(func(u upkeep.Settings) {
		log.SetRetention(logstore.Retention{Bytes: u.LogRetentionBytes, Age: u.LogRetentionTime, PinBytes: u.LogPinBytes})
	})
}
