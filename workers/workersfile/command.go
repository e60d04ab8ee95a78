package workersfile

import (
	"errors"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/workerkind"
)

// commandName matches the name of a section with a command. It becomes a part of file names.
var commandName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,99}$`)

// commandKind returns the kind of worker that the section's command runs.
func (w Section) commandKind() (workerkind.Kind, error) {
	for _, k := range workerkind.Kinds {
		if len(w.Command) > 2 && k.Command == strings.Join(w.Command[:2], " ") {
			return k, nil
		}
	}
	return workerkind.Kind{}, errors.New(`command: expected a worker's command with its arguments, such as ["sink", "webhook", ...]`)
}

// commandJob returns the job of a section with a command, which runs as it is written.
func (p *place) commandJob() Job {
	job := Job{Kind: p.kind, Args: p.Command, Target: p.Command[2]}
	if flag, has := strings.CutPrefix(p.kind.TargetFlag, "--"); has {
		job.Target = job.Flag(flag)
	}
	if p.Target != "" || p.Flags != "" {
		job.Err = errors.New("give command, or target and flags, but not both")
	}
	return job
}

// secretVariables are those that a section can also get through its prefix.
var secretVariables = []string{"BALLAST_WEBHOOK_SECRET", "BALLAST_PROCESSOR_SECRET"}

// prefixedEnv returns the variables of the process that begin with the section's prefix, without
// that prefix. ignored names those that one section cannot have.
func (w Section) prefixedEnv() (env map[string]string, ignored []string) {
	env = map[string]string{}
	for _, variable := range os.Environ() {
		if rest, is := strings.CutPrefix(variable, w.EnvPrefix); is && w.EnvPrefix != "" {
			name, value, _ := strings.Cut(rest, "=")
			env[name] = value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		if !isOwn(name) && !slices.Contains(secretVariables, name) {
			ignored = append(ignored, w.EnvPrefix+name)
			delete(env, name)
		}
	}
	return env, ignored
}
