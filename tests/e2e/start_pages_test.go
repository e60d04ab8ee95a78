package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// A reader who keeps the tutorial's cluster gets the answers that the next start pages show, except
// for times and sequence numbers. TestDeploymentTrial in tests/docs runs the pages that need TLS.
func TestStartPagesShareOneCluster(t *testing.T) {
	t.Parallel()
	read := func(page string) string {
		text, err := os.ReadFile(filepath.Join(repository, "docs", page))
		must(t, err)
		return string(text)
	}
	var text string
	for _, link := range regexp.MustCompile(`(?m)^\d\. \[.*?\]\((.*?)\)`).FindAllStringSubmatch(read("README.md"), -1) {
		text += read(link[1])
	}
	blocks := codeBlock.FindAllStringSubmatch(text, -1)
	if len(blocks) == 0 {
		t.Fatal("docs/README.md lists no start pages")
	}
	reader := newPageReader(t, newPageTools(t), text)
	for _, block := range blocks {
		reader.follow(numbersVary + block[0][len(block[1]):])
	}
}
