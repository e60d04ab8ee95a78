package workersfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/postgres"
	"github.com/ballastdb/ballast/internal/workerkind"
)

// Job is a section as a host runs it. Its file names are absolute.
type Job struct {
	// Name is the name of the section.
	Name   string
	Kind   workerkind.Kind
	Target string
	// Args is the command line of ballast that does the job.
	Args []string
	// Env has the section's variables. All others are those of the process.
	Env map[string]string
	// Ignored names the variables with the section's prefix that a section cannot have.
	Ignored []string
	// Err is a mistake in the section. The command finds further mistakes when it starts.
	Err error
}

// Flag returns the value of one of the job's flags, or "".
func (j Job) Flag(name string) string { return flagIn(j.Args, name) }

// Load reads the file that a host runs, and returns a job for each section. It returns an error
// only if the mistake belongs to no worker. getenv returns the process's credentials.
func Load(path string, getenv func(string) string) ([]Job, error) {
	all, mistakes, err := decode(path)
	if err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	mistakes[TrialRestore] = cmp.Or(mistakes[TrialRestore], all.addTrial())
	var jobs []Job
	for _, name := range slices.Sorted(maps.Keys(all)) {
		p := &place{Section: all[name], dir: dir, getenv: getenv}
		if p.Elsewhere {
			continue
		}
		if p.Command == nil {
			p.kind = workerkind.Kinds[KindIndex(name)]
		} else if p.kind, err = p.commandKind(); err != nil {
			return nil, fmt.Errorf("[%s]: %w", name, err)
		}
		job := p.job()
		job.Name, job.Err = name, cmp.Or(mistakes[name], job.Err)
		jobs = append(jobs, job)
	}
	if jobs == nil {
		return nil, fmt.Errorf("there is no section to run: expected %s", sectionNames())
	}
	return jobs, nil
}

// Variables and keys of a connection string whose values are files.
var (
	fileVariables = []string{
		"SSL_CERT_FILE", "AWS_CA_BUNDLE", "AWS_WEB_IDENTITY_TOKEN_FILE", "PGPASSFILE", "PGSERVICEFILE", "PGSSLCERT", "PGSSLKEY", "PGSSLROOTCERT",
	}
	fileSetting = regexp.MustCompile(`\b(sslrootcert|sslcert|sslkey|passfile|servicefile)\s*=\s*(?:'([^'/][^']*)'|([^\s&'/%][^\s&]*))`)
)

// place finds the files that a section names. All sections share a working directory, so each
// relative name must become absolute.
type place struct {
	Section
	kind   workerkind.Kind
	dir    string
	getenv func(string) string
}

func (p *place) job() (job Job) {
	if p.Command != nil {
		job = p.commandJob()
	} else {
		job = Job{Kind: p.kind, Target: p.target(), Args: p.args(), Err: p.checkWords()}
	}
	job.Err = cmp.Or(job.Err, p.checkEnv(p.kind.Service, slices.Collect(maps.Values(credentialFiles))))
	job.Env, job.Ignored = p.prefixedEnv()
	for name, value := range p.Env {
		switch {
		case strings.HasPrefix(name, "BALLAST_"):
			value = p.credential(name)
		case name == "SSL_CERT_DIR":
			value = p.folders(value)
		case slices.Contains(fileVariables, name) && value != "system":
			value = p.file(value)
		}
		job.Env[name] = value
	}
	if (job.Env["BALLAST_CERT"] == "") != (job.Env["BALLAST_KEY"] == "") {
		job.Err = errors.New("env: give both BALLAST_CERT and BALLAST_KEY, or neither")
	}
	return job
}

func (p *place) args() []string {
	args := strings.Fields(p.kind.Command)
	if p.kind.TargetFlag != "" {
		args = append(args, p.kind.TargetFlag)
	}
	args = append(args, p.target())
	for word := range strings.FieldsSeq(p.kind.Flags + " " + p.Flags) {
		if flag, value, joined := strings.Cut(word, "="); joined && isFileFlag(flag) {
			word = flag + "=" + p.file(value)
		} else if isFileFlag(args[len(args)-1]) {
			word = p.file(word)
		}
		args = append(args, word)
	}
	return args
}

func isFileFlag(word string) bool {
	name, isFlag := strings.CutPrefix(word, "--")
	return isFlag && slices.Contains(fileFlags, name)
}

func (p *place) target() string {
	switch {
	case p.kind.Name == workerkind.Postgres:
		return fileSetting.ReplaceAllStringFunc(p.Target, func(setting string) string {
			parts := fileSetting.FindStringSubmatch(setting)
			if name := parts[2] + parts[3]; name != "system" {
				return postgres.Setting(p.Target, parts[1], p.file(name))
			}
			return setting
		})
	case p.kind.TargetFlag == "" && p.Target != "" && !strings.Contains(p.Target, "://"):
		return p.absolute(p.Target)
	}
	return p.Target
}

// file returns the path for a name: a listed file, one of the section's credentials, its signing
// secret, or else a file beside the file of workers.
func (p *place) file(name string) string {
	if path := p.listed(name); path != "" {
		return path
	}
	switch name := filepath.Clean(name); {
	case credentialFiles[name] != "":
		return cmp.Or(p.credential(credentialFiles[name]), p.absolute(name))
	case name == secretFile && p.kind.Signs:
		return filepath.Join(p.dir, "secrets", p.kind.Service)
	}
	return p.absolute(name)
}

func (p *place) credential(variable string) string {
	if name := p.Env[variable]; name != "" {
		return cmp.Or(p.listed(name), p.absolute(name))
	}
	return p.getenv(variable)
}

func (p *place) listed(name string) string {
	for _, path := range p.Paths {
		if filepath.Base(path) == filepath.Clean(name) {
			return p.absolute(path)
		}
	}
	return ""
}

// folders resolves a list of folders, in which "." means the folders of the listed files.
func (p *place) folders(list string) string {
	var folders []string
	for _, folder := range filepath.SplitList(list) {
		if filepath.Clean(folder) != "." {
			folders = append(folders, p.absolute(folder))
			continue
		}
		for _, path := range p.Paths {
			folders = append(folders, filepath.Dir(p.absolute(path)))
		}
	}
	return strings.Join(slices.Compact(folders), string(filepath.ListSeparator))
}

func (p *place) absolute(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(p.dir, path)
}
