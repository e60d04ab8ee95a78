// Package shadowtest runs ballast shadow for a test, with the Lua and the SQL of its guide.
package shadowtest

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/migrate/shadow"
)

// Patience limits every wait. On a busy machine, a cluster may take long to start.
const Patience = 2 * time.Minute

// Blocks returns the blocks of one language in a page below docs/.
func Blocks(t testing.TB, page, language string) (blocks []string) {
	t.Helper()
	root, err := os.Getwd()
	testcheck.Must(t, err)
	for ; root != filepath.Dir(root); root = filepath.Dir(root) {
		if text, err := os.ReadFile(filepath.Join(root, "docs", page)); err == nil {
			for _, m := range regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```").FindAllStringSubmatch(string(text), -1) {
				blocks = append(blocks, m[1])
			}
			return blocks
		}
	}
	t.Fatalf("there is no docs/%s", page)
	return nil
}

// Guide is the page that tells users how to run a shadow.
const Guide = "guides/shadow.md"

// Lua returns the guide's function shadow(op, key, amount, id, before, after), to put before a
// script.
func Lua(t testing.TB) string { return Blocks(t, Guide, "lua")[0] }

// Shadow is ballast shadow run, with its own cluster.
type Shadow struct {
	// Dir is the working directory of the commands.
	Dir string

	t       testing.TB
	program string
	flags   []string
	process *childproc.Process
}

// Start runs ballast shadow run with flags, and waits until it has copied the balances. bin is a
// folder with ballast and ballastd.
func Start(t testing.TB, bin string, flags ...string) *Shadow {
	t.Helper()
	s := &Shadow{Dir: t.TempDir(), t: t, program: filepath.Join(bin, "ballast"), flags: flags}
	t.Cleanup(func() {
		s.Stop()
		if t.Failed() {
			t.Logf("the shadow:\n%s", s.Log())
		}
	})
	s.Restart()
	s.Await("every difference is reported", 1)
	return s
}

// Restart starts a shadow that was killed or stopped, and waits until it follows its source.
func (s *Shadow) Restart() {
	s.t.Helper()
	runs := strings.Count(s.Log(), "; the ledger is")
	var err error
	s.process, err = childproc.Start(childproc.Spec{
		Path: s.program, Args: append([]string{"shadow", "run", "--timeout", "1m"}, s.flags...), Dir: s.Dir, LogFile: filepath.Join(s.Dir, "log"),
	})
	testcheck.Must(s.t, err)
	s.Await("; the ledger is", runs+1)
}

// Await waits until the shadow has said a text so many times.
func (s *Shadow) Await(text string, times int) {
	s.t.Helper()
	testcheck.Within(Patience).Eventually(s.t, text, func() bool {
		select {
		case <-s.process.Exited():
			s.t.Fatalf("the shadow has ended: %s", s.process.Ending())
		default:
		}
		return strings.Count(s.Log(), text) >= times
	})
}

// PID returns the id of the shadow's process.
func (s *Shadow) PID() int { return s.process.PID() }

// MemberPID returns the process id of the only member of the shadow's own cluster.
func (s *Shadow) MemberPID() int {
	s.t.Helper()
	files, err := filepath.Glob(filepath.Join(s.Dir, "ballast-shadow", "cluster", "*", "pid"))
	if err != nil || len(files) != 1 {
		s.t.Fatalf("the members' files: %q, %v", files, err)
	}
	text, err := os.ReadFile(files[0])
	testcheck.Must(s.t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	testcheck.Must(s.t, err)
	return pid
}

// Kill ends the shadow as kill -9 does. Its whole cluster dies with it in the same way.
func (s *Shadow) Kill() {
	if runtime.GOOS != "linux" {
		s.t.Skip("only Linux kills the children of a process that is killed")
	}
	s.process.Kill()
	<-s.process.Exited()
}

// Stop ends the shadow and its cluster gracefully.
func (s *Shadow) Stop() {
	if s.process != nil && s.process.Stop(Patience) {
		s.t.Error("the shadow does not stop")
	}
}

// Log returns what the shadow has said in all its runs.
func (s *Shadow) Log() string {
	text, _ := os.ReadFile(filepath.Join(s.Dir, "log")) // there is none before the first run
	return string(text)
}

// Ballast runs a command in the shadow's directory, and returns its output, its messages and its
// exit code.
func (s *Shadow) Ballast(args ...string) (out, messages string, code int) {
	ctx, cancel := context.WithTimeout(s.t.Context(), Patience)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, s.program, args...)
	cmd.Dir, cmd.Stderr = s.Dir, &stderr
	stdout, _ := cmd.Output() // the exit code tells
	return string(stdout), stderr.String(), cmd.ProcessState.ExitCode()
}

// Report runs ballast shadow report until the report is current, and returns it with the exit code.
func (s *Shadow) Report() (r shadow.Report, code int) {
	s.t.Helper()
	testcheck.Within(Patience).Eventually(s.t, "a current report", func() bool {
		var out, messages string
		out, messages, code = s.Ballast("shadow", "report", "-o", "json")
		r = shadow.Report{}
		if err := json.Unmarshal([]byte(out), &r); err != nil {
			s.t.Fatalf("ballast shadow report: exit %d: %v\n%s%s", code, err, out, messages)
		}
		return r.Trouble == ""
	})
	return r, code
}

// Findings returns each difference of a report as "CAUSE: ACCOUNT".
func Findings(r shadow.Report) (findings []string) {
	for _, d := range r.Differences {
		findings = append(findings, string(d.Cause)+": "+d.Account)
	}
	return findings
}
