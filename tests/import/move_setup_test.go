package importtest

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/redistest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// move is a Redis with replicas, a ledger, and the operator's folder.
type move struct {
	t        *testing.T
	client   *client.Client
	primary  *redistest.Server
	replicas []*redistest.Server
	door     string // of the first member, for Redis clients
	dir      string
	env      []string
	command  string // that runs the mover
	mover    *childproc.Process
}

func newMove(t *testing.T, c *devCluster, replicas int) *move {
	t.Helper()
	m := &move{t: t, dir: moverDir(t), primary: redistest.Start(t, "--repl-diskless-sync-delay", "0")}
	m.door = fmt.Sprint("127.0.0.1:", c.port+41)
	m.env = append(c.environ(), "PATH="+c.bin+":"+os.Getenv("PATH"))
	var err error
	m.client, err = client.New([]string{c.endpoints}, client.WithTimeout(patience))
	m.check(err)
	t.Cleanup(func() {
		m.check(m.client.Close())
		if t.Failed() {
			t.Logf("the mover:\n%s", m.log())
		}
	})
	for range replicas {
		m.replicas = append(m.replicas, redistest.Start(t, "--repl-diskless-sync-delay", "0"))
		m.replicate(m.replicas[len(m.replicas)-1])
	}
	return m
}

func (m *move) check(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *move) until(what string, done func() bool) {
	m.t.Helper()
	testcheck.Within(patience).Eventually(m.t, what, done)
}

func (m *move) replicate(replica *redistest.Server) {
	m.t.Helper()
	replica.Do(m.t, "REPLICAOF "+strings.Replace(m.primary.Address, ":", " ", 1))
	m.until("a replica", func() bool { return strings.Contains(m.ask(replica, "INFO"), "master_link_status:up") })
}

// awaitMarker waits until a replica has the mover's key, and so all keys that were written before.
// A primary may send nothing for a second after the replica has reported that the link is up.
func (m *move) awaitMarker(replica *redistest.Server) {
	m.t.Helper()
	m.until("the marker", func() bool { return strings.Contains(m.ask(replica, "KEYS *"), "ballast-move:") })
}

// ask returns a server's answer, or its error, as text.
func (m *move) ask(server *redistest.Server, command string) string {
	m.t.Helper()
	conn, err := redis.DialContext(m.t.Context(), "tcp", server.Address)
	m.check(err)
	defer conn.Close()
	words := strings.Fields(command)
	reply, err := conn.Do(words[0], redis.Args{}.AddFlat(words[1:])...)
	if err != nil {
		return err.Error()
	}
	if number, is := reply.(int64); is {
		return fmt.Sprint(number)
	}
	return fmt.Sprintf("%s", reply)
}

// answers checks the first word of the primary's answer.
func (m *move) answers(command, want string) {
	m.t.Helper()
	if got := m.ask(m.primary, command); !strings.HasPrefix(got+" ", want+" ") {
		m.t.Fatalf("%s: %s, want %s", command, got, want)
	}
}

// startMover kills the mover if one runs, and starts another.
func (m *move) startMover(flags ...string) {
	m.t.Helper()
	m.killMover()
	mover, err := childproc.Start(childproc.Spec{
		Path: "/bin/sh", Args: []string{"-c", "exec " + m.command + " --timeout 1m " + strings.Join(flags, " ")},
		Dir: m.dir, Env: m.env, LogFile: filepath.Join(m.dir, "log"),
	})
	m.check(err)
	m.mover = mover
	m.t.Cleanup(func() {
		if mover.Stop(patience) {
			m.t.Error("the mover does not stop")
		}
	})
}

func (m *move) killMover() {
	if m.mover != nil {
		m.mover.Kill()
		<-m.mover.Exited()
	}
}

func (m *move) log() string {
	text, err := os.ReadFile(filepath.Join(m.dir, "log"))
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// ends waits until the mover has failed with a message.
func (m *move) ends(says string) {
	m.t.Helper()
	select {
	case <-m.mover.Exited():
	case <-time.After(patience):
		m.t.Fatal("the mover goes on")
	}
	if m.mover.ExitCode() == 0 || !strings.Contains(m.log(), says) {
		m.t.Fatalf("the mover ended with %d, want %q", m.mover.ExitCode(), says)
	}
	m.check(os.Truncate(filepath.Join(m.dir, "log"), 0))
}

// typed returns the output and the exit code of a line in the shell, with time for a busy machine.
// A switch gets the word that no auto-recharge runs.
func (m *move) typed(line string) (string, int) {
	ctx, cancel := context.WithTimeout(m.t.Context(), 5*patience)
	defer cancel()
	patient := strings.NewReplacer("move switch", "move switch --recharge-stopped --max-stop 2m", "move back", "move back --max-stop 2m")
	shell := exec.CommandContext(ctx, "sh", "-c", `ballast() { command ballast --timeout 1m "$@"; }; `+patient.Replace(line))
	shell.Dir, shell.Env = m.dir, m.env
	shell.WaitDelay = time.Second
	out, _ := shell.CombinedOutput() // the exit code tells
	return string(out), shell.ProcessState.ExitCode()
}

// says runs ballast, and checks its exit code and parts of its output.
func (m *move) says(args string, code int, parts ...string) string {
	m.t.Helper()
	out, got := m.typed("ballast " + args)
	for _, part := range append(parts, "") {
		if got != code || !strings.Contains(strings.Join(strings.Fields(out), " "), part) {
			m.t.Fatalf("ballast %s: exit %d, want %d and %q\n%s", args, got, code, part, out)
		}
	}
	return out
}

// code returns the code of the present differences, of which there must be some.
func (m *move) code() string {
	m.t.Helper()
	var answer struct{ Code string }
	m.check(json.Unmarshal([]byte(m.says("redis move status --wait -o json 2>/dev/null", 5)), &answer))
	return answer.Code
}

func (m *move) has(account string, want int64) {
	m.t.Helper()
	a, err := m.client.Account(m.t.Context(), account)
	if err != nil || a.GetPosted() != want {
		m.t.Fatalf("%s has %d, want %d: %v", account, a.GetPosted(), want, err)
	}
}

// moverDir returns a new directory whose path is short enough for the mover's socket.
func moverDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "mover") //nolint:usetesting // t.TempDir has the test's whole name
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}
