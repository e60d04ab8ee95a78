package driver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Libraries has the flags that say whose libraries call each ballastd.
type Libraries struct {
	checkouts map[string]string
	python    string
}

// Flags lets the user choose the checkouts, and the Python.
func (l *Libraries) Flags(cmd *cobra.Command) {
	cmd.Flags().StringToStringVar(&l.checkouts, "libraries", nil, "the checkout whose libraries call a --ballastd, "+
		"as `NAME=FOLDER` (default: the working folder)")
	cmd.Flags().StringVar(&l.python, "python", cmp.Or(os.Getenv("PYTHON"), "python3"), "the `path` of a Python "+
		"that has the library's dependencies")
}

// Check returns an error if a checkout is for a ballastd that the run does not have.
func (l *Libraries) Check(r *Run) error {
	var programs []string
	for _, p := range r.Programs {
		programs = append(programs, p.Name)
	}
	return Among("libraries", slices.Collect(maps.Keys(l.checkouts)), programs...)
}

// Of returns the checkout whose libraries call a ballastd.
func (l *Libraries) Of(p Program) (Checkout, error) {
	dir, err := filepath.Abs(cmp.Or(l.checkouts[p.Name], "."))
	return Checkout{dir, l.python}, err
}

// Checkout makes the commands of programs that use the libraries of one version.
type Checkout struct {
	// Dir is an absolute path.
	Dir string
	// Interpreter is the path of a Python.
	Interpreter string
}

// Missing is the error of a caller that cannot run. It names what to install or to build.
type Missing string

func (m Missing) Error() string { return "It needs " + string(m) }
func (Missing) Unwrap() error   { return exec.ErrNotFound }

// Needs returns Missing for the first file that does not exist.
func Needs(files ...string) error {
	for _, file := range files {
		if _, err := os.Stat(file); err != nil {
			return Missing(file)
		}
	}
	return nil
}

// Python returns the command of a program that imports ballast, and the given modules.
func (c Checkout) Python(ctx context.Context, modules []string, args ...string) (*exec.Cmd, error) {
	env := append(os.Environ(), "PYTHONPATH="+filepath.Join(c.Dir, "sdk/python/src"))
	probe := exec.CommandContext(ctx, c.Interpreter, "-c", "import "+strings.Join(append([]string{"ballast"}, modules...), ", "))
	cmd := exec.CommandContext(ctx, c.Interpreter, args...)
	probe.Env, cmd.Env = env, env
	if probe.Run() != nil {
		return nil, Missing("a Python with " + strings.Join(append([]string{"the library's dependencies"}, modules...), ", "))
	}
	return cmd, nil
}

// Node returns the command of a program that finds the library's path in BALLAST_LIBRARY.
func (c Checkout) Node(ctx context.Context, args ...string) (*exec.Cmd, error) {
	library := filepath.Join(c.Dir, "sdk/typescript/dist/index.js")
	cmd := exec.CommandContext(ctx, "node", args...)
	cmd.Env = append(cmd.Environ(), "BALLAST_LIBRARY="+library)
	return cmd, Needs(library)
}

// Java returns the command of a program whose class path has what .ci/mvn has compiled, Debian's
// Gson, and the given entries.
func (c Checkout) Java(ctx context.Context, classes []string, args ...string) (*exec.Cmd, error) {
	classes = append([]string{filepath.Join(c.Dir, "sdk/java/target/classes"), "/usr/share/java/gson.jar"}, classes...)
	return exec.CommandContext(ctx, "java", append([]string{"-cp", strings.Join(classes, ":")}, args...)...), Needs(classes...)
}

// BuildGo builds a program from one file of source, and returns its path in the run's Dir.
func (c Checkout) BuildGo(ctx context.Context, r *Run, source []byte) (string, error) {
	dir, err := r.NewFolder("gocaller-")
	if err != nil {
		return "", err
	}
	program := filepath.Join(dir, "gocaller")
	if err := os.WriteFile(program+".go", source, 0o600); err != nil {
		return "", err
	}
	build := exec.CommandContext(ctx, "go", "build", "-o", program, program+".go")
	build.Dir = c.Dir
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build a caller with the Go library in %s: %w: %s", c.Dir, err, out)
	}
	return program, nil
}
