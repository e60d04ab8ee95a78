// Package redistest runs a real Redis server for a test, with its own port and directory. It ends
// with the test.
package redistest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/resptest"
)

// patience limits every wait. On a busy machine, a server may take long to start.
const patience = 2 * time.Minute

// Server is a running server.
type Server struct {
	// Dir is where SAVE writes dump.rdb. Address is where the server listens.
	Dir, Address string
	spec         childproc.Spec
	process      *childproc.Process
}

// Start starts a server with additional settings, or skips the test and says why.
// BALLAST_TEST_REDIS names another program than redis-server.
func Start(t *testing.T, settings ...string) *Server {
	t.Helper()
	long.Test(t)
	program, err := exec.LookPath(cmp.Or(os.Getenv("BALLAST_TEST_REDIS"), "redis-server"))
	if err != nil {
		t.Skip("no Redis server is installed here (Debian: apt-get install redis-server)")
	}
	port, err := childproc.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{Dir: t.TempDir(), Address: fmt.Sprintf("127.0.0.1:%d", port)}
	config := filepath.Join(s.Dir, "redis.conf")
	if err := os.WriteFile(config, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.spec = childproc.Spec{
		Path: program, Dir: s.Dir, LogFile: filepath.Join(s.Dir, "log"),
		Args: append([]string{config, "--bind", "127.0.0.1", "--port", fmt.Sprint(port), "--dir", s.Dir, "--save", "", "--appendonly", "no"},
			settings...),
	}
	s.start(t)
	t.Cleanup(func() { s.process.Stop(patience) })
	return s
}

// Kill ends the server as kill -9 does.
func (s *Server) Kill() {
	s.process.Kill()
	<-s.process.Exited()
}

// Restart stops the server and starts it again with the data that SAVE wrote.
func (s *Server) Restart(t *testing.T) {
	t.Helper()
	s.process.Stop(patience)
	s.start(t)
}

func (s *Server) start(t *testing.T) {
	t.Helper()
	var err error
	if s.process, err = childproc.Start(s.spec); err != nil {
		t.Fatal(err)
	}
	s.await(t)
}

func (s *Server) await(t *testing.T) {
	t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		conn, err := resptest.Dial(t.Context(), s.Address)
		if err == nil {
			var answer string
			answer, err = conn.Do("PING")
			if strings.HasPrefix(answer, "-LOADING") { // any other answer will do: the server may require a password
				err = fmt.Errorf("PING: %s", answer)
			}
			_ = conn.Close()
		}
		if err == nil {
			return
		}
		select {
		case <-s.process.Exited():
			log, _ := os.ReadFile(filepath.Join(s.Dir, "log"))
			t.Fatalf("the server ended: %v\n%s", err, log)
		default:
		}
		if time.Now().After(deadline) {
			t.Fatalf("the server does not answer: %v", err)
		}
	}
}

// Do sends commands, one per line with spaces between the words. An error fails the test.
func (s *Server) Do(t *testing.T, commands ...string) {
	t.Helper()
	conn, err := resptest.Dial(context.WithoutCancel(t.Context()), s.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	for _, command := range commands {
		answer, err := conn.Do(strings.Fields(command)...)
		if err != nil || strings.HasPrefix(answer, "-") {
			t.Fatalf("%s: %s, %v", command, answer, err)
		}
	}
}
