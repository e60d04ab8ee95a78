package clusterplan

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/workerkind"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// settleFor is how long the workers must stay well. A first report comes before any work.
const settleFor = 2 * workerkind.Interval

// awaitWorkers waits until the workers run as planned.
func (f *Former) awaitWorkers(ctx context.Context, list func(context.Context) (*ballastv1.ListWorkersResponse, error)) error {
	if len(f.workers) == 0 {
		return nil
	}
	unwell := time.Now()
	return f.await(ctx, func() error {
		answer, err := list(ctx)
		var warnings []string
		if err == nil {
			warnings, err = f.checkWorkers(answer.GetWorkers())
		}
		if err != nil {
			unwell = time.Now()
			return err
		}
		if time.Since(unwell) < settleFor {
			return errors.New("the workers are running, but must report once more to confirm that they stay up")
		}
		for _, text := range warnings {
			f.Say("warning: " + text)
		}
		return nil
	})
}

// checkWorkers returns an error unless each planned section runs or was stopped on each of its
// hosts, and the archive is written. Other problems are warnings, because a receiver may be
// deployed later.
func (f *Former) checkWorkers(reported []*ballastv1.Worker) (warnings []string, err error) {
	var faults []string
	for _, k := range workerkind.Kinds {
		hosts := hostsOf(f.workers, k.Service, f.plan.Hosts)
		if len(hosts) == 0 {
			continue
		}
		var running []string
		for _, p := range processesOf(k, reported) {
			running = append(running, p.GetHost())
			text := fmt.Sprintf("%s fails on %s: %s", k.Service, p.GetHost(), p.GetProblem())
			switch {
			case p.GetProblem() == "":
			case workerkind.IsStopped(p.GetProblem()):
				warnings = append(warnings, fmt.Sprintf("%s is stopped on %s. To start it, run there: ballast workers start %[1]s",
					k.Service, p.GetHost()))
			case k.Service == Archive && f.workers[Archive].Folder() != "" && !f.plan.InPlace:
				faults = append(faults, text+". If the folder is missing or has another owner, run there: "+
					"install -d -o ballast-archive "+f.workers[Archive].Target+" && systemctl restart ballast-workers")
			case k.Service == Archive, workerkind.HasEnded(p.GetProblem()):
				faults = append(faults, text)
			default:
				warnings = append(warnings, text)
			}
		}
		if len(running) < len(hosts) {
			where := "nowhere"
			if len(running) > 0 {
				where = "only on " + strings.Join(running, " and ")
			}
			faults = append(faults, fmt.Sprintf("%s is planned for %s, but runs %s: see %s",
				k.Service, strings.Join(hosts, " and "), where, f.plan.workersLog()))
		}
	}
	if len(faults) > 0 {
		return nil, errors.New(strings.Join(faults, "; "))
	}
	return warnings, nil
}

// processesOf returns the processes of the worker of this kind that has the most.
func processesOf(k workerkind.Kind, reported []*ballastv1.Worker) (most []*ballastv1.WorkerProcess) {
	for _, w := range reported {
		if w.GetKind() == k.Name && len(w.GetProcesses()) > len(most) {
			most = w.GetProcesses()
		}
	}
	return most
}
