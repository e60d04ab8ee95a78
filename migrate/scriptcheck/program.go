package scriptcheck

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/parse"
)

// program is a compiled script. The interpreter reports which lines it runs, and many scripts are
// sent as one line. So each branch is moved to a line of its own first.
type program struct {
	code *lua.FunctionProto
	// lines are those of the compiled text. reached has the numbers of those that any call has run.
	lines   []line
	reached map[int]bool
}

// line is a line of the script, or a part of one.
type line struct {
	number int // in the script as it was sent
	text   string
}

// branch matches the keywords that begin or end a branch. It matches comments and strings too, so
// that such words inside them are passed over.
var branch = regexp.MustCompile(`(?s)(?:--)?\[=*\[.*?\]=*\]|--[^\n]*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\b(then|else|end)\b`)

func compile(source string) (*program, error) {
	if strings.HasPrefix(source, "#!") { // Redis 7 has flags in this line
		source = "--" + source
	}
	if _, err := parse.Parse(strings.NewReader(source), "script"); err != nil { // for the true line of an error
		return nil, fmt.Errorf("the script is not valid Lua: %s", strings.TrimSpace(err.Error()))
	}
	p := &program{lines: splitBranches(source), reached: map[int]bool{}}
	var text strings.Builder
	for _, l := range p.lines {
		text.WriteString(l.text + "\n")
	}
	statements, err := parse.Parse(strings.NewReader(text.String()), "script")
	if err == nil {
		p.code, err = lua.Compile(statements, "script")
	}
	if err != nil {
		return nil, fmt.Errorf("the script is not valid Lua: %w", err)
	}
	return p, nil
}

func splitBranches(source string) (lines []line) {
	from, number := 0, 1
	cut := func(to int) {
		for i, text := range strings.Split(source[from:to], "\n") {
			number += min(i, 1)
			lines = append(lines, line{number, text})
		}
		from = to
	}
	for _, found := range branch.FindAllStringSubmatchIndex(source, -1) {
		// Lua refuses a line break between a function and its arguments.
		if keywordEnd := found[3]; keywordEnd >= 0 && !strings.HasPrefix(strings.TrimSpace(source[keywordEnd:]), "(") {
			cut(keywordEnd)
		}
	}
	cut(len(source))
	return lines
}

var (
	returns    = regexp.MustCompile(`\breturn\b`)
	callsRedis = regexp.MustCompile(`\.p?call\b`)
	calculates = regexp.MustCompile(`[*/+]|-\s*[A-Za-z(]|[\w)]\s*-\s*\w|\bmath\.`)
	assigns    = regexp.MustCompile(`^\s*[\w.]+\s*=[^=]`)
)

// unreached returns the lines that return, assign or call Redis, and that no call has run.
func (p *program) unreached() (lines []line) {
	var withCode []int
	for functions := []*lua.FunctionProto{p.code}; len(functions) > 0; functions = functions[1:] {
		withCode = append(withCode, functions[0].DbgSourcePositions...)
		functions = append(functions, functions[0].FunctionPrototypes...)
	}
	for i, l := range p.lines {
		matters := returns.MatchString(l.text) || callsRedis.MatchString(l.text) || assigns.MatchString(l.text)
		if matters && !p.reached[i+1] && slices.Contains(withCode, i+1) {
			lines = append(lines, l)
		}
	}
	return lines
}
