package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const (
	scripts = "tests/rehearsal"
	// cache has the images, and what each job has left: its dist/, logs and timelines.
	cache = ".cache/rehearsal"
	// inside is where a root has the scripts, and the files through which steps set variables.
	inside = "/opt/rehearsal"
	// workspace is where GitHub's runners put the checkout. It exists only inside a job's root.
	workspace = "/home/runner/work/ballast"
)

// inherited are the variables that a step takes from this machine: how to reach the registries of
// packages, and where the bank's data is.
var inherited = []string{
	"GOPROXY", "http_proxy", "https_proxy", "no_proxy", "SSL_CERT_FILE", "CURL_CA_BUNDLE", "NODE_EXTRA_CA_CERTS", "BALLAST_BANK_DATA",
}

// machine is the root in which one job runs.
type machine struct {
	job  job
	root string
	env  map[string]string
}

// rehearse runs a job's steps in a new root, up to the first that fails.
func rehearse(ctx context.Context, j job, tag string) (err error) {
	private, err := os.MkdirTemp("", "ballast-rehearsal-") // this machine's other users must not reach the root
	if err != nil {
		return err
	}
	root := filepath.Join(private, "root")
	m := machine{job: j, root: root, env: environment(j, tag)}
	defer func() { err = errors.Join(err, m.keepResults(context.WithoutCancel(ctx)), os.RemoveAll(private)) }()
	fmt.Printf("\n#### %s: a fresh root like %s\n", j.name, j.image())
	if err := command(ctx, scripts+"/image.sh", j.image(), cache, root).Run(); err != nil {
		return fmt.Errorf("making its root: %w", err)
	}
	for _, s := range j.Steps {
		fmt.Printf("\n#### %s: %s\n", j.name, s.title())
		if err := m.run(ctx, s); err != nil {
			return fmt.Errorf("step %q: %w", s.title(), err)
		}
	}
	return nil
}

// environment returns the variables that GitHub and the image give a job.
func environment(j job, tag string) map[string]string {
	env := map[string]string{
		"CI": "true", "GITHUB_ACTIONS": "true", "GITHUB_ACTOR": "maintainer", "GITHUB_REPOSITORY_OWNER": "BallastDB",
		"GITHUB_REF_TYPE": "tag", "GITHUB_REF_NAME": tag,
		"GITHUB_WORKSPACE": workspace, "GITHUB_ENV": inside + "/step/env", "GITHUB_PATH": inside + "/step/path",
		"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "npm_config_audit": "false",
	}
	if j.Container.Image == "" {
		maps.Copy(env, map[string]string{"HOME": "/home/runner", "USER": "runner", "LANG": "C.UTF-8", "XDG_RUNTIME_DIR": "/run/user/1001"})
	} else {
		maps.Copy(env, map[string]string{"HOME": "/github/home", "GOPATH": "/go", "GOTOOLCHAIN": "local"})
		env["PATH"] = "/go/bin:/usr/local/go/bin:" + env["PATH"]
	}
	for _, name := range inherited {
		if value, isSet := os.LookupEnv(name); isSet {
			env[name] = value
		}
	}
	maps.Copy(env, j.Env)
	return env
}

// run runs one step. A step that uploads has no network.
func (m machine) run(ctx context.Context, s step) error {
	env := maps.Clone(m.env)
	maps.Copy(env, s.Env)
	shell, flags := "sh", []string{"RUN_AS=root"} // as GitHub runs a script in a container
	if m.job.Container.Image == "" {
		shell, flags = "bash", []string{"RUN_AS=runner", "SHM_OPTIONS=size=50%"}
	}
	words := []string{shell, "-e", "-c", s.Run}
	switch {
	case s.Uses != "":
		words = []string{inside + "/actions.sh", s.Uses}
		for name, value := range s.With {
			env["INPUT_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_"))] = value
		}
	case s.uploads():
		flags = append(flags, "OFFLINE=1")
		env["BASH_ENV"] = inside + "/uploads.sh"
	}
	args := []string{m.root, "env", "--ignore-environment", "--chdir=" + workspace}
	for name, value := range env {
		args = append(args, name+"="+value)
	}
	enter := command(ctx, scripts+"/enter.sh", append(args, words...)...)
	enter.Env = append(os.Environ(), flags...)
	if err := enter.Run(); err != nil {
		return err
	}
	return m.takeVariables()
}

// takeVariables keeps the variables and the folders of PATH that a step has set for later steps.
func (m machine) takeVariables() error {
	variables, envErr := m.takeLines(m.env["GITHUB_ENV"])
	for _, line := range variables {
		name, value, _ := strings.Cut(line, "=")
		m.env[name] = value
	}
	folders, pathErr := m.takeLines(m.env["GITHUB_PATH"])
	for _, folder := range folders {
		m.env["PATH"] = folder + ":" + m.env["PATH"]
	}
	return errors.Join(envErr, pathErr)
}

// takeLines reads a file of the root, and empties it.
func (m machine) takeLines(name string) ([]string, error) {
	path := filepath.Join(m.root, name)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }), os.Truncate(path, 0)
}

// keepResults copies what a job has built or logged to the cache.
func (m machine) keepResults(ctx context.Context) error {
	const script = `shopt -s nullglob; rm -rf "$1"; mkdir -p "$1"; for f in "$0"/{dist,.cache/{*.out,sim}}; do
		[[ ! -e $f ]] || cp -r "$f" "$1/"; done`
	return command(ctx, "bash", "-ec", script, filepath.Join(m.root, workspace), filepath.Join(cache, "jobs", m.job.name)).Run()
}

func command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	return cmd
}
