package lint

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// notAdvice matches the texts that name a member's command without telling anybody to run it as
// another user.
var notAdvice = regexp.MustCompile(strings.Join([]string{
	`do not (remove it or )?run ballast cluster recover`, `paused for ballast cluster recover`,
	`made by ballastd init`, `as for ballastd init`, `ballastd init has not ended`, `ballastd recover printed`,
	`ballastd restore: %w`, `ballastd archive verify did not`,
	`by hand: ballastd run`, `(?s)In this folder:.*`, `exec ballastd run`, // ballast dev, and a plan for one machine
}, "|"))

// TestAdviceNamesTheUser: a message that names a command for a member's files passes the command
// through internal/runas.
func TestAdviceNamesTheUser(t *testing.T) {
	command := regexp.MustCompile(`\bballast cluster recover\b|\bballastd (` + strings.Join(daemonVerbs(t), "|") + `)\b`)
	if !command.MatchString("ballastd join-logs") {
		t.Fatalf("the commands of ballastd were not found: %s", command)
	}
	eachFile(t, load(t), false, func(p goPackage, fset *token.FileSet, file *ast.File) {
		at := func(node ast.Node) token.Position { return fset.Position(node.Pos()) }
		// commands.on in that file passes every line through runas, or addresses a pod.
		if slices.ContainsFunc([]string{"internal/testing", "tests", "tools", "examples"}, p.under) ||
			strings.HasSuffix(at(file).Filename, "cmd/ballastd/recover_commands.go") {
			return
		}
		ast.Inspect(file, func(node ast.Node) bool {
			if isHelp(node) || callsRunas(node) {
				return false
			}
			if found := command.FindString(notAdvice.ReplaceAllString(literalText(node), "")); found != "" {
				t.Errorf("%s: %q lacks the user to run it as: use runas.Member, or runas.Remote outside ballastd", at(node), found)
				return false
			}
			return true
		})
	})
}

// daemonVerbs returns the first word of each command's usage in ballastd.
func daemonVerbs(t *testing.T) (verbs []string) {
	daemon := slices.DeleteFunc(slices.Clone(load(t)), func(p goPackage) bool { return p.folder() != "cmd/ballastd" })
	eachFile(t, daemon, false, func(_ goPackage, _ *token.FileSet, file *ast.File) {
		ast.Inspect(file, func(node ast.Node) bool {
			if field, ok := node.(*ast.KeyValueExpr); ok && isNamed(field.Key, "Use") {
				verbs = append(verbs, regexp.MustCompile(`^[a-z-]+`).FindAllString(literalText(field.Value), 1)...)
			}
			return true
		})
	})
	return verbs
}

// isHelp reports whether a node is a command's help. The help of ballastd names the user once.
func isHelp(node ast.Node) bool {
	if constant, ok := node.(*ast.ValueSpec); ok {
		return isNamed(constant.Names[0], "rootHelp")
	}
	field, ok := node.(*ast.KeyValueExpr)
	return ok && isNamed(field.Key, "Long", "Example")
}

func callsRunas(node ast.Node) bool {
	call, ok := node.(*ast.CallExpr)
	if !ok {
		return false
	}
	function, ok := call.Fun.(*ast.SelectorExpr)
	return ok && isNamed(function.X, "runas")
}

func isNamed(node ast.Node, names ...string) bool {
	name, ok := node.(*ast.Ident)
	return ok && slices.Contains(names, name.Name)
}

// literalText returns the text of a string literal, or of a sum with ? for each other operand.
func literalText(node ast.Node) string {
	switch n := node.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(n.Value) // empty for a number
		return text
	case *ast.BinaryExpr:
		return literalText(n.X) + literalText(n.Y)
	}
	return "?"
}
