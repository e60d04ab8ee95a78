//go:build compat

package compat

import (
	"cmp"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// driverCommands returns the command of each library's driver in a release. A driver makes the
// calls that it reads from its input: tests/sdk/driver_test.go has the contract.
var driverCommands = map[string]func(t *testing.T, source string) []string{
	"go": func(t *testing.T, source string) []string {
		program := filepath.Join(t.TempDir(), "godriver")
		command(t, filepath.Join(source, "tests"), "go", "build", "-buildvcs=false", "-o", program, "./sdk/godriver")
		return []string{program}
	},
	"python": func(t *testing.T, source string) []string {
		python := cmp.Or(os.Getenv("PYTHON"), "python3")
		if _, err := try(t.Context(), "", nil, python, "-c", "import httpx"); err != nil {
			t.Skip("install httpx for python3, or for $PYTHON, to run this test")
		}
		return []string{"env", "PYTHONPATH=" + source + "/sdk/python/src", python, "-B", source + "/sdk/python/tests/driver.py"}
	},
	"typescript": func(t *testing.T, source string) []string {
		modules, err := filepath.Abs("../../sdk/typescript/node_modules")
		must(t, err)
		if _, err := os.Stat(modules); err != nil {
			t.Skip("install Node, and run `npm ci --prefix sdk/typescript`, to run this test")
		}
		root := t.TempDir()
		command(t, source, "cp", "-r", "sdk", "docs", "proto", root)
		dir := filepath.Join(root, "sdk/typescript")
		must(t, os.Symlink(modules, filepath.Join(dir, "node_modules")))
		command(t, dir, "npm", "run", "build", "--", "--noCheck")
		return []string{"node", filepath.Join(dir, "test/driver.mjs")}
	},
}

type driverCall struct {
	N       int    `json:"n"`
	Call    string `json:"call"`
	Account string `json:"account"`
	Amount  string `json:"amount,omitempty"`
	ID      string `json:"id,omitempty"`
	Job     string `json:"job,omitempty"`
	Timeout string `json:"timeout,omitempty"`
}

type driverAnswer struct {
	N                           int
	Outcome, Message, Uncharged string
}

// driver is a process whose library bills later in an outage, and keeps pending charges in dir.
type driver struct {
	t       *testing.T
	dir     string
	input   io.Writer
	answers *json.Decoder
	kill    func()
}

func startDriver(t *testing.T, words []string, m *testcluster.Member) *driver {
	t.Helper()
	d := &driver{t: t, dir: t.TempDir()}
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Args = append(cmd.Args, "60")
	cmd.Env = append(cmd.Environ(), "BALLAST_ENDPOINTS="+m.ClientAddress, "BALLAST_URL=http://"+m.HTTPAddress,
		"BALLAST_CHARGES_DIR="+d.dir, "DRIVER_BILL_LATER=100.00")
	var log strings.Builder
	cmd.Stderr = &log
	output, err := cmd.StdoutPipe()
	must(t, err)
	d.answers = json.NewDecoder(output)
	d.input, err = cmd.StdinPipe()
	must(t, err)
	must(t, cmd.Start())
	d.kill = func() { _ = cmd.Process.Kill() } // it may have ended
	t.Cleanup(func() {
		d.kill()
		_ = cmd.Wait() // it was killed
		if t.Failed() {
			t.Logf("the end of the driver's log:\n%s", log.String()[max(0, log.Len()-2000):])
		}
	})
	return d
}

// send starts calls, and returns a function that waits for their answers.
func (d *driver) send(calls ...driverCall) (wait func() []driverAnswer) {
	d.t.Helper()
	for n, c := range calls {
		c.N = n
		must(d.t, json.NewEncoder(d.input).Encode(c))
	}
	return func() []driverAnswer {
		d.t.Helper()
		defer time.AfterFunc(patience, d.kill).Stop()
		answers := make([]driverAnswer, len(calls))
		for range calls {
			var a driverAnswer
			must(d.t, d.answers.Decode(&a))
			answers[a.N] = a
		}
		return answers
	}
}

// pendingFile is the file of a charge that the cluster has not answered.
type pendingFile struct {
	name    string
	content []byte
}

// pendingFiles returns the files by the ids of their jobs.
func (d *driver) pendingFiles() map[string]pendingFile {
	d.t.Helper()
	paths, err := filepath.Glob(filepath.Join(d.dir, "*charge"))
	must(d.t, err)
	files := map[string]pendingFile{}
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if os.IsNotExist(err) {
			continue
		}
		must(d.t, err)
		var charge struct{ ID string }
		must(d.t, json.Unmarshal(content, &charge))
		files[charge.ID] = pendingFile{filepath.Base(path), content}
	}
	return files
}

// inherit puts a dead process's file into the directory. It is old enough for the next scan.
func (d *driver) inherit(file pendingFile) {
	d.t.Helper()
	path := filepath.Join(d.dir, file.name)
	must(d.t, os.WriteFile(path, file.content, 0o600))
	must(d.t, os.Chtimes(path, time.Time{}, time.Now().Add(-time.Minute)))
}
