//go:build compat

package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/slow"
)

// libraryFiles make up the libraries for Python, TypeScript and Java, with what builds them.
// Java's tests are among them, because Maven compiles the tests with the library.
var libraryFiles = []string{
	"sdk/python/src",
	"sdk/typescript/src", "sdk/typescript/scripts", "sdk/typescript/package.json", "sdk/typescript/tsconfig.build.json", "docs/openapi.json",
	"sdk/java/src", "sdk/java/pom.xml", ".ci/mvn",
}

// exampleTests are the tests in the previous release's tests/sdk that run its examples and recipes,
// or check the types of its manual's programs.
var exampleTests = []string{
	"TestPythonExamples", "TestAgentExample", "TestStripeStories", "TestStreams", "TestModels", "TestRentalsAreBilledExactly",
	"TestJavaCampaign", "TestTheManualPassesMypy", "TestTheManualPassesTsc",
}

// TestReleasedExamples runs the previous release's examples and recipes, unchanged, on this tree's
// libraries for Python, TypeScript and Java.
func TestReleasedExamples(t *testing.T) {
	slow.Test(t)
	parallel(t)
	root := copyOfPrevious(t)
	// The example's packages have a relative link to the library, so they are copied.
	for _, file := range append([]string{"examples/agent-typescript/node_modules"}, libraryFiles...) {
		must(t, os.RemoveAll(filepath.Join(root, file)))
		command(t, "../..", "cp", "-a", file, filepath.Join(root, file))
	}
	history := strings.TrimSpace(command(t, "", "git", "rev-parse", "--absolute-git-dir")) // some stories begin with older recipes
	env := []string{"GOWORK=" + filepath.Join(root, "go.work"), "GIT_DIR=" + history}
	out := runReleasedTests(t, root, env,
		"go", "test", "-count=1", "-vet=off", "-v", "-timeout=1h", "-run", "^("+strings.Join(exampleTests, "|")+")$", "./tests/sdk")
	for _, name := range exampleTests {
		if !t.Failed() && !strings.Contains(out, "--- PASS: "+name+" (") {
			t.Fatalf("%s is missing or was skipped:\n%s", name, out)
		}
	}
}

// TestReleasedGoExamples does the same with the library for Go.
func TestReleasedGoExamples(t *testing.T) {
	slow.Test(t)
	parallel(t)
	packages := []string{"./examples/plans", "./examples/telephony"}
	replaced := map[string]string{} // what the compiler reads in place of a file; "" for nothing
	for _, dir := range packages {
		here, err := filepath.Abs(filepath.Join("../..", dir))
		must(t, err)
		for _, file := range goFiles(t, here) {
			replaced[file] = ""
		}
		for _, file := range goFiles(t, filepath.Join(previousSource(t), dir)) {
			replaced[filepath.Join(here, filepath.Base(file))] = file
		}
	}
	overlay := filepath.Join(t.TempDir(), "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": replaced})
	must(t, err)
	must(t, os.WriteFile(overlay, text, 0o600))
	runReleasedTests(t, "../..", nil, "go", append([]string{"test", "-count=1", "-vet=off", "-overlay", overlay}, packages...)...)
}

func goFiles(t *testing.T, dir string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if must(t, err); len(files) == 0 {
		t.Fatalf("%s has no Go files", dir)
	}
	return files
}
