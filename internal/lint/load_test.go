package lint

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"testing"
)

const module = "github.com/ballastdb/ballast"

// goPackage is what `go list -json` says about a package of the module.
type goPackage struct {
	ImportPath, Dir, Name                       string
	GoFiles, TestGoFiles, XTestGoFiles, Imports []string
	Deps                                        []string
	Error                                       *struct{ Err string }
}

func (p goPackage) folder() string { return short(p.ImportPath) }

func (p goPackage) under(folder string) bool { return folder == "" || below(p.folder(), folder) }

func short(path string) string { return strings.TrimPrefix(path, module+"/") }

// load returns all packages of the module with what they depend on.
func load(t *testing.T) []goPackage {
	t.Helper()
	if listed == nil {
		var err error
		if listed, err = list(); err != nil {
			t.Fatalf("go list: %v", err)
		}
	}
	if len(listed) < 10 {
		t.Fatalf("go list found %d packages, wanted the whole module", len(listed))
	}
	return listed
}

// listed is shared by all tests, which run one after the other.
var listed []goPackage

func list() (packages []goPackage, err error) {
	command := exec.Command("go", "list", "-e",
		"-json=ImportPath,Dir,Name,GoFiles,TestGoFiles,XTestGoFiles,Imports,Deps,Error", module+"/...")
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, stderr.Bytes())
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var p goPackage
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			return packages, nil
		} else if err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
}
