package clusterplan

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/workerkind"
	"github.com/ballastdb/ballast/views/activity"
)

// Recovery has what a restore needs from a plan.
type Recovery struct {
	// Archive has the settings with which the archive is read, and Identities the files that
	// decrypt it. The target is empty if the plan has no archive.
	Archive    Worker
	Identities []string
	// Setup has the shell commands that give ballast dropped its environment on this machine.
	Setup []string
	// IdentityFlags and ProcessorFlags are for ballast dropped. Each flag begins with a space.
	IdentityFlags, ProcessorFlags string
}

// Recovery returns the settings for a restore of the plan in dir.
func (p Plan) Recovery(dir string) (r Recovery, err error) {
	workers, err := plannedWorkers(dir)
	if err == nil {
		workers, err = p.place(workers)
	}
	path := func(worker, file string) string {
		return activity.ShellWord(filepath.Join(dir, p.folderOf(workers.hostsOf(worker, p.Hosts)[0]), "workers", worker, file))
	}
	topUp := workerkind.Of(workerkind.TopUp).Service
	for _, name := range []string{topUp, TrialRestore} {
		w, planned := workers[name]
		if planned && len(w.Env) > 0 {
			r.Setup = append(r.Setup, "set -a; . "+path(name, EnvironmentFile)+"; set +a")
		}
		for _, variable := range slices.Sorted(maps.Keys(w.Env)) {
			if w.Files[w.Env[variable]] != nil { // such as AWS_CA_BUNDLE
				r.Setup = append(r.Setup, "export "+variable+"="+path(name, w.Env[variable]))
			}
		}
	}
	r.Setup = append(r.Setup, ". "+activity.ShellWord(filepath.Join(dir, operatorFolder, "env")))
	r.Archive = workers[TrialRestore]
	for _, match := range regexp.MustCompile(`--identity[=\s]+(\S+)`).FindAllStringSubmatch(r.Archive.Flags, -1) {
		file := activity.ShellWord(match[1])
		if !filepath.IsAbs(match[1]) {
			file = path(TrialRestore, match[1])
		}
		r.Identities, r.IdentityFlags = append(r.Identities, match[1]), r.IdentityFlags+" --identity "+file
	}
	if w, planned := workers[topUp]; planned {
		r.ProcessorFlags = " --processor " + activity.ShellWord(w.Target) + " --secret-file " + path(topUp, secretFile)
		if strings.Contains(w.Flags, "--allow-http") {
			r.ProcessorFlags += " --allow-http"
		}
	}
	return r, err
}
