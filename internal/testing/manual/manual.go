// Package manual keeps the generated parts of the manual equal to the code. A page marks such a
// part with two comments, and a test whose name begins with TestReference makes its text:
//
//	<!-- generated: NAME -->
//	<!-- end of NAME -->
//
// `make reference` runs those tests, and lets them rewrite their parts.
package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Check fails the test unless a page, which is a path below docs/, has this text as its part with
// this name. With UPDATE_GOLDEN=1, it rewrites the part instead.
func Check(t testing.TB, page, name, text string) {
	t.Helper()
	begin, end := "<!-- generated: "+name+" -->\n", "<!-- end of "+name+" -->\n"
	before, rest, _ := strings.Cut(Read(t, page), begin)
	part, after, found := strings.Cut(rest, end)
	want := "\n" + strings.TrimSpace(text) + "\n\n"
	switch {
	case !found:
		t.Errorf("docs/%s needs these two lines:\n%s%s", page, begin, end)
	case part == want:
	case os.Getenv("UPDATE_GOLDEN") == "":
		t.Errorf("the part %q of docs/%s differs from the code. Run make reference, and read the diff", name, page)
	default:
		if err := os.WriteFile(pathOf(t, page), []byte(before+begin+want+end+after), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// Read returns the text of a page, which is a path below docs/.
func Read(t testing.TB, page string) string {
	t.Helper()
	text, err := os.ReadFile(pathOf(t, page))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// pathOf looks for the manual in the folders above the test's package.
func pathOf(t testing.TB, page string) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "docs", "README.md")); err == nil {
			return filepath.Join(dir, "docs", page)
		}
	}
	t.Fatal("no folder above this package has docs/README.md")
	return ""
}

// Header returns the first two lines of a table.
func Header(columns ...string) string {
	return Row(columns...) + strings.Repeat("|---", len(columns)) + "|\n"
}

// Row returns a line of a table.
func Row(cells ...string) string {
	var b strings.Builder
	for _, cell := range cells {
		b.WriteString(strings.TrimSuffix("| "+strings.ReplaceAll(cell, "|", `\|`), " ") + " ")
	}
	return b.String() + "|\n"
}

// Code returns a name in backticks.
func Code(name string) string { return "`" + name + "`" }

// special matches what is in backticks already, a page of the manual, or a name with underscores.
var special = regexp.MustCompile("`[^`]*`|docs/[a-z/-]+\\.md|(?:\\w+\\.)?\\b[a-z]+(?:_[a-z0-9]+)+\\b")

// Markdown turns a help text or a comment into Markdown, for a page in a subfolder of docs/.
func Markdown(text string) string {
	return special.ReplaceAllStringFunc(text, func(found string) string {
		if page, isPage := strings.CutPrefix(found, "docs/"); isPage {
			return "[" + page + "](../" + page + ")"
		}
		return Code(strings.Trim(found, "`"))
	})
}
