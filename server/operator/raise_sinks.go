package operator

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/wait"
	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// A sink of 0.14.0 does not know the entries of cluster version 14. It would pass on a write-off as
// a payment, for example, and nothing corrects that later. So the raise waits for newer sinks.

// sinkKinds are the workers that pass on what entries say.
var sinkKinds = []string{workerkind.Postgres, workerkind.Kafka, workerkind.NATS, workerkind.Webhook}

// checkSinks refuses the raise to version 14 while a sink of an older release runs.
func (o *Service) checkSinks(ctx context.Context, before, wanted uint32) *outcome.Failure {
	if before >= format.Version14 || wanted < format.Version14 || o.workers == nil {
		return nil
	}
	var old []string
	for _, sink := range o.workers.awaitSinks(ctx) {
		for _, p := range sink.GetProcesses() {
			var minor int
			if n, _ := fmt.Sscanf(p.GetVersion(), "0.%d", &minor); n == 1 && minor < 15 {
				old = append(old, fmt.Sprintf("%s %s runs %s on %s", sink.GetKind(), sink.GetName(), p.GetVersion(), p.GetHost()))
			}
		}
	}
	if len(old) == 0 {
		return nil
	}
	return outcome.Precondition("nothing was raised, because older sinks would misread the entries of cluster version %d, and pass on a "+
		"write-off as a payment. Upgrade or stop these sinks, and raise again: %s. To raise anyway: ballast cluster raise-version %[1]d",
		wanted, strings.Join(old, "; "))
}

// awaitSinks returns the sinks. An upgrade ends with a new leader, so this gives silent sinks the
// time for two reports. A sink that stays silent may have been abandoned long ago.
func (w *Workers) awaitSinks(ctx context.Context) []*ballastv1.Worker {
	patience := 2 * workerkind.Interval
	if deadline, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(deadline)/2) // leave time for the raise
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for w.leads() {
		list := w.list()
		sinks := slices.DeleteFunc(list.GetWorkers(), func(v *ballastv1.Worker) bool { return !slices.Contains(sinkKinds, v.GetKind()) })
		hasSilent := slices.ContainsFunc(sinks, func(v *ballastv1.Worker) bool { return len(v.GetProcesses()) == 0 })
		if !list.GetIncomplete() || !hasSilent || wait.For(ctx, patience/8) != nil {
			return sinks
		}
	}
	return nil
}
