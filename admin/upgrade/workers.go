package upgrade

import (
	"context"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/doctor"
)

// restartWorkers also restarts the units of 0.14.0, and starts no unit that is stopped.
const restartWorkers = "systemctl try-restart 'ballast-*'"

// workerStep is step for the workers. They come before the cluster version, which may bring kinds
// of entries that an old worker does not know.
func (w *rollout) workerStep(ctx context.Context) (wait *string, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	list, err := w.cluster.Workers(ctx)
	switch {
	case final(err):
		return nil, fmt.Errorf("the workers could not be listed: %w", err)
	case err != nil:
		return new(fmt.Sprintf("the workers could not be listed yet: %v", err)), nil
	}
	for _, worker := range list.GetWorkers() {
		at := slices.IndexFunc(worker.GetProcesses(), func(p *ballastv1.WorkerProcess) bool { return !is(p.GetVersion(), w.To) })
		name := worker.GetKind() + " " + worker.GetName()
		if !workerkind.Of(worker.GetKind()).Known() {
			if at >= 0 {
				w.warnOfUnknownSink(name, worker.GetProcesses()[at])
			}
			continue
		}
		if at >= 0 {
			old := worker.GetProcesses()[at]
			w.toldWorker, w.goesBack = name, w.goesBack || isOlder(w.To, old.GetVersion())
			return new(fmt.Sprintf("the worker %s still runs %s; on %s, install %s and run: %s",
				name, doctor.WorkerVersion(old), old.GetHost(), w.To, restartWorkers)), nil
		}
		if name == w.toldWorker && len(worker.GetProcesses()) == 0 {
			return new(fmt.Sprintf("waiting until the worker %s reports version %s", name, w.To)), nil
		}
	}
	if list.GetIncomplete() && len(list.GetWorkers()) > 0 {
		return new("waiting until the new leader has heard from all workers"), nil
	}
	return nil, nil
}

// warnOfUnknownSink speaks once for each sink. The upgrade cannot wait for such a sink: its program
// may have version numbers of its own, and the release may not contain it.
func (w *rollout) warnOfUnknownSink(name string, p *ballastv1.WorkerProcess) {
	if slices.Contains(w.unknownSinks, name) {
		return
	}
	w.unknownSinks = append(w.unknownSinks, name)
	w.Say(fmt.Sprintf("the sink %s runs %s on %s. This program does not know its kind, so the upgrade does not wait for it: "+
		"check that the sink understands the entries of %s", name, p.GetVersion(), p.GetHost(), w.To))
}
