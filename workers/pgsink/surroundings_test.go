package pgsink

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
)

// Databases have settings of their own. The accounts of a book have letters that few encodings
// agree on.
func TestSettingsOfTheDatabase(t *testing.T) {
	server := pgtest.Start(t)
	connect := server.Database(t, "books")
	pgtest.Do(t, connect, "ALTER DATABASE books SET client_encoding = 'LATIN1'", "ALTER DATABASE books SET standard_conforming_strings = off")
	for _, schema := range []string{"order", "user"} {
		c := configOf(connect, schema)
		b := newBook(1).grow(50)
		pgtest.Do(t, connect, "SET client_encoding = 'UTF8'; "+DDL(schema)) // as --print-schema | psql
		if err := Run(t.Context(), b, c); err != nil {
			t.Fatal(err)
		}
		b.check(t, connect+" client_encoding=UTF8 standard_conforming_strings=on", quoted(schema))
	}

	// One that cannot store every name is refused before anything is made there.
	pgtest.Do(t, server.Connect("postgres"), "CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0")
	c := configOf(server.Connect("latin"), "ballast")
	if err := errors.Join(Create(t.Context(), &c), Run(t.Context(), newBook(1).grow(5), c)); strings.Count(fmt.Sprint(err),
		ErrEncoding.Error()) != 2 {
		t.Error(err)
	}
	if found := rows(t, c.Connect, "SELECT nspname::text FROM pg_namespace WHERE nspname = 'ballast'"); len(found) != 0 {
		t.Error("a schema is left behind")
	}
}

// PgBouncer gives every transaction another session of the server.
func TestThroughPgBouncer(t *testing.T) {
	server := pgtest.Start(t)
	pooled := startPgBouncer(t, server.Connect("books"), "transaction")
	server.Database(t, "books")
	c := configOf(pooled, "ballast")
	if err := Create(t.Context(), &c); err != nil {
		t.Fatal(err)
	}
	b := newBook(1)
	for range 3 {
		b.grow(100)
		if err := Run(t.Context(), b, c); err != nil {
			t.Fatal(err)
		}
	}
	b.check(t, server.Connect("books"), "ballast")

	// Two at a time only waste work.
	b.grow(300)
	ended := make(chan error, 2)
	for range 2 {
		go func() { ended <- Run(t.Context(), b, c) }()
	}
	if err := errors.Join(<-ended, <-ended); err != nil {
		t.Fatal(err)
	}
	b.check(t, server.Connect("books"), "ballast")

	// In statement mode it allows no transactions.
	c.Connect = startPgBouncer(t, server.Connect("books"), "statement")
	if err := errors.Join(Create(t.Context(), &c), Run(t.Context(), b, c)); strings.Count(fmt.Sprint(err), ErrPoolMode.Error()) != 2 {
		t.Error(err)
	}
}

// startPgBouncer runs a pooler before a database, and gives its connection string.
func startPgBouncer(t *testing.T, connect, mode string) string {
	t.Helper()
	long.Test(t)
	program, err := exec.LookPath("pgbouncer")
	if err != nil {
		t.Skip("no PgBouncer is installed here (Debian: apt-get install pgbouncer)")
	}
	target, err := pgx.ParseConfig(connect)
	if err != nil {
		t.Fatal(err)
	}
	credential, dir := pgtest.Credential(t)
	port, err := childproc.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	config := filepath.Join(dir, "pgbouncer.ini")
	text := fmt.Sprintf("[databases]\nbooks = host=%s dbname=books user=postgres\n[pgbouncer]\nlisten_addr =\nlisten_port = "+
		"%d\nunix_socket_dir = %s\n"+
		"auth_type = any\npool_mode = %s\ndefault_pool_size = 3\n", target.Host, port, dir, mode)
	if err := os.WriteFile(config, []byte(text), 0o644); err != nil { // another user reads it, and there is no secret in it
		t.Fatal(err)
	}
	process, err := childproc.Start(childproc.Spec{
		Path: program, Args: []string{config}, Dir: dir, Credential: credential, LogFile: filepath.Join(dir, "log"),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { process.Stop(time.Minute) })
	for socket := filepath.Join(dir, fmt.Sprintf(".s.PGSQL.%d", port)); ; time.Sleep(10 * time.Millisecond) {
		if conn, err := net.Dial("unix", socket); err == nil {
			conn.Close()
			return fmt.Sprintf("host=%s port=%d user=postgres dbname=books", dir, port)
		}
		select {
		case <-process.Exited():
			t.Fatalf("PgBouncer ended: %s\n%s", process.Ending(), childproc.Tail(filepath.Join(dir, "log")))
		case <-t.Context().Done():
			t.Fatal(context.Cause(t.Context()))
		default:
		}
	}
}
