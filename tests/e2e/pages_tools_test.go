package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// pageTools is what a reader of the manual has installed.
type pageTools struct {
	programs string // the folder with ballast and ballastd
	dir      string // for libraries that must be built
}

func newPageTools(t *testing.T) *pageTools {
	return &pageTools{programs: testbuild.Programs(t, "ballast", "ballastd"), dir: t.TempDir()}
}

// prepare installs what a page uses in the reader's folder, and returns the environment for its
// commands. It skips the test if a tool is missing.
func (p *pageTools) prepare(t *testing.T, dir, text string) []string {
	uses := func(tool string) bool {
		if !strings.Contains(text, "$ "+tool+" ") && !strings.Contains(text, "| "+tool+" ") {
			return false
		}
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("install %s to run this test", tool)
		}
		return true
	}
	root, err := filepath.Abs(repository)
	must(t, err)
	env := slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "BALLAST_") })
	env = append(env, "PATH="+p.programs+":"+os.Getenv("PATH"), "NO_COLOR=1")
	for _, tool := range []string{"curl", "jq", "redis-cli"} {
		uses(tool)
	}
	if uses("go") {
		work := exec.CommandContext(t.Context(), "go", "work", "init", root)
		work.Dir = dir
		must(t, work.Run())
	}
	return env
}
