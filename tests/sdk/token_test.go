package sdk

import (
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/ballastdb/ballast/client"
)

// renewToken empties the token's file, as a shell does, then writes a new secret, and lets the old
// one expire.
func renewToken(s *scenario) {
	old := s.bank.newToken(s.t, "renewed")
	file := filepath.Join(s.t.TempDir(), "token")
	must(s.t, os.WriteFile(file, []byte(old+"\n"), 0o600))
	_, urls := s.bank.leader(s.t)
	var drivers []*driver
	for _, c := range s.customers {
		drivers = append(drivers, c.connect(urls, "", patience, "BALLAST_TOKEN_FILE="+file))
	}
	s.outlast(drivers, func() {
		must(s.t, os.Truncate(file, 0))
		terms := client.TokenRenewal{Name: "renewed", Expires: time.Now().Add(time.Hour), OldExpires: time.Now().Add(8 * time.Second)}
		secret, _, err := s.bank.operator.Operator().RenewToken(s.t.Context(), terms)
		must(s.t, err)
		must(s.t, os.WriteFile(file, []byte(secret), 0o600))
		must(s.t, s.bank.awaitStatus(s.t, old, http.StatusUnauthorized))
	})
}
