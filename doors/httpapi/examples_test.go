package httpapi_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/testaddr"
)

// debianPython finds Debian's packages, whatever python3 is first in PATH.
const debianPython = "/usr/bin/python3"

// examples are the blocks of docs/guides/http.md with a language, in their order: how each is run,
// what it says, and how to see whether it can run.
var examples = []struct{ language, program, says, needs string }{
	{"sh", "sh", `"available":"95.00"`, "curl --version"},
	{"sh", "sh", `"amount":"6.50","amount_units":"650","uncharged":"0.00"`, "curl --version"},
	{"sh", "sh", "", "grpc_python_plugin </dev/null && protoc --version"},
	{"python", debianPython, "15.00", debianPython + " -c 'import grpc' && grpc_python_plugin </dev/null"},
}

// The examples of docs/guides/http.md do what they say.
func TestExamplesOfTheGuide(t *testing.T) {
	long.Test(t)
	page, err := os.ReadFile("../../docs/guides/http.md")
	must(t, err)
	wire, err := filepath.Abs("../../proto")
	must(t, err)
	s, folder := open(t), t.TempDir()
	must(t, os.Symlink(wire, filepath.Join(folder, "proto")))
	blocks := regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != len(examples) {
		t.Fatalf("docs/guides/http.md has %d examples, want %d", len(blocks), len(examples))
	}
	ours := strings.NewReplacer("127.0.0.1:7401", testaddr.Of(s.host, 7401), "127.0.0.1:7431", testaddr.Of(s.host, 7431),
		"127.0.0.1:", s.host+":")
	for i, example := range examples {
		language, text := blocks[i][1], ours.Replace(blocks[i][2])
		t.Run(language, func(t *testing.T) {
			if out, err := exec.CommandContext(t.Context(), "sh", "-c", example.needs).CombinedOutput(); err != nil {
				t.Skipf("%s: %v\n%s", example.needs, err, out)
			}
			file := filepath.Join(folder, "Pay."+language)
			must(t, os.WriteFile(file, []byte(text), 0o600))
			command := exec.CommandContext(t.Context(), example.program, file)
			command.Dir, command.Env = folder, append(command.Environ(), "BALLAST_URL=http://"+testaddr.Of(s.host, 7431))
			command.Env = append(command.Env, "URL="+s.url) // as the first example sets it
			if out, err := command.CombinedOutput(); language != example.language || err != nil || !strings.Contains(string(out), example.says) {
				t.Errorf("%v, want %q\n%s", err, example.says, out)
			}
		})
	}
}
