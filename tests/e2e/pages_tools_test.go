package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

const (
	typeScriptSource   = repository + "/sdk/typescript"
	typeScriptCompiler = typeScriptSource + "/node_modules/.bin/tsc"
)

// pageTools is what a reader of the manual has installed.
type pageTools struct {
	programs string // the folder with ballast and ballastd
	// typeScript builds the library, and returns the folder of its package.
	typeScript func() (string, error)
}

func newPageTools(t *testing.T) *pageTools {
	dir := t.TempDir()
	return &pageTools{
		programs:   testbuild.Programs(t, "ballast", "ballastd"),
		typeScript: sync.OnceValues(func() (string, error) { return dir, buildTypeScript(t.Context(), dir) }),
	}
}

// buildTypeScript makes the package in dir. Other tests may be rebuilding it in the source tree.
func buildTypeScript(ctx context.Context, dir string) error {
	for _, args := range [][]string{
		{typeScriptSource + "/scripts/generate.mjs"},
		{typeScriptCompiler, "-p", typeScriptSource + "/tsconfig.build.json", "--outDir", dir + "/dist"},
	} {
		if out, err := exec.CommandContext(ctx, "node", args...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", args[0], err, out)
		}
	}
	manifest, err := os.ReadFile(typeScriptSource + "/package.json")
	if err != nil {
		return err
	}
	return os.WriteFile(dir+"/package.json", manifest, 0o644)
}

// pythonWith returns a Python that has these modules, or skips the test.
func pythonWith(t *testing.T, modules string) string {
	for _, program := range []string{os.Getenv("PYTHON"), "python3", "/usr/bin/python3"} {
		check := exec.CommandContext(t.Context(), program, "-c", "import sys, "+modules+"; print(sys.executable)")
		if out, err := check.Output(); err == nil {
			return strings.TrimSpace(string(out))
		}
	}
	t.Skipf("install python3 with %s to run this test", modules)
	return ""
}

// prepare installs what a page uses in the reader's folder, and returns the environment for its
// commands. It skips the test if a tool is missing.
func (p *pageTools) prepare(t *testing.T, dir, text string) []string {
	uses := func(tool string) bool {
		if !strings.Contains(text, "$ "+tool+" ") && !strings.Contains(text, "| "+tool+" ") {
			return false
		}
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("install %s to run this test", tool)
		}
		return true
	}
	root, err := filepath.Abs(repository)
	must(t, err)
	env := slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "BALLAST_") })
	path := p.programs + ":" + os.Getenv("PATH")
	for _, tool := range []string{"curl", "jq", "redis-cli", "hledger"} {
		uses(tool)
	}
	if uses("go") {
		work := exec.CommandContext(t.Context(), "go", "work", "init", root)
		work.Dir = dir
		must(t, work.Run())
	}
	if uses("python3") {
		path = p.programs + ":" + filepath.Dir(pythonWith(t, "httptools, pytest")) + ":" + os.Getenv("PATH")
		env = append(env, "PYTHONPATH="+root+"/sdk/python/src", "PYTHONDONTWRITEBYTECODE=1", "PYTHONUNBUFFERED=1",
			"PYTEST_DISABLE_PLUGIN_AUTOLOAD=1", "PYTEST_PLUGINS=pytest_ballast")
	}
	if uses("node") {
		if _, err := os.Stat(typeScriptCompiler); err != nil {
			t.Skip("run `npm ci --prefix sdk/typescript` to run this test")
		}
		library, err := p.typeScript()
		must(t, err)
		must(t, os.Mkdir(filepath.Join(dir, "node_modules"), 0o755))
		must(t, os.Symlink(library, filepath.Join(dir, "node_modules", "ballastdb")))
	}
	return append(env, "PATH="+path, "NO_COLOR=1")
}
