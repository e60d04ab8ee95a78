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

// eachLibrary runs a test in two copies of the previous release's libraries, tests and examples.
// One is unchanged. In the other, the files that make up a library are this tree's. The test gets
// the copy, an environment in which ballast and ballastd are this tree's, and the released tests
// that breaks.txt leaves out.
func eachLibrary(t *testing.T, language string, files []string, test func(t *testing.T, root string, env, broken []string)) {
	t.Helper()
	source := previousSource(t)
	env := []string{"PATH=" + string(newPrograms()) + ":" + os.Getenv("PATH")}
	for name, replaced := range map[string][]string{"released library": nil, "current library": files} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := t.TempDir()
			command(t, source, "cp", "-r", "sdk", "examples", "docs", "proto", root)
			for _, file := range replaced {
				must(t, os.RemoveAll(filepath.Join(root, file)))
				command(t, "../..", "cp", "-r", file, filepath.Join(root, file))
			}
			broken := intendedBreaks(t, language+" test")
			if replaced != nil {
				broken = append(broken, intendedBreaks(t, language+" library")...)
			}
			test(t, root, env, broken)
		})
	}
}

// takeSteps changes a copy of a released test by a language's upgrade steps in breaks.txt.
func takeSteps(t *testing.T, language, path string) {
	t.Helper()
	text := readFile(t, path)
	for _, step := range intendedBreaks(t, language+" step") {
		pattern, replacement, _ := strings.Cut(step, " =>")
		text = regexp.MustCompile(pattern).ReplaceAllString(text, strings.TrimSpace(replacement))
	}
	must(t, os.WriteFile(path, []byte(text), 0o600))
}

// notPrograms are released tests that say nothing about a user's program.
var notPrograms = []string{
	"test_generated_code_is_current",             // compares the library with its own generator
	"test_each_route_of_the_member_has_a_method", // members gain routes
}

// TestPythonPrograms runs the released tests and examples of the library for Python. They are
// programs written against it that also say what it must do.
func TestPythonPrograms(t *testing.T) {
	slow.Test(t)
	parallel(t)
	python := cmp.Or(os.Getenv("PYTHON"), "python3")
	if _, err := try(t.Context(), "", nil, python, "-c", "import httpx, pytest, flask, stripe"); err != nil {
		t.Skip("install httpx, pytest, flask and stripe for python3, or for $PYTHON, to run this test")
	}
	eachLibrary(t, "python", []string{"sdk/python/src"}, func(t *testing.T, root string, env, broken []string) {
		takeSteps(t, "python", filepath.Join(root, "sdk/python/tests/conftest.py"))
		env = append([]string{"PYTHONPATH=" + filepath.Join(root, "sdk/python/src")}, env...)
		pytest := []string{"-m", "pytest", "-q", "-k", "not " + strings.Join(append(broken, notPrograms...), " and not ")}
		for dir, more := range map[string][]string{
			"sdk/python": nil,
			".":          {"-p", "pytest_ballast", "examples/plans-python", "examples/stripe-python"},
		} {
			runReleasedTests(t, filepath.Join(root, dir), env, python, append(pytest, more...)...)
		}
	})
}

// TestTypeScriptPrograms does the same with the library for TypeScript. The released programs must
// also pass the compiler's check of their types.
func TestTypeScriptPrograms(t *testing.T) {
	slow.Test(t)
	parallel(t)
	modules, err := filepath.Abs("../../sdk/typescript/node_modules")
	must(t, err)
	if _, err := os.Stat(modules); err != nil {
		t.Skip("install Node, and run `npm ci --prefix sdk/typescript`, to run this test")
	}
	library := []string{"sdk/typescript/src", "sdk/typescript/scripts", "sdk/typescript/package.json", "docs/openapi.json"}
	eachLibrary(t, "typescript", library, func(t *testing.T, root string, env, broken []string) {
		dir := filepath.Join(root, "sdk/typescript")
		must(t, os.Symlink(modules, filepath.Join(dir, "node_modules")))
		takeSteps(t, "typescript", filepath.Join(dir, "test/support.mjs"))
		// Members gain routes, for which the released library has no methods.
		skipTests(t, filepath.Join(dir, "test"), append(broken, "every route that the member serves"))
		command(t, dir, "npm", "run", "build")
		command(t, dir, "node", "node_modules/.bin/tsc")
		runReleasedTests(t, dir, env, "node", "--test", "test/all.test.mjs")
	})
}

// skipTests marks the tests of Node in a folder as skipped if their titles have these beginnings.
func skipTests(t *testing.T, dir string, titles []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.mjs"))
	must(t, err)
	for _, file := range files {
		text := readFile(t, file)
		for _, title := range titles {
			text = regexp.MustCompile(`\btest(\(.`+regexp.QuoteMeta(title)+`)`).ReplaceAllString(text, "test.skip$1")
		}
		must(t, os.WriteFile(file, []byte(text), 0o600))
	}
}

// TestJavaPrograms does the same with the library for Java.
func TestJavaPrograms(t *testing.T) {
	slow.Test(t)
	parallel(t)
	if _, err := try(t.Context(), "../..", nil, "sh", "-c", "dpkg -s $(.ci/mvn --packages)"); err != nil {
		t.Skip("run `apt-get install $(.ci/mvn --packages)` to run this test")
	}
	allPassed := regexp.MustCompile(`Tests run: [1-9]\d*, Failures: 0, Errors: 0, Skipped: 0\n`)
	eachLibrary(t, "java", []string{"sdk/java/src/main", "sdk/java/pom.xml"}, func(t *testing.T, root string, _, broken []string) {
		command(t, "../..", "cp", "-r", ".ci", root) // each copy of the script fills a Maven repository of its own
		cluster := testcluster.Start(t, testcluster.Options{Members: 1, HTTP: true, Clock: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)})
		b := book{t: t, ballast: newPrograms().ballast(), endpoints: cluster.Endpoints()[0]}
		b.run("ledger", "create", "usd", "--asset", "USD", "--scale", "2")
		url := "-Dballast.test.url=http://" + cluster.Member(1).HTTPAddress
		chosen := "-Dtest=" + strings.Join(append([]string{"*Test"}, broken...), ",!")
		if out := command(t, root, ".ci/mvn", "-f", "sdk/java", "-DforkCount=0", url, chosen, "test"); !allPassed.MatchString(out) {
			t.Errorf("not all tests have run:\n%s", out)
		}
	})
}
