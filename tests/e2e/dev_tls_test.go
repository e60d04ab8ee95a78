package e2e

import (
	"maps"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testbuild"
)

func TestDevWithTLS(t *testing.T) {
	t.Parallel()
	program := filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast")
	run := func(env map[string]string, script, says string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "sh", "-c", `ballast() { "$0" --timeout 1m "$@"; }; `+script, program)
		for name, value := range env {
			cmd.Env = append(cmd.Environ(), name+"="+value)
		}
		if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), says) {
			t.Errorf("%s: %v\n%s\nwant %q", script, err, out, says)
		}
	}
	flags := []string{"--dir", t.TempDir(), "--nodes", "3", "--clock", "2031-01-01", "--tls"}
	first := startDev(t, program, flags...)
	for url := range strings.SplitSeq(first.ProgramEnv["BALLAST_URL"], ",") {
		get := `curl -sS --noproxy '*' --cacert "$BALLAST_CA" ` + url + "/v1/clock"
		run(first.ProgramEnv, get+` -H "Authorization: Bearer $BALLAST_TOKEN"`, "2031-01-01")
		run(first.ProgramEnv, get, "unauthenticated")
	}
	run(first.ProgramEnv, "ballast ledger create usd --asset USD --scale 2", "applied")
	run(first.ProgramEnv, "ballast token create shop --role charger", "operator")
	run(first.OperatorEnv, "ballast token create shop --role charger --ledger usd", "ballast_")
	first.Stop()

	second := startDev(t, program, flags...)
	if !maps.Equal(first.ProgramEnv, second.ProgramEnv) {
		t.Errorf("a restart has changed %v to %v", first.ProgramEnv, second.ProgramEnv)
	}
	run(first.OperatorEnv, "ballast token revoke dev && echo done", "done")
	second.Stop()

	third := startDev(t, program, flags...)
	run(third.ProgramEnv, "ballast ledger list", "USD")
	third.Stop()

	withoutTLS := startDev(t, program, flags[:len(flags)-1]...)
	run(nil, "ballast ledger list --endpoints "+withoutTLS.Endpoints, "USD")
}
