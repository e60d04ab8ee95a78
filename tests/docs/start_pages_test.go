package docs

import (
	"strings"
	"testing"
)

// startPagesLimit is what a newcomer can read in an hour. No other page has a limit.
const startPagesLimit = 9000

func TestStartPagesAreShort(t *testing.T) {
	_, section, _ := strings.Cut(text(t, "docs/README.md"), "\n## Start\n")
	_, list, _ := strings.Cut(section, "\n1. ")
	list, _, _ = strings.Cut(list, "\n\n")
	links := pageLink.FindAllStringSubmatch(list, -1)
	if len(links) == 0 {
		t.Fatal("docs/README.md has no numbered list of start pages")
	}
	words := 0
	for _, link := range links {
		words += len(strings.Fields(text(t, "docs/"+link[1])))
	}
	if words > startPagesLimit {
		t.Errorf("the %d start pages have %d words, and may have %d. Move details to another page, and cut no rule",
			len(links), words, startPagesLimit)
	}
}
