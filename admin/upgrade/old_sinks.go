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

// OldSinks names the sinks that may not know the entry balance_recovered, and says what to do. The
// advice is "" if there are none. running is false if none of them has a process: such a sink may
// have been abandoned long ago, so it must not hold up a raise.
func OldSinks(list *ballastv1.ListWorkersResponse) (advice string, running bool) {
	var old []string
	for _, worker := range list.GetWorkers() {
		if !slices.Contains(sinkKinds, worker.GetKind()) {
			continue
		}
		if len(worker.GetProcesses()) == 0 {
			old = append(old, fmt.Sprintf("%s %s is not running (version unknown)", worker.GetKind(), worker.GetName()))
		}
		for _, p := range worker.GetProcesses() {
			if !knowsRecoveries(p.GetVersion()) {
				running = true
				old = append(old, fmt.Sprintf("%s %s runs %s on %s", worker.GetKind(), worker.GetName(), doctor.WorkerVersion(p), p.GetHost()))
			}
		}
	}
	if len(old) == 0 {
		return "", false
	}
	return fmt.Sprintf("cluster version %d brings the entry balance_recovered, and an older sink that reads all kinds of entries "+
		"stops there until it is upgraded. A webhook sink with the default kinds is safe. Upgrade these sinks: %s",
		feature.Recoveries, strings.Join(old, "; ")), running
}

// knowsRecoveries reports whether a program is of release 0.9.0 or newer. Sinks report their
// release, which says nothing about cluster versions by itself.
func knowsRecoveries(release string) bool {
	const firstMinor = 9
	var major, minor int
	_, _ = fmt.Sscanf(release, "%d.%d", &major, &minor) // the oldest sinks report no release
	return major > 0 || minor >= firstMinor
}

// warnOfOldSinks names the sinks that the upgrade has not waited for. It is silent if they cannot
// be listed.
func (w *rollout) warnOfOldSinks(ctx context.Context, v *view) {
	if v.clusterVersion >= feature.Recoveries || !knowsRecoveries(w.To) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	list, _ := w.cluster.Workers(ctx)
	if old, _ := OldSinks(list); old != "" {
		w.Say(old)
	}
}
