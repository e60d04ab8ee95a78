// Command stylecheck reports packed statements and dot imports in the lines of Go that are new or
// changed since a commit. Run it at the top of the repository: stylecheck COMMIT.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: stylecheck COMMIT")
		os.Exit(2)
	}
	findings, err := run(os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, "stylecheck:", err)
		os.Exit(2)
	}
	if len(findings) > 0 {
		fmt.Println(strings.Join(findings, "\n"))
		os.Exit(1)
	}
}

func run(commit string) (findings []string, err error) {
	git := exec.Command("git", "diff", "--unified=0", "--find-renames", "--no-prefix", "--no-color", "--no-ext-diff", commit, "--", "*.go")
	git.Stderr = os.Stderr
	diff, err := git.Output()
	if err != nil {
		return nil, fmt.Errorf("git cannot compare with %s; a shallow clone needs `git fetch --unshallow`: %w", commit, err)
	}
	added := addedLines(string(diff))
	if err := addUntracked(added); err != nil {
		return nil, err
	}
	for _, path := range slices.Sorted(maps.Keys(added)) {
		source, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		found, err := check(path, source, added[path])
		if err != nil {
			return nil, err
		}
		findings = append(findings, found...)
	}
	return findings, nil
}

// addUntracked adds all lines of the files that git does not know yet. No diff shows them.
func addUntracked(added map[string][]int) error {
	paths, err := exec.Command("git", "ls-files", "-z", "--others", "--exclude-standard", "--", "*.go").Output()
	if err != nil {
		return fmt.Errorf("git cannot list the new files: %w", err)
	}
	for path := range strings.FieldsFuncSeq(string(paths), func(r rune) bool { return r == 0 }) {
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for i := range strings.Count(string(source), "\n") + 1 {
			added[path] = append(added[path], i+1)
		}
	}
	return nil
}

// addedLines returns the numbers of the lines that a diff without context adds, by file.
func addedLines(diff string) map[string][]int {
	added := map[string][]int{}
	var path string
	var next int
	for line := range strings.Lines(diff) {
		switch {
		case strings.HasPrefix(line, "+++ "):
			path = strings.TrimSpace(line[len("+++ "):])
		case strings.HasPrefix(line, "@@ "):
			_, _ = fmt.Sscanf(strings.Fields(line)[2], "+%d", &next) // git writes @@ -OLD,COUNT +NEW,COUNT @@
		case strings.HasPrefix(line, "+"):
			added[path] = append(added[path], next)
			next++
		}
	}
	return added
}

// check returns the findings in these lines of a file.
func check(path string, source []byte, lines []int) (findings []string, err error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil || ast.IsGenerated(file) {
		return nil, err
	}
	lineOf := func(n ast.Node) int { return positions.Position(n.Pos()).Line }
	for n := range ast.Preorder(file) {
		if advice := judge(n, lineOf); advice != "" && slices.Contains(lines, lineOf(n)) {
			findings = append(findings, fmt.Sprintf("%s:%d: %s", path, lineOf(n), advice))
		}
	}
	return findings, nil
}

// judge returns what to change about a node, or "".
func judge(n ast.Node, lineOf func(ast.Node) int) string {
	switch n := n.(type) {
	case *ast.ImportSpec:
		if n.Name != nil && n.Name.Name == "." {
			return "import the package by its name"
		}
	case *ast.AssignStmt:
		if len(n.Rhs) > 2 {
			return "assign each value on a line of its own"
		}
	case *ast.ValueSpec:
		if len(n.Values) > 2 {
			return "declare each value on a line of its own"
		}
	case *ast.IfStmt:
		return judgeInit(n.Init)
	case *ast.SwitchStmt:
		return judgeInit(n.Init)
	case *ast.TypeSwitchStmt:
		return judgeInit(n.Init)
	case *ast.BlockStmt:
		if len(n.List) > 1 && lineOf(n.List[0]) == lineOf(n.List[1]) { // gofmt keeps only whole blocks on one line
			return "give each statement a line of its own"
		}
	}
	return ""
}

// judgeInit allows a declaration before a condition, and the idiom `if err = f(); err != nil`.
func judgeInit(init ast.Stmt) string {
	switch init := init.(type) {
	case nil:
		return ""
	case *ast.AssignStmt:
		last, _ := init.Lhs[len(init.Lhs)-1].(*ast.Ident)
		if init.Tok == token.DEFINE || last != nil && (last.Name == "err" || last.Name == "ok") {
			return ""
		}
	}
	return "move the statement before the condition to a line of its own"
}
