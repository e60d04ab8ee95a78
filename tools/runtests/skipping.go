package main

import (
	"go/ast"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// declaration names a function, method or variable. Methods of different types share a name.
type declaration struct{ pkg, name string }

// skipCall stands for Skip, Skipf and SkipNow of package testing.
var skipCall = declaration{"testing", "Skip"}

// skipping holds the declarations that can skip a test, by themselves or through what they use.
// Such a test needs more than Go: a database, another language, a kind of kernel, or much time.
type skipping map[declaration]bool

// findSkipping reads the source of the packages. It compares names, not types, so in doubt a test
// counts as one that can skip.
func findSkipping(packages []goPackage) skipping {
	users := map[declaration][]declaration{}
	for _, p := range packages {
		helpers := slices.DeleteFunc(slices.Clone(p.source), func(file *ast.File) bool { return imports(file)["testing"] == "" })
		for _, file := range slices.Concat(helpers, p.tests) {
			for name, body := range declarations(file) {
				for _, used := range uses(p.ImportPath, file, body) {
					users[used] = append(users[used], declaration{p.ImportPath, name})
				}
			}
		}
	}
	found := skipping{}
	for queue := users[skipCall]; len(queue) > 0; queue = queue[1:] {
		if next := queue[0]; !found[next] {
			found[next] = true
			queue = append(queue, users[next]...)
		}
	}
	return found
}

// tests returns the names of the packages' tests that can skip.
func (s skipping) tests(packages []goPackage) (names []string) {
	for _, p := range packages {
		for _, name := range testNames(p) {
			if s[declaration{p.ImportPath, name}] {
				names = append(names, name)
			}
		}
	}
	return names
}

// declarations returns the functions and variables of a file, by name.
func declarations(file *ast.File) map[string][]ast.Node {
	found := map[string][]ast.Node{}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			if node.Body != nil && !isProperty(node.Type) {
				found[node.Name.Name] = append(found[node.Name.Name], node.Body)
			}
			return false
		case *ast.ValueSpec:
			for _, name := range node.Names {
				found[name.Name] = append(found[name.Name], node)
			}
			return false
		}
		return true
	})
	return found
}

// isProperty reports whether a function belongs to a property test, where Skip only discards one
// random step.
func isProperty(function *ast.FuncType) bool {
	return slices.ContainsFunc(function.Params.List, func(p *ast.Field) bool { return types.ExprString(p.Type) == "*rapid.T" })
}

// uses returns the declarations that the nodes name.
func uses(pkg string, file *ast.File, nodes []ast.Node) (used []declaration) {
	imported := imports(file)
	visit := func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncLit:
			return !isProperty(node.Type)
		case *ast.CallExpr:
			if method, ok := node.Fun.(*ast.SelectorExpr); ok && slices.Contains([]string{"Skip", "Skipf", "SkipNow"}, method.Sel.Name) {
				used = append(used, skipCall)
			}
		case *ast.SelectorExpr:
			if from, ok := node.X.(*ast.Ident); ok && imported[from.Name] != "" {
				used = append(used, declaration{imported[from.Name], node.Sel.Name})
				return false
			}
		case *ast.Ident:
			used = append(used, declaration{pkg, node.Name})
		}
		return true
	}
	for _, node := range nodes {
		ast.Inspect(node, visit)
	}
	return used
}

// imports returns the paths of a file's imports, by the name that it uses for them.
func imports(file *ast.File) map[string]string {
	paths := map[string]string{}
	for _, spec := range file.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value) // the file has parsed
		name := path.Base(imported)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		paths[name] = imported
	}
	return paths
}

// anyOf returns a pattern for go test that matches these names and no others.
func anyOf(names []string) string {
	return "^(" + strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), "|") + ")$"
}

// excused matches the reasons for a skip that no installation removes: the test runs only on
// request, the machine does not allow it, or it needs data that is not in the repository.
var excused = regexp.MustCompile(`add -\w|make console-pictures|kernel|(needs|only|not) root|mount|control groups|cannot limit memory|` +
	`file system|no disk behind it|BALLAST_BANK_DATA|BALLAST_TEST_REDIS`)
