// Package pgtest runs a real PostgreSQL server for a test. It has its own data and a socket in its
// own directory. It ends with the test.
package pgtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// patience limits every wait. On a busy machine, a server may take long to start.
const patience = 2 * time.Minute

// Server is a running server.
type Server struct {
	bin, dir   string
	address    string              // empty: it has only its socket
	credential *syscall.Credential // nil: the same user as this process
	process    *childproc.Process
}

// Start starts a server of version 15 or later, or skips the test and says why. Its data would not
// survive a power cut.
func Start(t *testing.T) *Server {
	t.Helper()
	s := newServer(t)
	s.run(t, "initdb", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale", "C")
	s.Up(t)
	return s
}

// newServer returns a server that has no data yet.
func newServer(t *testing.T) *Server {
	t.Helper()
	long.Test(t)
	bin, err := programs()
	if err != nil {
		t.Skip(err)
	}
	s, err := prepare(t)
	if err != nil {
		t.Skip(err)
	}
	s.bin = bin
	return s
}

func (s *Server) data() string { return filepath.Join(s.dir, "data") }

// run runs a program that creates the server's data.
func (s *Server) run(t *testing.T, program string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(s.bin, program), append(args, "-D", s.data(), "--no-sync")...)
	cmd.Dir, cmd.Env = s.dir, []string{"PATH=" + s.bin + ":/usr/bin:/bin", "LC_ALL=C"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.credential}
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, output)
	}
}

// Up starts a server that is down, and waits until it answers.
func (s *Server) Up(t *testing.T) {
	t.Helper()
	var err error
	s.process, err = childproc.Start(childproc.Spec{
		Path: filepath.Join(s.bin, "postgres"), Dir: s.dir, Env: []string{"LC_ALL=C"}, Credential: s.credential,
		Args: []string{
			"-D", s.data(), "-k", s.dir, "-c", "listen_addresses=" + s.address,
			"-c", "fsync=off", "-c", "shared_buffers=16MB", "-c", "timezone=UTC",
		},
		// Fast shutdown, which does not wait for connections.
		LogFile: filepath.Join(s.dir, "log"), StopSignal: syscall.SIGINT,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Down(t) })
	s.await(t)
}

// programs returns the directory of the server's programs.
func programs() (string, error) {
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if err != nil || len(found) == 0 {
		return "", errors.New("no PostgreSQL server is installed here (Debian: apt-get install postgresql)")
	}
	return filepath.Dir(found[len(found)-1]), nil
}

// prepare makes the directory. It belongs to a user that may run the server, because the server
// refuses to run as root.
func prepare(t *testing.T) (*Server, error) {
	t.Helper()
	dir, err := os.MkdirTemp("", "ballast-pg-") //nolint:usetesting // other users cannot pass t.TempDir, and a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	s := &Server{dir: dir}
	if os.Getuid() != 0 {
		return s, nil
	}
	who, err := user.Lookup("postgres")
	if err != nil {
		return nil, fmt.Errorf("PostgreSQL does not run as root, and there is no user postgres: %w", err)
	}
	uid, err := strconv.ParseUint(who.Uid, 10, 32)
	if err != nil {
		return nil, err
	}
	gid, err := strconv.ParseUint(who.Gid, 10, 32)
	if err != nil {
		return nil, err
	}
	s.credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return s, os.Chown(dir, int(uid), int(gid))
}

// Credential returns a user that may run database programs, and a directory that belongs to it. nil
// means the user of this process.
func Credential(t *testing.T) (credential *syscall.Credential, dir string) {
	t.Helper()
	long.Test(t)
	s, err := prepare(t)
	if err != nil {
		t.Skip(err)
	}
	return s.credential, s.dir
}

func (s *Server) await(t *testing.T) {
	t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		conn, err := pgx.Connect(t.Context(), s.Connect("postgres"))
		if err == nil {
			_ = conn.Close(t.Context())
			return
		}
		select {
		case <-s.process.Exited():
			t.Fatalf("the server ended: %v\n%s", err, s.log())
		default:
		}
		if time.Now().After(deadline) {
			t.Fatalf("the server does not answer: %v\n%s", err, s.log())
		}
	}
}

func (s *Server) log() string { return childproc.Tail(filepath.Join(s.dir, "log")) }

// Crash ends the server and its sessions at once, without a checkpoint.
func (s *Server) Crash(t *testing.T) {
	t.Helper()
	// After SIGKILL, sessions would outlive the server, and its shared memory would stay behind.
	if err := syscall.Kill(s.process.PID(), syscall.SIGQUIT); err != nil {
		t.Fatal(err)
	}
	<-s.process.Exited()
}

// Down shuts the server down, if it runs.
func (s *Server) Down(t *testing.T) {
	t.Helper()
	if s.process.Stop(patience) {
		t.Errorf("the server had to be killed\n%s", s.log())
	}
}

// Host returns the server's host in a connection string: the directory of its socket.
func (s *Server) Host() string { return s.dir }

// Connect returns the connection string of a database.
func (s *Server) Connect(database string) string {
	return fmt.Sprintf("host=%s user=postgres dbname=%s", s.dir, database)
}

// Database creates an empty database of this name and returns its connection string.
func (s *Server) Database(t *testing.T, name string) string {
	t.Helper()
	Do(t, s.Connect("postgres"), "CREATE DATABASE "+pgx.Identifier{name}.Sanitize())
	return s.Connect(name)
}

// Do runs statements on a new connection.
func Do(t *testing.T, connect string, statements ...string) {
	t.Helper()
	_ = Session(t, connect, statements...).Close(t.Context())
}

// Session runs statements on a new connection and leaves it open, at most until the test ends.
func Session(t *testing.T, connect string, statements ...string) *pgx.Conn {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	conn, err := pgx.Connect(ctx, connect)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	for _, statement := range statements {
		if _, err := conn.Exec(ctx, statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	return conn
}

// Blocked is the condition that a session waits for a lock.
const Blocked = "EXISTS (SELECT FROM pg_locks WHERE NOT granted)"

// Await waits until a condition in SQL is true.
func Await(t *testing.T, connect, condition string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	conn := Session(t, connect)
	for holds := false; !holds; time.Sleep(10 * time.Millisecond) {
		if err := conn.QueryRow(ctx, "SELECT "+condition).Scan(&holds); err != nil {
			t.Fatalf("waiting for %s: %v", condition, err)
		}
	}
	_ = conn.Close(ctx)
}
