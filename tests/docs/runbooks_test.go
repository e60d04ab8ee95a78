package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

const runbooks = "../../docs/runbooks/"

// pagesOf are the runbooks by name, without the index.
func pagesOf(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob(runbooks + "*.md")
	if err != nil || len(files) == 0 {
		t.Fatalf("no runbooks: %v", err)
	}
	pages := map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if name := filepath.Base(file); name != "README.md" {
			pages[name] = string(text)
		}
	}
	return pages
}

func index(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(runbooks + "README.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestEveryRunbookSaysWhatItMust: what it looks like, what to do, what never to do; and the index
// leads to it.
func TestEveryRunbookSaysWhatItMust(t *testing.T) {
	list := index(t)
	for name, page := range pagesOf(t) {
		for _, heading := range []string{"## What it looks like\n", "## What to do\n", "## What never to do\n"} {
			if !strings.Contains(page, heading) {
				t.Errorf("%s: %q is missing", name, heading)
			}
		}
		if !strings.Contains(list, "]("+name+")") {
			t.Errorf("%s is not in the index", name)
		}
	}
}

// ballast cluster apply refuses a host that was edited, and starts what an operator has stopped.
func TestARunbookThatChangesAHostBeginsWithThePlan(t *testing.T) {
	changes := regexp.MustCompile(`systemctl (stop|restart|set-property)|ballastd (init|restore|join-logs)|cluster recover --config|` +
		`Correct the file|in its configuration`)
	for name, page := range pagesOf(t) {
		if changes.MatchString(page) && !strings.Contains(page, "## What to do\n\nWith a plan, ") {
			t.Errorf(`%s changes a host, so "What to do" must begin with "With a plan"`, name)
		}
	}
}

// TestAlertsAndRunbooksNameEachOther: each alert's runbook is there, with the heading that it
// names, and mentions the alert.
func TestAlertsAndRunbooksNameEachOther(t *testing.T) {
	pages := pagesOf(t)
	pages["README.md"] = index(t)
	for _, a := range alerts(t) {
		name, anchor, _ := strings.Cut(strings.TrimPrefix(a.Annotations["runbook"], "docs/runbooks/"), "#")
		page := pages[name]
		if !slices.Contains(anchorsOf(page), anchor) {
			t.Errorf("%s: %s has no heading #%s", a.Alert, name, anchor)
		}
		if !strings.Contains(page, "`"+a.Alert+"`") {
			t.Errorf("%s does not mention its alert %s", name, a.Alert)
		}
	}
	known := regexp.MustCompile("`(Ballast[A-Z]\\w+)`")
	for name, page := range pages {
		for _, m := range known.FindAllStringSubmatch(page, -1) {
			if !slices.ContainsFunc(alerts(t), func(a alert) bool { return a.Alert == m[1] }) {
				t.Errorf("%s mentions an alert %s, which does not exist", name, m[1])
			}
		}
	}
}

var (
	block    = regexp.MustCompile("(?ms)^ *```sh[^\n]*\n(.*?)^ *```")
	ours     = regexp.MustCompile(`^(?:runuser -u ballast -- )?(ballastd?) (.+)$`)
	verbWord = regexp.MustCompile(`^[a-z]+(-[a-z]+)?$`)
	flagWord = regexp.MustCompile(`--[a-z][a-z-]*`)
)

// TestCommandsOfRunbooksExist: every command of ours in a block is a verb that exists, with flags
// that it has, and every block is shell.
func TestCommandsOfRunbooksExist(t *testing.T) {
	bin := testbuild.Programs(t, "ballast", "ballastd")
	helps := map[string]string{}
	help := func(words ...string) string {
		key := strings.Join(words, " ")
		if helps[key] == "" {
			out, err := exec.CommandContext(t.Context(), filepath.Join(bin, words[0]), append(words[1:], "--help")...).CombinedOutput()
			if err != nil {
				t.Fatalf("%s --help: %v\n%s", key, err, out)
			}
			helps[key] = string(out)
		}
		return helps[key]
	}
	commands := 0
	for name, page := range pagesOf(t) {
		for _, b := range block.FindAllStringSubmatch(page, -1) {
			run(t, "../..", nil, "bash", "-nc", b[1])
			for line := range strings.Lines(b[1]) {
				for _, m := range ours.FindAllStringSubmatch(strings.TrimSpace(line), -1) {
					commands++
					if problem := wrongCommand(m[1], m[2], help); problem != "" {
						t.Errorf("%s: %s: %s", name, strings.TrimSpace(line), problem)
					}
				}
			}
		}
	}
	if commands < 15 {
		t.Errorf("only %d commands were found", commands)
	}
	for _, bad := range []string{"no-such", "members no-such", "status --no-such"} {
		if wrongCommand("ballast", bad, help) == "" {
			t.Errorf("ballast %s is taken for right", bad)
		}
	}
}

// wrongCommand says what is wrong with a command line; empty: nothing.
func wrongCommand(program, line string, help func(words ...string) string) string {
	words := []string{program}
	usage := func() string { return "Usage:\n  " + strings.Join(words, " ") }
	for w := range strings.FieldsSeq(line) {
		if !verbWord.MatchString(w) {
			break
		}
		words = append(words, w)
		if text := help(words...); !strings.Contains(text, usage()+" ") && !strings.Contains(text, usage()+"\n") {
			words = words[:len(words)-1] // an argument, where the verb has no further ones
			break
		}
	}
	text := help(words...)
	if len(words) == 1 || strings.Contains(text, "Commands:") && !strings.Contains(text, usage()+" FILE") {
		return "there is no such verb"
	}
	for _, flag := range flagWord.FindAllString(line, -1) {
		if !regexp.MustCompile(flag + `[ \n[,]`).MatchString(text) { // commas separate the rare flags
			return "it has no flag " + flag
		}
	}
	return ""
}
