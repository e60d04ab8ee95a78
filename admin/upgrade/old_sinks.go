package upgrade

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/doctor"
)

// sinkKinds are the workers that stop at a kind of entry that they do not know.
var sinkKinds = []string{workerkind.Postgres, workerkind.Kafka, workerkind.NATS, workerkind.Webhook}

// OldSinks names the sinks that do not know the entry balance_recovered, and says what to do. It
// returns "" if there are none.
func OldSinks(list *ballastv1.ListWorkersResponse) string {
	var old []string
	for _, worker := range list.GetWorkers() {
		for _, p := range worker.GetProcesses() {
			if slices.Contains(sinkKinds, worker.GetKind()) && !knowsRecoveries(p.GetVersion()) {
				old = append(old, fmt.Sprintf("%s %s runs %s on %s", worker.GetKind(), worker.GetName(), doctor.WorkerVersion(p), p.GetHost()))
			}
		}
	}
	if len(old) == 0 {
		return ""
	}
	return fmt.Sprintf("cluster version %d brings the entry balance_recovered, and an older sink that reads all kinds of entries "+
		"stops there until it is upgraded. Upgrade these sinks: %s", feature.Recoveries, strings.Join(old, "; "))
}

// knowsRecoveries relies on the rule that release 0.N.0 brings cluster version N.
func knowsRecoveries(version string) bool {
	var major, minor int
	_, _ = fmt.Sscanf(version, "%d.%d", &major, &minor) // the oldest sinks report no version
	return major > 0 || minor >= feature.Recoveries
}

// warnOfOldSinks is for an upgrade that does not wait for the workers. So it is silent if they
// cannot be listed.
func (w *rollout) warnOfOldSinks(ctx context.Context, v *view) {
	if v.clusterVersion >= feature.Recoveries || !knowsRecoveries(w.To) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	list, _ := w.cluster.Workers(ctx)
	if old := OldSinks(list); old != "" {
		w.Say(old)
	}
}
