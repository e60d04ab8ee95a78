package main

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// The rehearsal takes hours, so this test finds early what it could not play.
func TestTheReleaseCanBeRehearsed(t *testing.T) {
	jobs, err := readJobs("../..", ".github/workflows/release.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	var names, commands []string
	for _, j := range jobs {
		names = append(names, j.name)
		wantCase(t, "image.sh", j.image())
		for _, s := range j.Steps {
			commands = append(commands, s.Run)
			if action, _, isAction := strings.Cut(s.Uses, "@"); isAction {
				wantCase(t, "actions.sh", action)
			}
			if publishes := strings.Contains(s.Run, "$GH_TOKEN") || strings.Contains(s.Run, "gh release"); publishes != s.uploads() {
				t.Errorf(`step %q: exactly the steps that upload must be named "Publish ...", which takes their network away`, s.title())
			}
		}
	}
	if want := []string{"ci/ci", "ci/macos", "ci/vulnerabilities", "slow/ci", "publish"}; !slices.Equal(names, want) {
		t.Errorf("the jobs are %q, want %q", names, want)
	}
	if !strings.Contains(strings.Join(commands, ""), ".ci/run slow\n") {
		t.Errorf("no step runs the slow tier: %q", commands)
	}
}

func wantCase(t *testing.T, script, name string) {
	t.Helper()
	text, err := os.ReadFile(script)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(text), "\n"+name+")") {
		t.Errorf("%s has no case for %s", script, name)
	}
}
