package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// goPackage is the output of `go list -json` for a package.
type goPackage struct {
	ImportPath   string
	Dir          string
	GoFiles      []string
	CgoFiles     []string
	TestGoFiles  []string
	XTestGoFiles []string
}

func (p goPackage) tested() bool { return len(p.TestGoFiles)+len(p.XTestGoFiles) > 0 }

// list returns the packages that match the patterns and have tests.
func list(ctx context.Context, patterns []string) ([]goPackage, error) {
	command := exec.CommandContext(ctx, "go", append([]string{
		"list", "-e",
		"-json=ImportPath,Dir,GoFiles,CgoFiles,TestGoFiles,XTestGoFiles",
	}, patterns...)...)
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w\n%s", err, stderr.Bytes())
	}
	var packages []goPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var p goPackage
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			return packages, nil
		} else if err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		if p.tested() {
			packages = append(packages, p)
		}
	}
}

// noRace lists folders whose concurrency is in other processes. Those are built without the race
// detector, so it would only slow down the test itself.
var noRace = []string{"/tests/"}

// split separates the packages whose tests wait for clusters, those where the race detector
// matters, and the others.
func split(packages []goPackage) (waiting, racing, plain []goPackage) {
	for _, p := range packages {
		switch {
		case excepted(p.ImportPath):
			waiting = append(waiting, p)
		case concurrent(p):
			racing = append(racing, p)
		default:
			plain = append(plain, p)
		}
	}
	return waiting, racing, plain
}

func excepted(importPath string) bool {
	for _, part := range noRace {
		if strings.Contains(importPath, part) {
			return true
		}
	}
	return false
}

// concurrent reports whether the package or its tests start goroutines, or use what only concurrent
// code needs.
func concurrent(p goPackage) bool {
	for _, files := range [][]string{p.GoFiles, p.TestGoFiles, p.XTestGoFiles} {
		for _, name := range files {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, 0)
			if err != nil || fileConcurrent(file) { // if a file does not parse, go test reports why
				return true
			}
		}
	}
	return false
}

func fileConcurrent(file *ast.File) bool {
	for _, spec := range file.Imports {
		path, _ := strconv.Unquote(spec.Path.Value)
		if path == "sync" || path == "sync/atomic" || strings.HasPrefix(path, "golang.org/x/sync/") {
			return true
		}
	}
	found := false
	ast.Inspect(file, func(node ast.Node) bool {
		if _, ok := node.(*ast.GoStmt); ok {
			found = true
		}
		return !found
	})
	return found
}

// tables matches the names of tests that try many cases in one goroutine, such as faults at each
// call, operations compared with a model, or every bit flipped, and those that measure sizes with
// much data. The race detector finds nothing in them and makes them ten times slower.
const tables = "Faults$|AgainstModel$|InBulk$|^TestCrash|SeesEvery|^TestStories$"

// withTables returns the packages that have such tests.
func withTables(packages []goPackage) (list []goPackage) {
	name := regexp.MustCompile(tables)
	for _, p := range packages {
		if slices.ContainsFunc(testNames(p), name.MatchString) {
			list = append(list, p)
		}
	}
	return list
}

// testNames returns the names of a package's tests.
func testNames(p goPackage) (names []string) {
	for _, file := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
		parsed, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, file), nil, 0)
		if err != nil {
			continue // the file counts for the other tests, where go test reports the problem
		}
		for _, d := range parsed.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && strings.HasPrefix(f.Name.Name, "Test") {
				names = append(names, f.Name.Name)
			}
		}
	}
	return names
}

// missingForRace returns what the race detector lacks on this machine; empty if nothing.
func missingForRace(ctx context.Context) string {
	out, err := exec.CommandContext(ctx, "go", "env", "CC").Output()
	compiler := strings.Fields(string(out))
	if err != nil || len(compiler) == 0 {
		return "no C compiler is configured (go env CC)"
	}
	if _, err := exec.LookPath(compiler[0]); err != nil {
		return "no C compiler: " + compiler[0] + " is not on PATH"
	}
	out, err = exec.CommandContext(ctx, "go", "env", "CGO_ENABLED").Output()
	if err == nil && strings.TrimSpace(string(out)) == "0" {
		return "CGO_ENABLED is 0"
	}
	return ""
}
