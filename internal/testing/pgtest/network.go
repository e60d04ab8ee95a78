package pgtest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// Listen restarts the server, which then also takes callers with a password and TLS on port 5432 of
// an address. Use it only in a network namespace of the test.
func (s *Server) Listen(t *testing.T, address string, certificate, key []byte) {
	t.Helper()
	s.restartWithTLS(t, address, "local all all trust\nhostssl all all samenet scram-sha-256\n", certificate, key)
}

// RequireTLS restarts the server, which then takes callers on port 5432 of a loopback address, and
// only with TLS. Its socket stays open for the superuser alone.
func (s *Server) RequireTLS(t *testing.T, address, certificateFile, keyFile string) {
	t.Helper()
	certificate, err := os.ReadFile(certificateFile)
	testcheck.Must(t, err)
	key, err := os.ReadFile(keyFile)
	testcheck.Must(t, err)
	s.restartWithTLS(t, address, "local all postgres trust\nhostssl all all 127.0.0.0/8 trust\n", certificate, key)
}

func (s *Server) restartWithTLS(t *testing.T, address, rules string, certificate, key []byte) {
	t.Helper()
	Do(t, s.Connect("postgres"), "ALTER SYSTEM SET ssl = on")
	s.Down(t)
	testcheck.Must(t, os.WriteFile(filepath.Join(s.data(), "pg_hba.conf"), []byte(rules), 0o600))
	for name, content := range map[string][]byte{"server.crt": certificate, "server.key": key} {
		to := filepath.Join(s.data(), name)
		testcheck.Must(t, os.WriteFile(to, content, 0o600))
		if s.credential != nil {
			testcheck.Must(t, os.Chown(to, int(s.credential.Uid), int(s.credential.Gid)))
		}
	}
	s.address = address
	s.Up(t)
}
