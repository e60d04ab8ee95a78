package pgtest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// Listen restarts the server, which then also takes callers with a password on port 5432 of an
// address. Use it only in a network namespace of the test.
func (s *Server) Listen(t *testing.T, address string) {
	t.Helper()
	s.Down(t)
	rules := "local all all trust\nhost all all samenet scram-sha-256\n"
	if err := os.WriteFile(filepath.Join(s.data(), "pg_hba.conf"), []byte(rules), 0o600); err != nil {
		t.Fatal(err)
	}
	s.address = address
	s.Up(t)
}

// RequireTLS restarts the server, which then takes callers on port 5432 of a loopback address, and
// only with TLS. Its socket stays open for the superuser alone.
func (s *Server) RequireTLS(t *testing.T, address, certificate, key string) {
	t.Helper()
	Do(t, s.Connect("postgres"), "ALTER SYSTEM SET ssl = on")
	s.Down(t)
	rules := "local all postgres trust\nhostssl all all 127.0.0.0/8 trust\n"
	testcheck.Must(t, os.WriteFile(filepath.Join(s.data(), "pg_hba.conf"), []byte(rules), 0o600))
	for name, from := range map[string]string{"server.crt": certificate, "server.key": key} {
		content, err := os.ReadFile(from)
		testcheck.Must(t, err)
		to := filepath.Join(s.data(), name)
		testcheck.Must(t, os.WriteFile(to, content, 0o600))
		if s.credential != nil {
			testcheck.Must(t, os.Chown(to, int(s.credential.Uid), int(s.credential.Gid)))
		}
	}
	s.address = address
	s.Up(t)
}
