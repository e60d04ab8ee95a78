package main

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// row is a guard and a test that fails without it.
type row struct{ Guard, Package, Test string }

var (
	// The line `// Guard "name"`, the rest of its comment, and the test below it.
	claim = regexp.MustCompile(`(?m)^// Guard "([a-z-]+)".*\n(?://.*\n)*func (Test\w+)\(`)
	// A name that code passes to guard.On, or gives to a constant of type guard.Name.
	use = regexp.MustCompile(`guard\.(?:On\(|Name += )"([^"]+)"`)
)

// find returns the guards' tests in a source tree. It fails if a guard has no test, or if a test
// names a guard that no code uses.
func find(tree fs.FS) (rows []row, err error) {
	used := map[string]bool{}
	err = fs.WalkDir(tree, ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && file != "." && (entry.Name()[0] == '.' || entry.Name() == "node_modules"):
			return fs.SkipDir
		case path.Ext(file) != ".go":
			return nil
		}
		source, err := fs.ReadFile(tree, file)
		if strings.HasSuffix(file, "_test.go") {
			for _, m := range claim.FindAllStringSubmatch(string(source), -1) {
				rows = append(rows, row{Guard: m[1], Package: path.Dir(file), Test: m[2]})
			}
		} else {
			for _, m := range use.FindAllStringSubmatch(string(source), -1) {
				used[m[1]] = true
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	untested := maps.Clone(used)
	for _, r := range rows {
		if !used[r.Guard] {
			return nil, fmt.Errorf("%s of %s names the guard %q, which no code uses", r.Test, r.Package, r.Guard)
		}
		delete(untested, r.Guard)
	}
	if names := slices.Sorted(maps.Keys(untested)); len(names) > 0 {
		return nil, fmt.Errorf("no test names the guards %q: see tests/README.md", names)
	}
	return rows, nil
}
