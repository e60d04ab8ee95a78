package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/server/config/keyinfo"
)

func TestOnlyAnEditByHandIsDrift(t *testing.T) {
	b := openBank(t, testcluster.Options{ByHand: true, Members: 1})
	m := b.leader()
	path := filepath.Join(m.Dir, "ballastd.toml")
	original, err := os.ReadFile(path)
	must(t, err)
	planned := string(keyinfo.WithChecksum(append([]byte("oidc_groups_claim = 'teams'\n"), original...)))
	for _, step := range []struct{ name, text, drift string }{
		{"a planned change", planned, ""},
		{"an edit by hand", strings.Replace(planned, "teams", "roles", 1), "oidc_groups_claim"},
		{"the return to the plan", planned, ""},
	} {
		must(t, m.Stop(b.ctx()))
		must(t, os.WriteFile(path, []byte(step.text), 0o600))
		must(t, m.Start())
		status, err := b.leader().Status(b.ctx())
		must(t, err)
		if drift := strings.Join(status.GetDrift(), ","); drift != step.drift {
			t.Errorf("after %s, the drift is %q", step.name, drift)
		}
	}
}
