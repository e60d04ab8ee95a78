package main

import (
	"os"
	"regexp"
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
	var names []string
	for _, j := range jobs {
		names = append(names, j.name)
		wantCase(t, "image.sh", j.image())
		for _, s := range j.Steps {
			if action, _, isAction := strings.Cut(s.Uses, "@"); isAction {
				wantCase(t, "actions.sh", action)
			}
			if publishes := strings.Contains(s.Run, "$GH_TOKEN") || strings.Contains(s.Run, "gh release"); publishes != s.uploads() {
				t.Errorf(`step %q: exactly the steps that upload must be named "Publish ...", which takes their network away`, s.title())
			}
		}
	}
	want := strings.Fields("ci/simulate ci/lint ci/test-slow ci/compat-all ci/faults ci/tools ci/macos ci/vulnerabilities publish")
	if !slices.Equal(names, want) {
		t.Errorf("the jobs are %q, want %q", names, want)
	}
}

func TestGitHubRunsEachStepOnce(t *testing.T) {
	script, err := os.ReadFile("../../.ci/run")
	if err != nil {
		t.Fatal(err)
	}
	lists := regexp.MustCompile(`\nsteps=\((.*)\)\nslow_steps=\((.*)\)\nparts=\((.*?)\)`).FindStringSubmatch(string(script))
	if lists == nil {
		t.Fatal(".ci/run has no lists of steps")
	}
	includedInSlow := func(name string) bool { return slices.Contains([]string{"test", "test-all", "compat"}, name) }
	for file, want := range map[string][]string{
		"ci.yaml":      strings.Fields(strings.Replace(lists[1], "test-all", lists[3], 1)),
		"release.yaml": slices.DeleteFunc(strings.Fields(lists[1]+" "+lists[2]), includedInSlow),
	} {
		jobs, err := readJobs("../..", ".github/workflows/"+file, nil)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, j := range jobs {
			for _, s := range j.Steps {
				_, arguments, _ := strings.Cut(s.Run, ".ci/run ")
				got = append(got, strings.Fields(arguments)...)
			}
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("%s runs the steps %q, want %q", file, got, want)
		}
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
