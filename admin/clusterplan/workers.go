package clusterplan

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/ballastdb/ballast/workers/workersfile"
)

type (
	// Worker has an operator's settings for one worker.
	Worker = workersfile.Section
	// Workers has the settings by the workers' names.
	Workers = workersfile.Sections
)

// Names in a plan of the two workers that use the archive.
var (
	Archive      = workersfile.Archive
	TrialRestore = workersfile.TrialRestore
)

// workersFile keeps the settings for runs that name none.
const workersFile = "secrets/workers.json"

func plannedWorkers(dir string) (workers Workers, err error) {
	if err := readJSON(filepath.Join(dir, workersFile), &workers); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return workers, nil
}

// hostsOf returns the hosts of a worker: none if it is not planned. By default, the workers are
// spread over the first three members' hosts, so that a further host moves none of them.
func hostsOf(all Workers, name string, members []string) []string {
	w, planned := all[name]
	if !planned || len(w.Hosts) > 0 {
		return w.Hosts
	}
	i := workersfile.KindIndex(name)
	n := min(len(members), 3)
	return slices.Compact([]string{members[i%n], members[(i+1)%n]})
}
