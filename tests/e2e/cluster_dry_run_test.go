package e2e

import (
	"fmt"
	"io"
	"net"
	"net/rpc"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

// plannedLines has the commands that change the hosts of a plan.
var plannedLines = []string{"cluster apply plan --new-on TODAY", "cluster restore plan plan/members.toml"}

// blankHost is the agent of a host that stays blank. It records the calls that would change it.
type blankHost struct {
	mu      sync.Mutex
	changes []string
}

func (h *blankHost) record(call string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.changes = append(h.changes, call)
	return nil
}

func (h *blankHost) recorded() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.changes)
}

func (*blankHost) Clock(_ bool, now *time.Time) error {
	*now = time.Now()
	return nil
}

func (*blankHost) Survey(hostinstall.Source, *hostinstall.Facts) error { return nil }
func (*blankHost) Listen([]string, *bool) error                        { return nil }
func (*blankHost) Dial(hostinstall.Probe, *bool) error                 { return nil }
func (h *blankHost) Stamp(string, *bool) error                         { return h.record("Stamp") }
func (h *blankHost) Install(hostinstall.Update, *bool) error           { return h.record("Install") }

func (h *blankHost) BeginRestore(hostinstall.Restore, *bool) error { return h.record("BeginRestore") }
func (*blankHost) FeedRestore([]byte, *bool) error                 { return nil }
func (*blankHost) FinishRestore(bool, *string) error               { return nil }

// serve puts an ssh into a folder, which leads to this agent.
func (h *blankHost) serve(t *testing.T, folder string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	server := rpc.NewServer()
	must(t, server.RegisterName("Agent", h))
	var all sync.WaitGroup
	all.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_, _ = io.WriteString(conn, hostinstall.Greeting)
			all.Go(func() { server.ServeConn(conn) })
		}
	})
	t.Cleanup(func() {
		must(t, listener.Close())
		all.Wait()
	})
	must(t, os.WriteFile(filepath.Join(folder, "ssh"), fmt.Appendf(nil, `#!/usr/bin/env bash
while read -r line && [[ $line != *'exec sudo'* ]]; do :; done
exec 3<>/dev/tcp/%s
cat <&3 &
cat >&3
kill $!
`, strings.Replace(listener.Addr().String(), ":", "/", 1)), 0o700))
}

// No member ever answers, so each command fails in its last step.
func TestADryRunListsTheStepsThatHostsGet(t *testing.T) {
	folder := testbuild.Programs(t, "ballast")
	for _, line := range plannedLines {
		host, dir := &blankHost{}, t.TempDir()
		host.serve(t, dir)
		run := func(line string) (string, error) {
			line = strings.Replace(line, "TODAY", time.Now().UTC().Format(time.DateOnly), 1)
			cmd := exec.CommandContext(t.Context(), filepath.Join(folder, "ballast"), strings.Fields(line)...)
			cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
			out, err := cmd.CombinedOutput()
			return string(out), err
		}
		steps := func(form, out string) (list []string) {
			for _, match := range regexp.MustCompile(`(?m)^`+form+` (.*)`).FindAllStringSubmatch(out, -1) {
				list = append(list, match[1])
			}
			return list
		}
		_, err := run("cluster plan --name node --hosts 127.0.114.1,127.0.114.2")
		must(t, err)
		dry, err := run(line + " --yes --dry-run")
		if changes := host.recorded(); err != nil || len(changes) > 0 {
			t.Errorf("%s: the dry run calls %q, and ends with %v:\n%s", line, changes, err, dry)
		}
		actual, _ := run(line + " --yes --timeout 300ms")
		listed, done := steps(` \d\.`, dry), steps(`\[\d/\d\]`, actual)
		if len(listed) < 3 || !slices.Equal(listed, done) || !slices.Contains(host.recorded(), "Install") {
			t.Errorf("%s: the dry run lists %q, but the command says:\n%s", line, listed, actual)
		}
	}
}
