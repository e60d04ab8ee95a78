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

// newKind is a kind of entry that a cluster version has added. firstMinor names the first release,
// 0.N.0, that knows it. Sinks report their release, which says nothing about cluster versions by
// itself.
type newKind struct {
	name       string
	version    uint32
	firstMinor int
}

// newKinds has the newest kind first.
var newKinds = []newKind{{"top_up_held_back", feature.HeldBackTopUps, 12}, {"balance_recovered", feature.Recoveries, 9}}

// isKnownTo reports whether the programs of a release know the kind.
func (k newKind) isKnownTo(release string) bool {
	var major, minor int
	_, _ = fmt.Sscanf(release, "%d.%d", &major, &minor) // the oldest sinks report no release
	return major > 0 || minor >= k.firstMinor
}

// kindOfRaise returns the newest kind that a raise from one cluster version to another brings.
func kindOfRaise(from, to uint32) (_ newKind, ok bool) {
	for _, k := range newKinds {
		if from < k.version && k.version <= to {
			return k, true
		}
	}
	return newKind{}, false
}

// StopsOldSinks reports whether a raise from one cluster version to another brings a kind of entry.
func StopsOldSinks(from, to uint32) bool {
	_, ok := kindOfRaise(from, to)
	return ok
}

// OldSinks names the sinks that may not know an entry which a raise brings, and says what to do.
// The advice is "" if there are none. running is false if none of them has a process: such a sink
// may have been abandoned long ago, so it must not hold up a raise.
func OldSinks(list *ballastv1.ListWorkersResponse, from, to uint32) (advice string, running bool) {
	kind, ok := kindOfRaise(from, to)
	if !ok {
		return "", false
	}
	var old []string
	for _, worker := range list.GetWorkers() {
		if !slices.Contains(sinkKinds, worker.GetKind()) {
			continue
		}
		if len(worker.GetProcesses()) == 0 {
			old = append(old, fmt.Sprintf("%s %s is not running (version unknown)", worker.GetKind(), worker.GetName()))
		}
		for _, p := range worker.GetProcesses() {
			if !kind.isKnownTo(p.GetVersion()) {
				running = true
				old = append(old, fmt.Sprintf("%s %s runs %s on %s", worker.GetKind(), worker.GetName(), doctor.WorkerVersion(p), p.GetHost()))
			}
		}
	}
	if len(old) == 0 {
		return "", false
	}
	return fmt.Sprintf("cluster version %d brings the entry %s, and an older sink that reads all kinds of entries "+
		"stops there until it is upgraded. A webhook sink with the default kinds is safe. Upgrade these sinks: %s",
		kind.version, kind.name, strings.Join(old, "; ")), running
}

// warnOfOldSinks names the sinks that the upgrade has not waited for. It is silent if they cannot
// be listed.
func (w *rollout) warnOfOldSinks(ctx context.Context, v *view) {
	newest := slices.IndexFunc(newKinds, func(k newKind) bool { return k.isKnownTo(w.To) })
	if newest < 0 || v.clusterVersion >= newKinds[newest].version {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	list, _ := w.cluster.Workers(ctx)
	if old, _ := OldSinks(list, v.clusterVersion, newKinds[newest].version); old != "" {
		w.Say(old)
	}
}
