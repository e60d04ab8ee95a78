package lint

import (
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/golden"
)

// The lists make a new dependency visible in the change that adds it. They leave out the standard
// library, which differs between versions of Go.
func TestWhatEachProgramLinksIsListed(t *testing.T) {
	for _, folder := range []string{"cmd/ballastd", "cmd/ballast", "client"} {
		list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", module+"/"+folder)
		list.Env = append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0", "GOFLAGS=-pgo=off -buildvcs=false")
		out, err := list.Output()
		if err != nil {
			t.Fatalf("go list: %v", err)
		}
		packages := strings.Fields(strings.ReplaceAll(string(out), module+"/", "./"))
		slices.Sort(packages)
		golden.Check(t, path.Base(folder)+".links", strings.Join(packages, "\n")+"\n")
	}
}
