package e2e

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// A tenant's token cannot see open top-ups, so the command could not warn of them.
func TestAStandbyNeedsAWriterForAllLedgers(t *testing.T) {
	t.Parallel()
	program := ballastProgram(t)
	w := openWebOn(t, testcluster.Start(t, testcluster.Options{Members: 1, TLS: true}))
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	writer := w.token(ctx, "admin", "writer")
	tenant, charger := w.token(ctx, "shop", "writer", "usd"), w.token(ctx, "app", "charger", "usd")
	for _, step := range []struct {
		token      client.Token
		line, want string
	}{
		{tenant, "ledger standby usd", "needs access to all ledgers"},
		{tenant, "ledger list", "2 false"},
		{writer, "ledger standby usd", "usd true"},
		{charger, "ledger list", "2 true"},
		{writer, "ledger standby usd --off", "usd false"},
	} {
		cmd := exec.CommandContext(ctx, program, strings.Fields(step.line)...)
		cmd.Env = append(cmd.Environ(),
			"BALLAST_ENDPOINTS="+strings.Join(w.cluster.Endpoints(), ","), "BALLAST_CA="+w.ca, "BALLAST_TOKEN="+string(step.token))
		if out, err := cmd.CombinedOutput(); !strings.Contains(strings.Join(strings.Fields(string(out)), " "), step.want) {
			t.Errorf("%s: %v: want %q in:\n%s", step.line, err, step.want, out)
		}
	}
}
