package docs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const citedFolders = "docs|archive|fsm|internal|migrate|sdk|server|snapshots|tests|transport"

var (
	pageLink  = regexp.MustCompile(`\]\(([^)#\s]*)(?:#([^)\s]*))?\)`)
	codeBlock = regexp.MustCompile("(?s)```.*?```")
	heading   = regexp.MustCompile(`(?m)^#+ (.*)$`)
	anchorTag = regexp.MustCompile(`<a id="(\w+)"></a>`)
	notInSlug = regexp.MustCompile(`\]\([^)]*\)|[^\w -]`)
	// cited matches a page of the manual or a design note, by its path from the repository's top.
	cited = regexp.MustCompile(`(?:^|[^\w/.-])(?:\.\./)*((?:` + citedFolders + `)/[\w./-]+\.md(?:#[\w-]+)?)`)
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

// prose returns a page without its blocks of code.
func prose(t *testing.T, page string) string {
	t.Helper()
	return codeBlock.ReplaceAllString(text(t, page), "")
}

// follow returns an error unless a link leads to a file, and to an anchor if it names one. The
// link begins at the repository's top.
func follow(t *testing.T, link string) error {
	t.Helper()
	page, anchor, _ := strings.Cut(link, "#")
	if _, err := os.Stat(filepath.Join("../..", page)); err != nil {
		return fmt.Errorf("%s does not exist", page)
	}
	if anchor != "" && !slices.Contains(anchorsOf(prose(t, page)), anchor) {
		return fmt.Errorf("%s has no heading for #%s", page, anchor)
	}
	return nil
}

// anchorsOf returns the anchors that GitHub and the site give a page.
func anchorsOf(page string) (list []string) {
	for _, m := range heading.FindAllStringSubmatch(page, -1) {
		list = append(list, strings.ReplaceAll(notInSlug.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	for _, m := range anchorTag.FindAllStringSubmatch(page, -1) {
		list = append(list, m[1])
	}
	return list
}

// linksOf returns a page's relative links, from the repository's top.
func linksOf(t *testing.T, page string) (links []string) {
	t.Helper()
	for _, m := range pageLink.FindAllStringSubmatch(prose(t, page), -1) {
		switch {
		case m[1] == "":
			links = append(links, page+"#"+m[2])
		case !strings.Contains(m[1], ":"):
			links = append(links, strings.TrimSuffix(filepath.Join(filepath.Dir(page), m[1])+"#"+m[2], "#"))
		}
	}
	return links
}

// TestLinksLead follows every relative link of every page and design note. Each page must be
// linked from another one, or no reader finds it.
func TestLinksLead(t *testing.T) {
	linked := map[string]bool{"README.md": true}
	pages := tracked(t, "*.md")
	for _, page := range pages {
		for _, link := range linksOf(t, page) {
			target, _, _ := strings.Cut(link, "#")
			linked[target] = linked[target] || target != page
			if err := follow(t, link); err != nil {
				t.Errorf("%s has a dead link: %v", page, err)
			}
		}
	}
	for _, page := range pages {
		if !linked[page] {
			t.Errorf("no page leads to %s", page)
		}
	}
}

// The site makes its menus from the links of these two pages.
func TestEveryPageIsInAMenu(t *testing.T) {
	listed := map[string]bool{"docs/README.md": true}
	for _, menu := range []string{"docs/README.md", "docs/runbooks/README.md"} {
		for _, link := range linksOf(t, menu) {
			page, _, _ := strings.Cut(link, "#")
			listed[page] = listed[page] || strings.HasPrefix(page, filepath.Dir(menu))
		}
	}
	for _, page := range tracked(t, "docs/*.md") {
		if !listed[page] {
			t.Errorf("%s is in no menu: list it in docs/README.md, or a runbook in docs/runbooks/README.md", page)
		}
	}
}

// Messages, alerts, help texts and comments name pages, which may move.
func TestCitedPagesExist(t *testing.T) {
	for _, file := range tracked(t, ":!*.md", ":!tests/compat/testdata", ":!tests/docs/testdata", ":!tools/protocheck") {
		for line := range strings.Lines(text(t, file)) {
			if !strings.Contains(line, ".md") { // much faster than the pattern
				continue
			}
			for _, m := range cited.FindAllStringSubmatch(line, -1) {
				if err := follow(t, m[1]); err != nil {
					t.Errorf("%s has a dead link: %v", file, err)
				}
			}
		}
	}
}

// The previous release's programs and alert rules still run, and print these links.
func TestLinksOfThePreviousReleaseLead(t *testing.T) {
	for link := range strings.FieldsSeq(text(t, "tests/docs/testdata/released-links.txt")) {
		if err := follow(t, link); err != nil {
			t.Errorf("the previous release prints a link that is dead: %v", err)
		}
	}
}
