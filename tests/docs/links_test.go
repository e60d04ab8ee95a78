package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	pageLink  = regexp.MustCompile(`\]\(([^)#\s]*)(?:#([^)\s]*))?\)`)
	cited     = regexp.MustCompile(`\bdocs/[a-z/-]+\.md\b`)
	codeBlock = regexp.MustCompile("(?s)```.*?```")
)

// tracked returns the paths of the repository's files that match, from its top.
func tracked(t *testing.T, patterns ...string) []string {
	t.Helper()
	list := exec.Command("git", append([]string{"ls-files", "--"}, patterns...)...)
	list.Dir = "../.."
	out, err := list.Output()
	if err != nil {
		t.Skipf("git does not list the files here: %v", err)
	}
	return strings.Fields(string(out))
}

func text(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("../..", path))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// TestLinksLead follows every relative link of every page to a file, and to a heading if it names
// one. Each page must be linked from another one, or no reader finds it.
func TestLinksLead(t *testing.T) {
	linked := map[string]bool{"README.md": true}
	pages := tracked(t, "*.md")
	for _, page := range pages {
		for _, m := range pageLink.FindAllStringSubmatch(codeBlock.ReplaceAllString(text(t, page), ""), -1) {
			if strings.Contains(m[1], ":") {
				continue
			}
			target := page
			if m[1] != "" {
				target = filepath.Join(filepath.Dir(page), m[1])
			}
			linked[target] = linked[target] || target != page
			if _, err := os.Stat(filepath.Join("../..", target)); err != nil {
				t.Errorf("%s leads to %s, which does not exist", page, m[1])
			} else if m[2] != "" && !slices.Contains(anchors(codeBlock.ReplaceAllString(text(t, target), "")), m[2]) {
				t.Errorf("%s leads to %s#%s: there is no such heading", page, m[1], m[2])
			}
		}
	}
	for _, page := range pages {
		if !linked[page] {
			t.Errorf("no page leads to %s", page)
		}
	}
}

// TestCitedPagesExist: messages, help texts and comments name pages, which may move.
func TestCitedPagesExist(t *testing.T) {
	for _, file := range tracked(t, "*.go", "*.proto", "*.yaml", "*.toml", "*.sql", "*.service", "Makefile") {
		for _, page := range cited.FindAllString(text(t, file), -1) {
			if _, err := os.Stat(filepath.Join("../..", page)); err != nil {
				t.Errorf("%s names %s, which does not exist", file, page)
			}
		}
	}
}
