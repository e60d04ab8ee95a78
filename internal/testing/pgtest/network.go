package pgtest

import (
	"os"
	"path/filepath"
	"testing"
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
