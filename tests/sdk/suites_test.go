package sdk

import (
	"path/filepath"
	"testing"
)

func TestPython(t *testing.T) {
	t.Parallel()
	program := python(t, "httptools", "pytest", "opentelemetry")
	dependOn(t, "docs/recipes/tracing.md", "docs/guides/python.md")
	t.Log(newShell(t).run(inRepository(t, "sdk/python"), program, "-m", "pytest", "-q", "-p", "no:cacheprovider"))
}

func TestPythonExamples(t *testing.T) {
	t.Parallel()
	program := python(t, "httptools", "pytest", "flask", "stripe")
	folders := []string{"examples/media-python", "examples/plans-python", "examples/stripe-python"}
	dependOn(t, folders...)
	sh := newShell(t, "PYTHONPATH="+inRepository(t, "sdk/python/src"))
	args := []string{"-m", "pytest", "-q", "-p", "no:cacheprovider", "-p", "pytest_ballast"}
	t.Log(sh.run(inRepository(t, "."), program, append(args, folders...)...))
}

func TestTypeScript(t *testing.T) {
	t.Parallel()
	folder := typeScript(t)
	dependOn(t, "docs/recipes/tracing.md")
	files, err := filepath.Glob(filepath.Join(folder, "test/*.test.mjs"))
	if must(t, err); len(files) == 0 {
		t.Fatal("the library has no tests")
	}
	t.Log(newShell(t).run(folder, "node", append([]string{"--test"}, files...)...)) // npm test would build again
}
