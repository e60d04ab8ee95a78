package e2e

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// A token that is limited to a ledger may not name a grant that does not exist, and most accounts
// have no grant of the run.
func TestEachRevokesWithALimitedToken(t *testing.T) {
	t.Parallel()
	program := ballastProgram(t)
	w := openWebOn(t, testcluster.Start(t, testcluster.Options{Members: 1, TLS: true}))
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	writer, reader := w.token(ctx, "shop", "writer", "usd"), w.token(ctx, "audit", "reader", "usd")
	const undo = "each --yes --ledger usd --run sorry --id undo -- grant revoke"
	for _, step := range []struct {
		token      client.Token
		line, want string
	}{
		{writer, "account create bob --ledger usd --label plan=pro", "applied"},
		{writer, "each --yes --ledger usd --label plan=pro --id sorry -- grant create 5.00 --free", "changed 1"},
		{reader, undo, "has the role reader"},
		{writer, undo, "changed 1 - - credit taken back 1 5.00"},
		{writer, undo, "done before by this run 1"},
		{writer, "each --yes --ledger usd --run sory --id undo-2 -- grant revoke", "no grant of the run"},
	} {
		cmd := exec.CommandContext(ctx, program, strings.Fields(step.line)...)
		cmd.Env = append(cmd.Environ(),
			"BALLAST_ENDPOINTS="+strings.Join(w.cluster.Endpoints(), ","), "BALLAST_CA="+w.ca, "BALLAST_TOKEN="+string(step.token))
		if out, err := cmd.CombinedOutput(); !strings.Contains(strings.Join(strings.Fields(string(out)), " "), step.want) {
			t.Errorf("%s: %v: want %q in:\n%s", step.line, err, step.want, out)
		}
	}
}
