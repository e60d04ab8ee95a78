// Package sdk tests the libraries for Python, TypeScript and Java. It runs the same scenarios with
// faults through these and the Go client, runs each library's own tests, and installs its package.
package sdk

import (
	"cmp"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

var must = testcheck.Must

// inRepository returns the absolute path of a file of the repository.
func inRepository(t *testing.T, path string) string {
	t.Helper()
	absolute, err := filepath.Abs(filepath.Join("../..", path))
	must(t, err)
	return absolute
}

// isBuilt reports whether a tool made the folder.
func isBuilt(folder string) bool {
	return strings.HasPrefix(folder, ".") || slices.Contains([]string{"node_modules", "dist", "__pycache__"}, folder)
}

// dependOn makes go test run the test again if a file below these paths has changed. It does not
// see what other programs read.
func dependOn(t *testing.T, paths ...string) {
	t.Helper()
	for _, path := range paths {
		must(t, filepath.WalkDir(inRepository(t, path), func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() && isBuilt(entry.Name()) {
				return fs.SkipDir
			}
			_, err = os.Stat(path)
			return err
		}))
	}
}

// python returns $PYTHON, or else python3. It skips the test if that Python lacks a module.
func python(t *testing.T, modules ...string) string {
	t.Helper()
	dependOn(t, "sdk/python", "docs/openapi.json")
	program := cmp.Or(os.Getenv("PYTHON"), "python3")
	const check = "import importlib.util as u, sys; sys.exit(sys.version_info < (3, 10) or not all(map(u.find_spec, sys.argv[1:])))"
	if exec.CommandContext(t.Context(), program, append([]string{"-c", check}, modules...)...).Run() != nil {
		t.Skipf("This needs Python 3.10 or newer: pip install %s. Set PYTHON if it is not python3.", strings.Join(modules, " "))
	}
	return program
}

// buildTypeScript compiles the library once, because tests that run side by side read its dist/.
var buildTypeScript = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("npm", "run", "--prefix", "../../sdk/typescript", "build").CombinedOutput()
})

// typeScript builds the library and returns its folder. It skips the test if the tools are missing.
func typeScript(t *testing.T) string {
	t.Helper()
	folder := inRepository(t, "sdk/typescript")
	_, noNPM := exec.LookPath("npm")
	if _, err := os.Stat(filepath.Join(folder, "node_modules")); err != nil || noNPM != nil {
		t.Skip("This needs Node 26 or newer, and: npm ci --prefix sdk/typescript")
	}
	dependOn(t, "sdk/typescript", "docs/openapi.json")
	if output, err := buildTypeScript(); err != nil {
		t.Fatalf("npm run build: %v\n%s", err, output)
	}
	return folder
}

// shell runs commands with ballast and ballastd on PATH.
type shell struct {
	t   *testing.T
	env []string
}

func newShell(t *testing.T, env ...string) shell {
	path := "PATH=" + testbuild.Programs(t, "ballast", "ballastd") + ":" + os.Getenv("PATH")
	return shell{t, slices.Concat(os.Environ(), []string{path}, env)}
}

func (s shell) run(folder, program string, args ...string) string {
	s.t.Helper()
	command := exec.CommandContext(s.t.Context(), program, args...)
	command.Dir, command.Env = folder, s.env
	output, err := command.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", command, err, output)
	}
	return strings.TrimSpace(string(output))
}
