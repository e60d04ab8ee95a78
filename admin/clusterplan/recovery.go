package clusterplan

import (
	"path/filepath"
	"regexp"
	"strings"

	"github.com/ballastdb/ballast/internal/workerkind"
)

// Recovery has what a restore needs from a plan.
type Recovery struct {
	// Archive has the settings with which a host reads the archive, and Identities the files that
	// decrypt it there. The target is empty if the plan has no archive.
	Archive    Worker
	Identities []string

	// The other fields are for ballast cluster finish-restore, so their paths lead into the plan.

	// Env has the variables with which workers reach the archive, the database and the cards.
	Env           map[string]string
	IdentityFiles []string
	// Database is the sink's connection string, or empty. Schema is empty for the default.
	Database, Schema string
	// Processor has the values of the flags that name the top-up worker's handlers.
	Processor map[string]string
}

// Recovery returns the settings for a restore of the plan in dir.
func (p Plan) Recovery(dir string) (r Recovery, err error) {
	workers, err := plannedWorkers(dir)
	if err == nil {
		workers, err = p.place(workers)
	}
	if err != nil {
		return r, err
	}
	path := func(worker, file string) string {
		if filepath.IsAbs(file) {
			return file
		}
		return filepath.Join(dir, p.folderOf(hostsOf(workers, worker, p.Hosts)[0]), WorkersFolder, worker, file)
	}
	topUp, postgres := workerkind.Of(workerkind.TopUp).Service, workerkind.Of(workerkind.Postgres).Service
	r.Env = map[string]string{}
	for _, name := range []string{postgres, topUp, TrialRestore} {
		for variable, value := range workers[name].Env {
			if workers[name].Files[value] != nil { // such as AWS_CA_BUNDLE
				value = path(name, value)
			}
			r.Env[variable] = value
		}
	}
	r.Archive = workers[TrialRestore]
	for _, match := range regexp.MustCompile(`--identity[=\s]+(\S+)`).FindAllStringSubmatch(r.Archive.Flags, -1) {
		r.Identities = append(r.Identities, match[1])
		r.IdentityFiles = append(r.IdentityFiles, path(TrialRestore, match[1]))
	}
	sink := workers[postgres]
	r.Database, r.Schema = sink.Target, sink.Flag("schema")
	for file := range sink.Files { // such as sslrootcert=ca.pem
		r.Database = strings.ReplaceAll(r.Database, "="+file, "="+path(postgres, file))
	}
	if w, planned := workers[topUp]; planned {
		r.Processor = map[string]string{"processor": w.Target, "secret-file": path(topUp, SecretFile)}
		if strings.Contains(w.Flags, "--allow-http") {
			r.Processor["allow-http"] = "true"
		}
		if file := w.Flag("authorization-file"); file != "" {
			r.Processor["authorization-file"] = path(topUp, file)
		}
	}
	return r, nil
}
