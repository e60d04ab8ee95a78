package clusterplan

import (
	"context"
	"fmt"
	"strings"
)

// checkWorkers returns an error unless each planned worker has a process for each of its hosts.
func (f *Former) checkWorkers(ctx context.Context) error {
	if len(f.workers) == 0 {
		return nil
	}
	answer, err := f.client.Operator().Workers(ctx)
	if err != nil {
		return err
	}
	running := map[string]int{}
	for _, w := range answer.GetWorkers() {
		running[w.GetKind()] = max(running[w.GetKind()], len(w.GetProcesses()))
	}
	for _, k := range kinds {
		if hosts := f.workers.hostsOf(k.name, f.plan.Hosts); running[k.reported] < len(hosts) {
			return fmt.Errorf("%s runs on %d of %d hosts: see journalctl -u ballast-%[1]s on %[4]s",
				k.name, running[k.reported], len(hosts), strings.Join(hosts, " and "))
		}
	}
	return nil
}
