//go:build compat

package compat

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/slow"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// These tests run the previous release's libraries, with their own tests, against this tree's
// members. That release's Go library is in its command line and its sinks, which other tests run.

// copyOfPrevious returns a copy of the previous release's source, with this tree's packages for
// Node.
func copyOfPrevious(t *testing.T) (root string) {
	t.Helper()
	root = t.TempDir()
	command(t, previousSource(t), "cp", "-r", ".", root)
	for _, dir := range []string{"sdk/typescript", "tests/redis/node"} {
		modules, err := filepath.Abs(filepath.Join("../..", dir, "node_modules"))
		must(t, err)
		must(t, os.Symlink(modules, filepath.Join(root, dir, "node_modules")))
	}
	return root
}

// withNewPrograms returns an environment in which ballast and ballastd are this tree's.
func withNewPrograms(more ...string) []string {
	return append(more, "PATH="+string(newPrograms())+":"+os.Getenv("PATH"))
}

func TestReleasedPythonLibrary(t *testing.T) {
	slow.Test(t)
	parallel(t)
	python := cmp.Or(os.Getenv("PYTHON"), "python3")
	if _, err := try(t.Context(), "", nil, python, "-c", "import httpx, pytest"); err != nil {
		t.Skip("install httpx and pytest for python3, or for $PYTHON, to run this test")
	}
	dir := filepath.Join(copyOfPrevious(t), "sdk/python")
	leftOut := append(intendedBreaks(t, "python test"), "test_each_route_of_the_member_has_a_method") // members gain routes
	runReleasedTests(t, dir, withNewPrograms("PYTHONPATH="+filepath.Join(dir, "src")),
		python, "-m", "pytest", "-q", "-k", "not "+strings.Join(leftOut, " and not "))
}

func TestReleasedTypeScriptLibrary(t *testing.T) {
	slow.Test(t)
	parallel(t)
	if _, err := os.Stat("../../sdk/typescript/node_modules"); err != nil {
		t.Skip("install Node, and run `npm ci --prefix sdk/typescript`, to run this test")
	}
	dir := filepath.Join(copyOfPrevious(t), "sdk/typescript")
	command(t, dir, "npm", "run", "build")
	args := []string{"--test"}
	for _, title := range append(intendedBreaks(t, "typescript test"), "every route that the member serves") { // members gain routes
		args = append(args, "--test-skip-pattern=^"+regexp.QuoteMeta(title))
	}
	runReleasedTests(t, dir, withNewPrograms(), "node", append(args, "test/all.test.mjs")...)
}

func TestReleasedJavaLibrary(t *testing.T) {
	slow.Test(t)
	parallel(t)
	if _, err := try(t.Context(), "../..", nil, "sh", "-c", "dpkg -s $(.ci/mvn --packages)"); err != nil {
		t.Skip("run `apt-get install $(.ci/mvn --packages)` to run this test")
	}
	cluster := testcluster.Start(t, testcluster.Options{
		Members: 1, Program: newPrograms().ballastd(), HTTP: true, Clock: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC),
	})
	b := book{t: t, ballast: newPrograms().ballast(), endpoints: cluster.Endpoints()[0]}
	b.run("ledger", "create", "usd", "--asset", "USD", "--scale", "2")
	url := "-Dballast.test.url=http://" + cluster.Member(1).HTTPAddress
	chosen := "-Dtest=" + strings.Join(append([]string{"*Test"}, intendedBreaks(t, "java test")...), ",!")
	allPassed := regexp.MustCompile(`Tests run: [1-9]\d*, Failures: 0, Errors: 0, Skipped: 0\n`)
	if out := command(t, copyOfPrevious(t), ".ci/mvn", "-f", "sdk/java", "-DforkCount=0", url, chosen, "test"); !allPassed.MatchString(out) {
		t.Errorf("not all tests have run:\n%s", out)
	}
}
