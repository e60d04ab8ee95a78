package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/netns"
	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// shortened has arguments for the README's commands that take minutes. CI runs the tests in full.
var shortened = map[string]string{
	"make test":     "ARGS=./internal/quantity",
	"make test-all": "ARGS=./internal/quantity",
	"make demo":     "ARGS=--load=3s",
}

// TestReadmeInAFreshClone types every command of the README into one shell, in a copy of the
// source. It has no network: Go and npm use their caches, and pip the packages that Python has.
func TestReadmeInAFreshClone(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	python := pythonWith(t, "httptools, hatchling, venv, ensurepip")
	if _, err := os.Stat(typeScriptCompiler); err != nil {
		t.Skip("run `npm ci --prefix sdk/typescript` to run this test")
	}
	if exec.CommandContext(t.Context(), "git", "rev-parse").Run() != nil {
		t.Skip("install git, and run this test in a clone")
	}
	if !netns.Enter(t) {
		return
	}
	clone := t.TempDir()
	env := offline(t, python)
	const files = "git ls-files -z --cached --others --exclude-standard"
	bash(t, repository, env, files+" | tar -c --null --ignore-failed-read -T - | tar -x -C "+clone)
	text, err := os.ReadFile(filepath.Join(clone, "README.md"))
	must(t, err)
	firstScreen := strings.Join(strings.Split(string(text), "\n")[:20], "\n")
	if !strings.Contains(firstScreen, "\nmake run ") || !strings.Contains(firstScreen, "\nmake test ") {
		t.Errorf("the first screen lacks make run or make test:\n%s", firstScreen)
	}

	transcript := filepath.Join(t.TempDir(), "transcript")
	var script, shown string
	for _, block := range codeBlock.FindAllStringSubmatch(string(text), -1) {
		language, content := block[2], block[3]
		if name := fileComment.FindStringSubmatch(content); name != nil {
			must(t, os.WriteFile(filepath.Join(clone, name[1]), []byte(content), 0o644))
		}
		switch language {
		case "sh":
			for line := range strings.Lines(content) {
				command, _, _ := strings.Cut(line, " #")
				if command = strings.TrimSpace(command); command == "make run" {
					makeRun(t, clone, env)
				} else {
					script += fmt.Sprintf("{ %s %s; } || exit\n", command, shortened[command])
				}
			}
		case "console":
			shown += content
			for _, command := range shownCommand.FindAllStringSubmatch(content, -1) {
				script += fmt.Sprintf("{ cat <<'END'\n%sEND\n%s\n} >>%s 2>&1\n", command[0], command[1], transcript)
			}
		}
	}
	bash(t, clone, env, script)
	printed, err := os.ReadFile(transcript)
	must(t, err)
	if string(printed) != shown {
		t.Errorf("the README shows\n%s\nbut the commands print\n%s", shown, printed)
	}
}

// offline returns the environment of a reader whose installers need no network.
func offline(t *testing.T, python string) []string {
	t.Helper()
	packages := bash(t, "", nil, python+` -c 'import httptools; print(httptools.__path__[0])'`)
	env := slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "BALLAST_") || strings.HasPrefix(variable, "MAKE") || strings.HasPrefix(variable, "ARGS=")
	})
	return append(
		env,
		"PATH="+filepath.Dir(python)+":"+os.Getenv("PATH"), "NO_COLOR=1", "GOPROXY=off",
		"npm_config_offline=true", "npm_config_audit=false",
		"PYTHONPATH="+filepath.Dir(strings.TrimSpace(packages)), "PIP_NO_INDEX=1",
		"PIP_NO_BUILD_ISOLATION=0", // to pip, 0 means without isolation
	)
}

// makeRun runs `make run` until the end of the test. It returns when the cluster answers.
func makeRun(t *testing.T, clone string, env []string) {
	t.Helper()
	bash(t, clone, env, "make build") // which has no time limit here
	program, err := exec.LookPath("make")
	must(t, err)
	log := filepath.Join(t.TempDir(), "log")
	running, err := childproc.Start(childproc.Spec{Path: program, Args: []string{"run"}, Dir: clone, Env: env, LogFile: log})
	must(t, err)
	t.Cleanup(func() {
		if running.Stop(patience); t.Failed() {
			t.Logf("make run:\n%s", childproc.Tail(log))
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, testcluster.Until(ctx, "make run says that the cluster runs", func(context.Context) error {
		text, err := os.ReadFile(log)
		if err == nil && !strings.Contains(string(text), "Ctrl-C stops all members") {
			err = fmt.Errorf("it has printed %q", text)
		}
		return err
	}))
}

// bash runs a script that must succeed, and returns what it prints.
func bash(t *testing.T, dir string, env []string, script string) string {
	t.Helper()
	shell := exec.CommandContext(t.Context(), "bash", "-o", "pipefail", "-c", script)
	shell.Dir = dir
	shell.Env = env
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%s\n%v\n%s", script, err, out)
	}
	return string(out)
}
