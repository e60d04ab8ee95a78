package sdk

import (
	"os/exec"
	"sync"
	"testing"
)

const goDriver = "../../.cache/programs/godriver"

var buildGoDriver = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "build", "-o", goDriver, "./godriver").CombinedOutput()
})

func goLibrary(t *testing.T) library {
	t.Helper()
	dependOn(t, "tests/sdk/godriver")
	if output, err := buildGoDriver(); err != nil {
		t.Fatalf("go build: %v\n%s", err, output)
	}
	return library{name: "go", command: []string{goDriver}}
}

func (l library) hasRounding() bool { return l.name == "python" || l.name == "typescript" }

func (l library) speaksHTTP() bool { return l.name != "go" }
