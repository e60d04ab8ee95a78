package e2e

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// curl, Python, Node, gRPC from Python, and a generated client credit an account through the death
// of the leader: each credit takes effect once, also those of which no answer came.
func TestHTTPThroughTheDeathOfTheLeader(t *testing.T) {
	t.Parallel()
	w := openWeb(t)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	token := w.token(ctx, "writer", "writer")
	leader, err := w.cluster.WaitLeader(ctx)
	must(t, err)
	callers := w.callers(ctx, string(token), leader)
	const half = 10
	for _, c := range callers {
		c.ask(half)
	}
	for _, c := range callers {
		c.await(1)
	}
	must(t, leader.Kill())
	for _, c := range callers {
		c.ask(half) // the first of these still go to the dead member
		must(t, c.asked.Close())
	}
	for _, c := range callers {
		c.await(2*half - 1)
		if err := c.command.Wait(); err != nil {
			t.Errorf("%s: %v\n%s", c.command, err, c.errors.Bytes())
		}
	}
	must(t, leader.Start())
	must(t, w.cluster.WaitEqual(ctx))
	_, text := w.ask(ctx, leader, token, "GET", "/v1/accounts/in-usd", "", "")
	var account struct{ Posted string }
	must(t, json.Unmarshal([]byte(text), &account))
	if sum := fmt.Sprintf("%d.00", 2*half*len(callers)); account.Posted != sum {
		t.Errorf("the account has %s, want %s: %s", account.Posted, sum, text)
	}
}

// callers starts all that can be had here. Those that go to one member only do not go to dies.
func (w *web) callers(ctx context.Context, token string, dies *testcluster.Member) (all []*caller) {
	w.t.Helper()
	folder, others := w.t.TempDir(), []*testcluster.Member{w.cluster.Members[dies.Number%3], w.cluster.Members[(dies.Number+1)%3]}
	urls := []string{"https://" + dies.HTTPAddress, "https://" + others[0].HTTPAddress, "https://" + others[1].HTTPAddress}
	run := func(program string, args ...string) {
		all = append(all, startCaller(ctx, w.t, folder, w.ca, program, args...))
	}
	write := func(name, text string) string {
		must(w.t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
		return name
	}
	scripts, err := filepath.Abs("testdata/callers")
	must(w.t, err)
	run("sh", append([]string{scripts + "/curl.sh", w.ca, token, "in-usd"}, urls...)...)
	run("python3", scripts+"/credit.py", token, "in-usd", urls[1])
	run("node", scripts+"/credit.mjs", token, "in-usd", urls[2])
	if program := generated(ctx, w.t, folder); program != "" {
		run(program, append([]string{token, "in-usd"}, urls...)...)
	}
	if w.generatedForPython(ctx, folder) {
		run(debianPython, write("credit-by-grpc.py", exampleOf(w.t, "import time\nfrom decimal", "\nsubmit(",
			"127.0.0.1:7401", dies.ClientAddress, "127.0.0.1:7402", others[0].ClientAddress, "127.0.0.1:7403", others[1].ClientAddress,
			"grpc.insecure_channel(member", `grpc.secure_channel(member, grpc.composite_channel_credentials(
        grpc.ssl_channel_credentials(open("`+w.ca+`", "rb").read()), grpc.access_token_call_credentials("`+token+`"))`)+`
import sys
for line in sys.stdin:
    submit(line.strip(), credit=operations.Credit(account="in-usd", amount=units("1.00")))
    print(flush=True)
`))
	}
	return all
}

// caller is a program that credits account in-usd with 1.00 for each line that it reads, and writes
// a line when that has taken effect.
type caller struct {
	t       *testing.T
	command *exec.Cmd
	asked   io.WriteCloser
	done    *bufio.Scanner
	errors  bytes.Buffer
}

func startCaller(ctx context.Context, t *testing.T, folder, ca, program string, args ...string) *caller {
	t.Helper()
	c := &caller{t: t, command: exec.CommandContext(ctx, program, args...)}
	c.command.Dir, c.command.Stderr = folder, &c.errors
	c.command.Env = append(os.Environ(), "SSL_CERT_FILE="+ca, "NODE_EXTRA_CA_CERTS="+ca)
	var err error
	c.asked, err = c.command.StdinPipe()
	must(t, err)
	out, err := c.command.StdoutPipe()
	must(t, err)
	c.done = bufio.NewScanner(out)
	must(t, c.command.Start())
	return c
}

func (c *caller) ask(credits int) {
	c.t.Helper()
	for range credits {
		_, err := fmt.Fprintln(c.asked, client.NewID())
		must(c.t, err)
	}
}

func (c *caller) await(credits int) {
	c.t.Helper()
	for range credits {
		if !c.done.Scan() {
			c.t.Fatalf("%s ended: %v\n%s", c.command, c.command.Wait(), c.errors.Bytes())
		}
	}
}

// exampleOf is the part of an example of docs/guides/http.md that makes changes, for a cluster with
// TLS.
func exampleOf(t *testing.T, begins, ends string, replace ...string) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/guides/http.md")
	must(t, err)
	found := regexp.MustCompile(`(?s)` + regexp.QuoteMeta(begins) + `.*?` + regexp.QuoteMeta(ends)).FindString(string(page))
	for i := 0; i < len(replace); i += 2 {
		if !strings.Contains(found, replace[i]) {
			t.Fatalf("the example that begins with %q has no %q", begins, replace[i])
		}
		found = strings.ReplaceAll(found, replace[i], replace[i+1])
	}
	return strings.TrimSuffix(found, ends)
}

// generated builds a program with the client that a generator makes of docs/openapi.json; empty:
// there is no generator.
func generated(ctx context.Context, t *testing.T, folder string) (program string) {
	t.Helper()
	generator, err := filepath.Abs("../../.cache/bin/oapi-codegen")
	must(t, err)
	if _, err := os.Stat(generator); errors.Is(err, fs.ErrNotExist) {
		t.Run("generated client", func(t *testing.T) { t.Skip("oapi-codegen is not built: make .cache/bin/oapi-codegen") })
		return ""
	}
	for name, source := range map[string]string{
		"main.go": "testdata/callers/generated.go", "go.mod": "../../tools/openapi/go.mod", "go.sum": "../../tools/openapi/go.sum",
	} {
		text, err := os.ReadFile(source)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(folder, name), text, 0o600))
	}
	description, err := filepath.Abs("../../docs/openapi.json")
	must(t, err)
	for _, command := range []*exec.Cmd{
		exec.CommandContext(ctx, generator, "-generate", "types,client", "-package", "main", "-o", "client.go", description),
		exec.CommandContext(ctx, "go", "build", "-o", "generated", "."),
	} {
		command.Dir = folder
		if out, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
	return filepath.Join(folder, "generated")
}

// debianPython finds Debian's packages, whatever python3 is first in PATH.
const debianPython = "/usr/bin/python3"

// generatedForPython makes Python of proto/ as docs/guides/http.md says, and reports whether it can
// be used.
func (w *web) generatedForPython(ctx context.Context, folder string) bool {
	w.t.Helper()
	wire, err := filepath.Abs("../../proto")
	must(w.t, err)
	must(w.t, os.Symlink(wire, filepath.Join(folder, "proto")))
	generate := exec.CommandContext(ctx, "sh", "-ec", exampleOf(w.t, "protoc -I", "```")+debianPython+
		" -c 'from ballast.v1 import money_pb2_grpc'")
	generate.Dir = folder
	if out, err := generate.CombinedOutput(); err != nil {
		w.t.Run("gRPC from Python", func(t *testing.T) {
			t.Skipf("it is not installed (Debian: python3-grpcio, protobuf-compiler-grpc): %v\n%s", err, out)
		})
		return false
	}
	return true
}
